// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.storage.internals.log;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** Counts the appends to the logs of one directory. It takes no lock, so it can be read while an append hangs. */
public final class DirectoryAppends implements AutoCloseable {

    /** Static, because the metadata log and the other logs of a directory share no object. */
    private static final Map<String, DirectoryAppends> WATCHED = new ConcurrentHashMap<>();

    private final String directory;
    private final AtomicLong begun = new AtomicLong();
    private final AtomicLong ended = new AtomicLong();
    private final AtomicLong pendingBytes = new AtomicLong();
    private long endedBefore;
    private boolean wasPending;

    private DirectoryAppends(String directory) {
        this.directory = directory;
    }

    /** Counts the appends in a directory, given by its absolute path, until the result is closed. */
    public static DirectoryAppends watch(String directory) {
        DirectoryAppends appends = new DirectoryAppends(directory);
        WATCHED.put(directory, appends);
        return appends;
    }

    /** Runs an append. An empty one does not reach the disk and is not counted. */
    public static <T> T run(String directory, int bytes, Supplier<T> append) {
        DirectoryAppends appends = begin(directory, bytes);
        try {
            return append.get();
        } finally {
            end(appends, bytes);
        }
    }

    /** The first half of {@link #run}, for a caller that must not allocate. Pass the result to {@link #end}. */
    static DirectoryAppends begin(String directory, int bytes) {
        DirectoryAppends appends = bytes == 0 || directory == null ? null : WATCHED.get(directory);
        if (appends != null) {
            appends.begun.incrementAndGet();
            appends.pendingBytes.addAndGet(bytes);
        }
        return appends;
    }

    static void end(DirectoryAppends appends, int bytes) {
        if (appends != null) {
            appends.pendingBytes.addAndGet(-bytes);
            appends.ended.incrementAndGet();
        }
    }

    /** The size of the appends that are in progress in a directory. */
    static long pendingBytes(String directory) {
        DirectoryAppends appends = WATCHED.get(directory);
        return appends == null ? 0 : appends.pendingBytes.get();
    }

    /** The number of appends that have begun. */
    public long begun() {
        return begun.get();
    }

    /** True if fewer appends have ended than {@link #begun} returned, so that one of those is still pending. */
    public boolean isPending(long begunEarlier) {
        return ended.get() < begunEarlier;
    }

    /** True if an append was pending at the previous call and none has ended since. Only one thread may call it. */
    public boolean checkStalled() {
        long endedNow = ended.get();
        boolean isStalled = wasPending && endedNow == endedBefore;
        endedBefore = endedNow;
        wasPending = begun.get() > endedNow;
        return isStalled;
    }

    @Override
    public void close() {
        WATCHED.remove(directory, this);
    }
}
