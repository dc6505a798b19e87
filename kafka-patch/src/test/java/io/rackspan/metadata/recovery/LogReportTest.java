// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.recovery;

import io.rackspan.metadata.recovery.LogReport.Epoch;

import org.junit.jupiter.api.Test;

import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class LogReportTest {

    private static LogReport log(long endOffset, Epoch... epochs) {
        return new LogReport(1, 1, 1, endOffset, List.of(epochs));
    }

    @Test
    void logsDifferFromTheFirstOffsetThatBothDescribeWithOtherEpochs() {
        LogReport log = log(900, new Epoch(0, 0), new Epoch(1, 50), new Epoch(3, 70));
        assertEquals(50, log.firstDifference(log(80, new Epoch(0, 0))));
        assertEquals(50, log(80, new Epoch(0, 20)).firstDifference(log));
        assertEquals(60, log.firstDifference(log(80, new Epoch(0, 60))));
        assertEquals(40, log.firstDifference(log(40, new Epoch(0, 0))));
    }
}
