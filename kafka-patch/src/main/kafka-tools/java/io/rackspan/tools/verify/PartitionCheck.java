// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Time;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/** Verifies one partition. Its logs change meanwhile, so a finding counts only if another pass confirms it. */
final class PartitionCheck {

    /** The state and the limits that the checks of one run share. */
    record Shared(Time time, int timeoutMs, int maxKeys, Backoff lagging) { }

    private static final long POLL_MS = 20;

    private final Target target;
    private final IntFunction<Replica> replicas;
    private final Shared shared;
    private final AbortedRanges aborted = new AbortedRanges();
    private final Set<Integer> doubted = new HashSet<>();
    private final Map<Integer, Long> stableOffsets = new HashMap<>();
    private final SortedMap<Integer, String> unchecked = new TreeMap<>();
    private MissingKeys keys;
    private boolean hasLostElections = true; // until a pass shows otherwise

    PartitionCheck(Target target, IntFunction<Replica> replicas, Shared shared) {
        this.target = target;
        this.replicas = replicas;
        this.shared = shared;
        keys = new MissingKeys(shared.maxKeys);
    }

    Result run() {
        for (int broker : target.replicas()) {
            if (target.leader() < 0 || !target.isr().contains(broker)) {
                unchecked.put(broker, target.leader() < 0 ? "the partition has no leader" : "it is not in the ISR");
            }
        }
        List<Finding> found = pass();
        if (!aborted.isEmpty() && !(found.isEmpty() && keys.isEmpty())) { // Aborted records have counted as committed.
            keys = new MissingKeys(shared.maxKeys);
            found = pass();
        }
        for (int done = 1; done < MissingKeys.PASSES && (done == 1 && !found.isEmpty() || !keys.isEmpty()); done++) {
            List<Finding> earlier = found;
            found = pass().stream().filter(finding -> earlier.stream().anyMatch(finding::confirms)).toList();
        }
        List<Finding> all = Stream.concat(found.stream(), keys.findings().all().stream())
            .sorted(Comparator.comparingInt(Finding::broker).thenComparingLong(Finding::from)
                .thenComparing(Finding::kind)).toList();
        return new Result(target, all, doubted, unchecked, keys.isSampled(), hasLostElections);
    }

    private List<Finding> pass() {
        Map<Integer, Long> watermarks = new HashMap<>();
        forEachAvailable(broker -> watermarks.put(broker, highWatermark(broker)));
        if (watermarks.values().stream().allMatch(offset -> offset < 0)) {
            forEachAvailable(broker -> watermarks.put(broker, replicas.apply(broker).end()));
        }
        long end = watermarks.values().stream().max(Long::compare).orElse(0L);
        forEachAvailable(broker -> {
            if (watermarks.get(broker) < 0) {
                doubtShorterThan(replicas.apply(broker).end());
            }
        });
        Map<Integer, Long> stableBeforeEnd = Map.copyOf(stableOffsets);
        Findings findings = new Findings();
        List<ReplicaReader> readers = new ArrayList<>();
        forEachAvailable(broker -> awaitHighWatermark(broker, watermarks.get(broker), end));
        forEachAvailable(id -> readers.add(new ReplicaReader(target, id, replicas.apply(id), end, findings)));
        doubted.addAll(new Comparison(target, readers, findings, keys, aborted, shared.time.milliseconds())
            .run(end, stableBeforeEnd));
        findings.all().forEach(finding -> doubted.add(finding.broker()));
        // No checksum covers a batch's epoch, so one of several replicas may just be damaged.
        hasLostElections = hasLostElections && readers.size() >= Math.min(2, target.replicas().size())
            && readers.stream().allMatch(ReplicaReader::isAheadOfMetadata);
        readers.stream().filter(reader -> reader.failure() != null)
            .forEach(reader -> unchecked.put(reader.broker, reader.failure()));
        keys.endPass(unchecked.keySet());
        return findings.all();
    }

    /** A replica whose high watermark is unknown may have committed records up to its end, beyond the pass. */
    private void doubtShorterThan(long end) {
        forEachAvailable(broker -> {
            if (replicas.apply(broker).end() < end) {
                doubted.add(broker);
            }
        });
    }

    private interface Step {
        void run(int broker) throws IOException;
    }

    private void forEachAvailable(Step step) {
        for (int broker : target.replicas()) {
            try {
                if (!unchecked.containsKey(broker)) {
                    step.run(broker);
                }
            } catch (IOException e) {
                unchecked.put(broker, e.getMessage());
            }
        }
    }

    /** Also notes the last stable offset. Returns -1 if the end of the log cannot be read, as the pass will find. */
    private long highWatermark(int broker) throws IOException {
        Replica replica = replicas.apply(broker);
        var response = replica.fetch(replica.end(), 1, IsolationLevel.READ_UNCOMMITTED);
        stableOffsets.put(broker, response.lastStableOffset());
        return response.errorCode() == Errors.NONE.code() ? response.highWatermark() : -1;
    }

    /** A follower serves records only when it has learned that they are committed. */
    private void awaitHighWatermark(int broker, long known, long end) throws IOException {
        long began = shared.time.hiResClockMs();
        for (long offset = known; offset >= 0 && offset < end; offset = highWatermark(broker)) {
            if (shared.time.hiResClockMs() - began >= shared.timeoutMs) {
                shared.lagging.waitedInVain(broker, shared.timeoutMs);
            }
            if (shared.lagging.isActive(broker)) {
                throw new IOException("it has not reached the high watermark");
            }
            shared.time.sleep(POLL_MS);
        }
    }
}
