// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.util.MockTime;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** The real logs of one partition on brokers 0 to 2. Broker 0 leads at first. */
abstract class ThreeReplicas {

    static final int TIMEOUT_MS = 1000;
    static final Target.Cleanup COMPACTED = new Target.Cleanup(true, -1, -1, false);

    final MockTime time = new MockTime(1_700_000_000_000L, 0);
    final List<DiskReplica> replicas = new ArrayList<>();
    List<Integer> assigned = List.of(0, 1, 2);
    Target.Cleanup cleanup = new Target.Cleanup(false, -1, -1, false);
    int maxKeys = 100_000;
    int leader;

    private final Backoff lagging = new Backoff(time);

    @BeforeEach
    void create(@TempDir Path directory) throws IOException {
        for (int broker : assigned) {
            replicas.add(new DiskReplica(directory.resolve(broker + "/orders-0"), time));
        }
    }

    @AfterEach
    void close() {
        replicas.forEach(replica -> replica.log.closeHandlers());
    }

    Result verify() {
        return verify(assigned);
    }

    Result verify(List<Integer> isr) {
        Target target =
            new Target(new TopicIdPartition(Uuid.ONE_UUID, 0, "orders"), leader, assigned, isr, cleanup, 1000);
        return new PartitionCheck(target, replicas::get, new PartitionCheck.Shared(time, TIMEOUT_MS, maxKeys, lagging))
            .run();
    }

    void assertFindings(Finding... expected) {
        Result result = verify();
        assertEquals(List.of(expected), result.findings());
        assertEquals(Map.of(), result.unchecked());
    }

    SimpleRecord record(Object key, String value) {
        return new SimpleRecord(time.milliseconds(), Utils.utf8("" + key), value == null ? null : Utils.utf8(value));
    }

    long end() {
        return replicas.get(0).end();
    }

    void append(SimpleRecord... records) throws IOException {
        append(MemoryRecords.withRecords(end(), Compression.NONE, 0, records));
    }

    void append(MemoryRecords records) throws IOException {
        for (DiskReplica replica : replicas) {
            replica.log.appendAsFollower(records, 0);
            replica.log.updateHighWatermark(replica.end());
        }
    }

    void appendInTransaction(long producer, SimpleRecord... records) throws IOException {
        append(MemoryRecords.withTransactionalRecords(end(), Compression.gzip().build(), producer, (short) 0, 0, 0,
            records));
    }

    void endTransaction(long producer, boolean commit) throws IOException {
        append(MemoryRecords.withEndTransactionMarker(end(), time.milliseconds(), 0, producer, (short) 0,
            new EndTransactionMarker(commit ? ControlRecordType.COMMIT : ControlRecordType.ABORT, 0)));
    }

    void roll() throws IOException {
        for (DiskReplica replica : replicas) {
            replica.log.roll();
        }
    }

    /** Segments at 0, 6 and 12, each with three batches of two records. All keys differ, and all sizes are equal. */
    void writeThreeSegments() throws IOException {
        for (int offset = 0; offset < 18; offset += 2) {
            if (offset == 6 || offset == 12) {
                roll();
            }
            append(record(10 + offset, "v"), record(11 + offset, "v"));
        }
    }
}
