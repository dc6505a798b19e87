// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.common.OffsetAndEpoch;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decides which candidates a controller may support after it has started without its metadata log. Its former disk may
 * have counted towards a majority, so any one of the other voters may have the last copy of a committed record. Until
 * it has caught up with a leader, it therefore supports only a candidate whose log is as recent as that of every other
 * voter. That includes any candidate of a new cluster, once all voters have started.
 *
 * <p>A file keeps this state over a restart. An operator deletes it to end the wait. Thread-safe.
 */
final class NewVoter {

    static final String FILE = "rackspan-new-voter";

    private static final long FIRST_WARNING_MS = 10_000;
    private static final long NEXT_WARNING_MS = 60_000;
    private static final Logger LOG = LoggerFactory.getLogger(NewVoter.class);

    private final int nodeId;
    private final Path file;
    private final Time time;

    /** The log ends that the other voters have named in their requests for votes since this node's start. */
    private final Map<Integer, OffsetAndEpoch> logEnds = new HashMap<>();
    private volatile boolean isNew;

    /** The first high watermark of a leader since this node's start, or -1. */
    private long target = -1;
    private long warnAtMs;

    /** @param log the directory of the metadata log */
    NewVoter(int nodeId, Path log, boolean lacksRecords, Time time) {
        this.nodeId = nodeId;
        this.time = time;
        file = log.resolve(FILE);
        warnAtMs = time.hiResClockMs() + FIRST_WARNING_MS;
        isNew = lacksRecords || Files.exists(file);
        if (isNew) {
            try {
                Files.write(file, new byte[0]);
                Utils.flushDir(log);
            } catch (IOException e) {
                throw new UncheckedIOException("Cannot create " + file + ". Check the disk and its permissions.", e);
            }
        }
    }

    boolean isNew() {
        return isNew;
    }

    synchronized void heard(int voter, OffsetAndEpoch logEnd) {
        logEnds.put(voter, logEnd);
    }

    /** @param candidate another voter or this one */
    synchronized boolean supports(int candidate, OffsetAndEpoch logEnd, Set<Integer> voters) {
        if (isNew && Files.notExists(file)) {
            LOG.warn("{} was deleted, so this controller votes although it has not caught up.", file);
            isNew = false;
        }
        if (!isNew) {
            return true;
        }
        List<Integer> others = voters.stream().filter(id -> id != nodeId).sorted().toList();
        List<Integer> awaited = others.stream().filter(id -> !logEnds.containsKey(id)).toList();
        if (awaited.isEmpty()) {
            awaited = others.stream().filter(id -> logEnds.get(id).compareTo(logEnd) > 0).toList();
        }
        if (!awaited.isEmpty() && time.hiResClockMs() >= warnAtMs) {
            warnAtMs = time.hiResClockMs() + NEXT_WARNING_MS;
            LOG.warn("This controller started without its metadata log, and does not vote, because the controllers {} "
                + "may have the last copy of some metadata. Start them. If the cluster is new, or their disks are "
                + "lost, continue without them while this controller runs: rm {} (this discards the metadata that "
                + "only they have). See 'A controller does not vote' in {}.", awaited, file, RescueMarks.PAGE);
        }
        return awaited.isEmpty() && voters.contains(candidate);
    }

    /**
     * Notes that a leader has accepted this log, which is flushed up to its end. A later high watermark would be a
     * moving target for a distant voter.
     */
    synchronized void fetched(long logEnd, long highWatermark) {
        if (target < 0) {
            target = highWatermark;
        }
        if (target >= 0 && logEnd >= target) {
            caughtUp();
        }
    }

    synchronized void caughtUp() {
        if (isNew) {
            isNew = false;
            LOG.info("This controller has caught up with the quorum, and takes part in all elections.");
            try {
                Files.deleteIfExists(file);
                Utils.flushDir(file.getParent());
            } catch (IOException e) {
                LOG.warn("Cannot delete {}. After a restart, this controller must catch up before it votes.", file, e);
            }
        }
    }
}
