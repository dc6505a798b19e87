// SPDX-License-Identifier: Apache-2.0
package io.rackspan.config;

import org.apache.kafka.raft.KRaftConfigs;
import org.apache.kafka.server.config.ReplicationConfigs;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class FailoverTimesTest {

    private static void assertAscending(Long... times) {
        assertEquals(List.of(times).stream().sorted().distinct().toList(), List.of(times));
    }

    /** A leader doubts itself before it can be fenced, and each verdict with less evidence takes longer. */
    @ParameterizedTest
    @ValueSource(ints = {FailoverConfigs.MIN_TIMEOUT_MS, 1500, 60_000})
    void doubtPrecedesEveryVerdict(int timeoutMs) {
        FailoverSettings settings = new FailoverSettings(true, true, timeoutMs);
        assertAscending(FailoverTimes.PAUSE_MS, FailoverTimes.HEARTBEAT_MS, FailoverTimes.HEARD_MS,
            FailoverTimes.OVERDUE_MS, (long) timeoutMs, FailoverTimes.rackSilentMs(settings),
            FailoverTimes.cutMs(settings), FailoverTimes.hungMs(settings));
    }

    @Test
    void defaultVerdictsAreCompleteBeforeKafkasSessionEnds() {
        FailoverSettings settings = FailoverSettings.DEFAULT;
        assertAscending(FailoverTimes.FETCH_WAIT_MS, FailoverTimes.OVERDUE_MS, FailoverTimes.STOPPED_MS,
            FailoverTimes.rackSilentMs(settings) + FailoverTimes.LISTED_MS,
            FailoverTimes.hungMs(settings) + FailoverTimes.HUNG_LISTED_MS, FailoverTimes.SESSION_MS,
            FailoverTimes.BUSY_LIMIT_MS);
        assertEquals(KRaftConfigs.BROKER_SESSION_TIMEOUT_MS_DEFAULT, FailoverTimes.SESSION_MS);
        assertEquals(ReplicationConfigs.REPLICA_FETCH_WAIT_MAX_MS_DEFAULT, FailoverTimes.FETCH_WAIT_MS);
    }
}
