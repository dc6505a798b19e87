// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.timeline.SnapshotRegistry;

import io.rackspan.config.FailoverSettings;
import io.rackspan.failover.AckReport;
import io.rackspan.failover.BadDirectory;
import io.rackspan.failover.ContactReport;
import io.rackspan.failover.FailoverMetrics;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.spy;

/** Three brokers of a large cluster, whose partitions take the controller a long time to scan. */
final class BadDisksTest {
    private static final long SCAN_MS = 100;

    private final MockTime time = new MockTime();
    private final SimulatedController controller = new SimulatedController(time, 3, 1, records -> { });
    private final List<BrokerHeartbeatRequestData> heartbeats = new ArrayList<>();
    private final EarlyFailover failover;
    private long scanningMs;

    BadDisksTest() {
        for (int id = 1; id <= 3; id++) {
            long epoch = controller.register(id, "rack" + id, Uuid.randomUuid(), new Uuid(7, id), -1, false);
            var heartbeat = new BrokerHeartbeatRequestData().setBrokerId(id).setBrokerEpoch(epoch)
                .setCurrentMetadataOffset(Long.MAX_VALUE).setWantFence(false);
            controller.heartbeat(heartbeat);
            heartbeats.add(heartbeat);
        }
        controller.createTopic(List.of(List.of(1, 2, 3)), Map.of("min.insync.replicas", "2", "min.insync.racks", "2"));
        SimulatedManagers managers = controller.managers;
        ReplicationControlManager partitions = spy(managers.replication());
        doAnswer(call -> {
            time.sleep(SCAN_MS);
            scanningMs += SCAN_MS;
            return call.callRealMethod();
        }).when(partitions).topicIds();
        failover = new EarlyFailover(
            new EarlyFailover.Managers(managers.features(), managers.cluster(), partitions, managers.configs()),
            Map.of(), new FailoverMetrics(), time, new RecordedPromises(new SnapshotRegistry(new LogContext())),
            step -> { });
    }

    /** The first brokers report a hung disk for 20 s. Returns true if any broker is told to stop serving. */
    private boolean hang(int brokers) {
        boolean isStopped = false;
        for (long endMs = time.milliseconds() + 20_000; time.milliseconds() < endMs; time.sleep(250)) {
            for (BrokerHeartbeatRequestData healthy : heartbeats) {
                int id = healthy.brokerId();
                BrokerHeartbeatRequestData heartbeat = healthy.duplicate();
                new ContactReport(FailoverSettings.DEFAULT, List.of()).into(heartbeat);
                new AckReport(0, true, Map.of(), List.of(), List.of(), false, false).into(heartbeat);
                isStopped |= failover.review(BadDirectory.into(heartbeat,
                    id <= brokers ? List.of(new BadDirectory(id, "/data", 60_000)) : List.of()));
            }
        }
        return isStopped;
    }

    @Test
    void sharedStallGetsAFifthOfTheThreadAndDoesNotHideALaterHang() {
        assertFalse(hang(3));
        assertTrue(scanningMs <= 20_000 / 5 + SCAN_MS, "scanned for " + scanningMs + " ms");
        assertTrue(hang(1));
    }
}
