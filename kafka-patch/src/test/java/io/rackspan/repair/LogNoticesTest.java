// SPDX-License-Identifier: Apache-2.0
package io.rackspan.repair;

import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;

import io.rackspan.common.LogNotice;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** What the first broker tells status. */
final class LogNoticesTest extends ThreeReplicas {

    private List<LogNotice> notices(DescribeLogDirsRequestData request) {
        DescribeLogDirsResult result = new DescribeLogDirsResult().setLogDir(first.log.parentDir());
        LogNotices.into(List.of(result), request, () -> List.of(first.log, second.log));
        return LogNotice.in(result);
    }

    @Test
    void damageIsNamedUntilItIsRepairedAndThenWhatIsGone() throws IOException {
        DescribeLogDirsRequestData noTopics = new DescribeLogDirsRequestData();
        write(Map.of());
        assertEquals(List.of(), notices(noTopics));
        restartWithout(first, true, 4, 8);
        restartWithout(second, true, 8);
        restartWithout(third, true, 8);
        assertEquals(List.of(new LogNotice("orders", 0, LogNotice.DAMAGED, "4 to 11")), notices(noTopics));
        assertEquals(List.of(), notices(new DescribeLogDirsRequestData().setTopics(null)));
        repair(first);
        assertEquals(List.of(new LogNotice("orders", 0, LogNotice.GONE, "8 to 11")), notices(noTopics));
    }
}
