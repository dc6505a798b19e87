// SPDX-License-Identifier: Apache-2.0
package io.rackspan.durable;

import org.apache.kafka.storage.internals.log.UnifiedLog;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** A broker with one flushed log, and the brokers that start on what power cuts leave of it. */
abstract class OnPowerDisk {

    static final String ORDERS = "orders-0";
    static final String JOURNAL = ".rackspan_journal-0";
    static final String SEGMENT = ORDERS + "/00000000000000000000.log";

    @TempDir
    Path root;

    Broker broker;
    UnifiedLog log;
    private final List<Broker> started = new ArrayList<>();

    @BeforeEach
    void start() throws Exception {
        broker = on(new PowerDisk.Image(Map.of()));
        log = broker.create(ORDERS);
        Broker.await(log);
    }

    @AfterEach
    void stop() {
        started.forEach(Broker::close);
    }

    /** A broker that has not loaded its logs yet. */
    Broker on(PowerDisk.Image image) throws IOException {
        Broker next = new Broker(image.writeTo(root.resolve("start-" + started.size())));
        started.add(next);
        return next;
    }

    Broker afterCut() throws IOException {
        return on(broker.disk.cut(false)).load().replay();
    }

    long durableEnd() {
        return log.durable().limit(log.logEndOffsetMetadata()).messageOffset;
    }

    boolean hasFailed() {
        return broker.failures.hasOfflineLogDir(broker.directory.toString());
    }

    /** A power cut now changes none of the broker's logs. */
    void assertAllSurvives() throws IOException {
        for (boolean keepsNames : List.of(false, true)) {
            try (Broker next = on(broker.disk.cut(keepsNames)).load().replay()) {
                broker.logs.keySet().forEach(name -> assertEquals(broker.batches(name), next.batches(name), name));
            }
        }
    }
}
