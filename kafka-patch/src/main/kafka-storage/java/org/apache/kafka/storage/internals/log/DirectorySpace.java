// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.storage.internals.log;

import io.rackspan.config.ReserveRule;

import java.io.File;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Keeps a reserve of free space in one log directory. Kafka takes a directory offline when a write fails, and exits
 * when the last one or that of the metadata log is offline. Thread-safe.
 */
public final class DirectorySpace implements AutoCloseable {

    /**
     * The kinds of write, in the order in which they stop. Followers stop later than clients, so that they stay in sync
     * when all disks fill up together. The metadata log, checkpoints and deletions never stop.
     */
    public enum Use {
        CLIENT(1), COPY(2), INTERNAL(8);

        private final int divisor;

        Use(int divisor) {
            this.divisor = divisor;
        }
    }

    /** The sizes of a {@link ReserveRule}. The reserve is measured and reported even if it is not enforced. */
    public record Settings(boolean isEnforced, long bytes, int percent) { }

    /**
     * The result of a measurement. A file system that does not tell its size has no reserve. One that has room for
     * twice the largest reserve shows that one.
     */
    public record State(boolean isEnforced, long freeBytes, long totalBytes, long reserveBytes, Set<Use> stopped) {

        /** The free space below which this kind of write stops. */
        public long limit(Use use) {
            return reserveBytes / use.divisor;
        }

        /** True if less than twice the reserve is free. */
        public boolean isLow() {
            return freeBytes < 2 * reserveBytes;
        }

        /** True if work in the background may write the bytes, and still leaves a margin above that limit. */
        public boolean leavesRoomFor(Use use, int bytes) {
            return !isEnforced || freeBytes - bytes >= limit(use) * 5 / 4;
        }

        /** The bytes that may be written between two measurements, and that must be free above a limit to resume. */
        public long step() {
            return reserveBytes / 32;
        }
    }

    /** A size of the logs with which the reserve has its full size. */
    public static final long FULL_RESERVE = Long.MAX_VALUE;

    /** Static, because a log, its cleaner and its fetcher share no object. */
    private static final Map<String, DirectorySpace> WATCHED = new ConcurrentHashMap<>();

    private final File directory;
    private final Supplier<Settings> settings;
    private final LongSupplier storedBytes;
    private final AtomicLong unmeasuredBytes = new AtomicLong();
    private volatile long writableBytes;

    /** The first write causes a measurement, because it exceeds a step of 0. */
    private volatile State state = new State(true, 0, 0, 0, Set.of());

    private DirectorySpace(File directory, Supplier<Settings> settings, LongSupplier storedBytes) {
        this.directory = directory;
        this.settings = settings;
        this.storedBytes = storedBytes;
    }

    /** Watches a directory whose reserve does not depend on its logs. */
    public static DirectorySpace watch(File directory, Supplier<Settings> settings) {
        return watch(directory, settings, () -> FULL_RESERVE);
    }

    /**
     * Limits the writes to a directory until the result is closed. Call {@link #measure} at intervals.
     *
     * @param storedBytes returns the size of the broker's logs on the directory's volume, or {@link #FULL_RESERVE}
     */
    public static DirectorySpace watch(File directory, Supplier<Settings> settings, LongSupplier storedBytes) {
        DirectorySpace space = new DirectorySpace(directory, settings, storedBytes);
        WATCHED.put(directory.getAbsolutePath(), space);
        return space;
    }

    /** Null if no directory with this absolute path is watched. */
    public static DirectorySpace of(String directory) {
        return directory == null ? null : WATCHED.get(directory);
    }

    /** True if the directory with this absolute path accepts no writes from clients. */
    public static boolean isFull(String directory) {
        DirectorySpace space = of(directory);
        return space != null && space.state.stopped.contains(Use.CLIENT);
    }

    public State state() {
        return state;
    }

    /** The bytes that clients could still write at the last measurement. */
    public long writableBytes() {
        return writableBytes;
    }

    /** True if the bytes may be appended now. A full load uses up a small reserve sooner than a timer would notice. */
    public boolean admits(Use use, int bytes) {
        State now = state;
        if (!now.isEnforced || bytes == 0) {
            return true;
        }
        if (!now.stopped.contains(use) && unmeasuredBytes.addAndGet(bytes) > now.step()) {
            now = measure();
            if (now.isEnforced && now.freeBytes - bytes < now.step()) {
                return false; // The batch is about as large as the reserve.
            }
        }
        return !now.stopped.contains(use);
    }

    /**
     * Asks the file system for its free space. Appends that are in progress count as written. The logs are added up
     * only while space is short, because a broker can have thousands.
     */
    public synchronized State measure() {
        unmeasuredBytes.set(0);
        Settings wanted = settings.get();
        long pendingBytes = DirectoryAppends.pendingBytes(directory.getAbsolutePath());
        long freeBytes = Math.max(0, directory.getUsableSpace() - pendingBytes);
        long totalBytes = directory.getTotalSpace();
        ReserveRule rule = new ReserveRule(wanted.bytes, wanted.percent, false);
        long stored = freeBytes < 2 * rule.maxBytes(totalBytes) ? storedBytes.getAsLong() : FULL_RESERVE;
        long reserveBytes = rule.reserveBytes(totalBytes, stored);
        Set<Use> stopped = EnumSet.noneOf(Use.class);
        State next = new State(wanted.isEnforced && reserveBytes > 0, freeBytes, totalBytes, reserveBytes, stopped);
        for (Use use : Use.values()) {
            if (next.isEnforced && freeBytes < next.limit(use) + (state.stopped.contains(use) ? next.step() : 0)) {
                stopped.add(use);
            }
        }
        writableBytes = next.isEnforced ? rule.writableBytes(totalBytes, freeBytes, stored) : freeBytes;
        state = next;
        return next;
    }

    @Override
    public void close() {
        WATCHED.remove(directory.getAbsolutePath(), this);
    }
}
