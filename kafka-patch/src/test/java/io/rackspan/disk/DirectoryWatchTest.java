// SPDX-License-Identifier: Apache-2.0
package io.rackspan.disk;

import org.apache.kafka.storage.internals.log.DirectoryAppends;

import io.rackspan.failover.BadDirectory;
import io.rackspan.failover.SlowDirectory;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** A directory is hung only while an append is pending and none ends. */
final class DirectoryWatchTest {

    private static final int CHECKS = BadDirectory.HUNG_MS / DirectoryWatch.CHECK_MS + 1;

    private final List<String> offline = new ArrayList<>();
    private final DirectoryWatch watch = new DirectoryWatch(7, List.of("/one", "/two"), "/one", offline::contains);

    @AfterEach
    void close() {
        watch.close();
    }

    private List<BadDirectory> check(int times, Runnable between) {
        for (int count = 0; count < times; count++) {
            between.run();
            watch.check();
        }
        return watch.badDirectories();
    }

    @Test
    void emptyAppendsAndOtherDirectoriesDoNotHideAHang() {
        assertEquals(List.of(new BadDirectory(7, "/two", BadDirectory.HUNG_MS)),
            DirectoryAppends.run("/two", 1, () -> check(CHECKS, () -> {
                DirectoryAppends.run("/one", 1, () -> 0);
                DirectoryAppends.run("/two", 0, () -> 0);
            })));
        assertEquals(List.of(), check(1, () -> { }));
    }

    @Test
    void slowDiskIsNotHung() {
        for (int append = 0; append < 10; append++) {
            assertFalse(DirectoryAppends.run("/two", 1, () -> check(CHECKS - 1, () -> { })).get(0).isHung());
        }
        assertEquals(List.of(),
            DirectoryAppends.run("/two", 1, () -> check(10 * CHECKS, () -> DirectoryAppends.run("/two", 1, () -> 0))));
    }

    @Test
    void slowShareCountsAppendsThatOutlastTheWaitAndForgetsThem() {
        int samples = SlowDirectory.WINDOW_MS / DirectoryWatch.CHECK_MS;
        for (int sample = 0; sample < samples / 4; sample++) {
            DirectoryAppends.run("/two", 1, () -> sample(Runnable::run));
            List<Runnable> later = new ArrayList<>();
            DirectoryAppends.run("/one", 1, () -> sample(later::add));
            DirectoryAppends.run("/one", 1, () -> {
                later.forEach(Runnable::run); // A busy disk always has some append in progress.
                return 0;
            });
        }
        assertEquals(List.of(new SlowDirectory(7, "/two", 25)), watch.slowDirectories());
        for (int sample = 0; sample < samples; sample++) {
            sample(Runnable::run);
        }
        assertEquals(List.of(), watch.slowDirectories());
    }

    private int sample(Executor afterWait) {
        watch.sample(afterWait);
        return 0;
    }

    @Test
    void appendThatThrowsIsNotPending() {
        assertThrows(IllegalStateException.class, () -> DirectoryAppends.run("/two", 1, () -> {
            throw new IllegalStateException();
        }));
        assertEquals(List.of(), check(CHECKS, () -> { }));
        offline.add("/two");
        assertEquals(List.of(new BadDirectory(7, "/two", BadDirectory.FAILED)), watch.badDirectories());
    }
}
