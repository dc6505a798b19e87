// SPDX-License-Identifier: Apache-2.0
package io.rackspan.disk;

import org.apache.kafka.storage.internals.log.DirectoryAppends;

import io.rackspan.failover.BadDirectory;
import io.rackspan.failover.FlushStall;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** What a broker reports of flushes that make no progress. */
final class FlushStallsTest {

    private final DirectoryWatch watch = new DirectoryWatch(7, List.of("/one", "/two"), "/one", path -> false);
    private long stalledMs;

    @BeforeEach
    void watchFlushes() {
        watch.watchFlushes(path -> path.equals("/two") ? TimeUnit.MILLISECONDS.toNanos(stalledMs) : 0);
    }

    @AfterEach
    void close() {
        watch.close();
    }

    private void stall(long ms) {
        for (long passed = 0; passed < ms; passed += DirectoryWatch.CHECK_MS) {
            stalledMs += DirectoryWatch.CHECK_MS;
            DirectoryAppends.run("/two", 1, () -> 0);
            watch.check();
        }
    }

    @Test
    void appendsToThePageCacheDoNotHideAStall() {
        stall(1250);
        stalledMs += 100;
        assertEquals(new FlushStall(1350, 0), watch.flushStall());
        assertEquals(List.of(new BadDirectory(7, "/two", 1350)), watch.badDirectories());
    }

    @Test
    void endedStallIsRememberedForAWhile() {
        stall(750);
        stalledMs = 0;
        assertEquals(new FlushStall(0, 750), watch.flushStall());
        stall(500);
        assertEquals(new FlushStall(500, 750), watch.flushStall());
        stalledMs = 0;
        for (int check = 0; check <= FlushStall.WINDOW_MS / DirectoryWatch.CHECK_MS; check++) {
            watch.check();
        }
        assertEquals(FlushStall.NONE, watch.flushStall());
    }

    @Test
    void slowFlushesThatEndDoNotAddUp() {
        for (int round = 0; round < 20; round++) {
            stalledMs = 0;
            stall(500);
        }
        assertEquals(new FlushStall(500, 500), watch.flushStall());
    }

    @Test
    void pauseOfTheProcessIsNoStall() {
        stalledMs = 8000;
        watch.check();
        assertEquals(List.of(), watch.badDirectories());
    }
}
