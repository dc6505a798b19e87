// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.rejection;

import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.storage.internals.log.AppendOrigin;
import org.apache.kafka.storage.internals.log.DirectorySpace;
import org.apache.kafka.storage.internals.log.DirectorySpace.Use;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.config.ReserveConfigs;
import io.rackspan.metadata.InternalTopics;
import io.rackspan.partition.minimums.InternalWrites;

/** Applies the {@link DirectorySpace} of a log to the appends of leaders and followers. */
public final class DiskReserve {

    /** The partition size in a fetch with which a follower says that it has no room. See {@code FullFollowers}. */
    public static final int NO_ROOM = 0;

    /** All clients and coordinators retry NOT_ENOUGH_REPLICAS, whereas some clients give up on KAFKA_STORAGE_ERROR. */
    public static final class DiskFull extends NotEnoughReplicasException {
        private static final long serialVersionUID = 1L;

        DiskFull() {
            super("The leader's disk is full: only its reserve (" + ReserveConfigs.RESERVE_BYTES + ") is left. Writes "
                + "resume when space is freed on that volume, or when a replica with room leads.");
        }
    }

    private DiskReserve() {
    }

    public static boolean admitsWrite(UnifiedLog log, int bytes, AppendOrigin origin) {
        DirectorySpace space = DirectorySpace.of(log.parentDir());
        if (space == null) {
            return true;
        }
        // With a codec of the topic's own, a batch can grow to max.message.bytes. More than a step would gain nothing.
        int expected = log.config().compression.isEmpty() ? bytes
            : (int) Math.max(bytes, Math.min(log.config().maxMessageSize(), space.state().step() + 1));
        boolean isInternal = InternalWrites.contains(log.topicPartition().topic(), origin);
        return space.admits(isInternal ? Use.INTERNAL : Use.CLIENT, expected);
    }

    /**
     * A move between directories can wait without harm, so it stops before any client is rejected.
     *
     * @throws DiskFull if a follower or a move has to fetch these bytes again later
     */
    public static void checkCopy(UnifiedLog log, int bytes) {
        DirectorySpace space = DirectorySpace.of(log.parentDir());
        if (space == null || bytes == 0) {
            return;
        }
        if (!space.admits(copyOf(log), bytes) || log.isFuture() && !space.state().leavesRoomFor(Use.CLIENT, bytes)) {
            throw new DiskFull();
        }
    }

    /** A follower without room still fetches, because it learns of deleted records only from its leader. */
    public static int fetchSize(UnifiedLog log, int configured) {
        DirectorySpace space = DirectorySpace.of(log.parentDir());
        return space != null && space.state().stopped().contains(copyOf(log)) ? NO_ROOM : configured;
    }

    private static Use copyOf(UnifiedLog log) {
        return InternalTopics.contains(log.topicPartition().topic()) ? Use.INTERNAL : Use.COPY;
    }
}
