// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;

import io.rackspan.protocol.Flag;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The leader's side of the stream protocol for one follower connection: what the follower has reported, what was sent,
 * and what the next response holds. {@link WaitingFetches} decides when responses are sent.
 */
final class LeaderStream {

    /** Is told which partitions are in the stream, so that it can pass on their appends. */
    interface Watcher {
        void watch(PartitionKey key);

        void unwatch(PartitionKey key);
    }

    /** A position to apply. {@code start} is the sequence number of the request that started the partition. */
    private record Report(LeaderLogs.Fetch fetch, long start, boolean starts) {
    }

    private final LeaderLogs logs;
    private final Watcher watcher;
    /** In the order in which they are next confirmed. */
    private final Map<PartitionKey, SentPartition> partitions = new LinkedHashMap<>();
    /** Partitions that may have unsent records, the longest waiting first. */
    private final Set<SentPartition> behind = new LinkedHashSet<>();
    /** Partitions whose high watermark may have moved. Every response includes them. */
    private final Set<SentPartition> outdated = new LinkedHashSet<>();
    /** Errors and diverging epochs. Their partitions have left the stream. */
    private final Map<TopicIdPartition, FetchResponseData.PartitionData> interruptions = new LinkedHashMap<>();
    /** The fraction of a confirmation that the previous request left over. */
    private double confirmationsDue;
    private long bytesInFlight;
    private int maxBytes;

    LeaderStream(LeaderLogs logs, Watcher watcher) {
        this.logs = logs;
        this.watcher = watcher;
    }

    /**
     * Applies the positions in a request. Requests must be passed one at a time.
     *
     * @param share the share of all partitions, from 0 to 1, whose positions are confirmed even if unchanged. A fetch
     *              session confirms all each time. Here they take turns, because the next request has to wait for it.
     */
    void receive(FetchRequest request, long sequence, Map<Uuid, String> topicNames, double share) {
        List<Report> reports = reports(request.data(), sequence, topicNames, share);
        if (!reports.isEmpty()) {
            List<LeaderLogs.Fetch> positions = new ArrayList<>(reports.size());
            for (Report report : reports) {
                positions.add(report.fetch());
            }
            settle(reports, logs.report(positions, request.replicaEpoch()));
        }
    }

    synchronized void appended(PartitionKey key) {
        SentPartition partition = partitions.get(key);
        if (partition != null) {
            behind.add(partition);
        }
    }

    synchronized void offsetsMoved(PartitionKey key) {
        SentPartition partition = partitions.get(key);
        if (partition != null) {
            outdated.add(partition);
        }
    }

    /** True if {@link #nextResponse} may have something urgent. */
    synchronized boolean hasWork() {
        return !behind.isEmpty() || !interruptions.isEmpty();
    }

    /**
     * The partitions of the next response, which count as sent.
     *
     * @param always whether to respond without records or errors too; if not, the result is then empty
     */
    synchronized Optional<LinkedHashMap<TopicIdPartition, FetchResponseData.PartitionData>> nextResponse(
        boolean always) {
        LinkedHashMap<TopicIdPartition, FetchResponseData.PartitionData> response = new LinkedHashMap<>();
        read(behind, false, response);
        if (response.isEmpty() && interruptions.isEmpty() && !always) {
            return Optional.empty();
        }
        read(outdated, true, response);
        // A partition that was sent above and then failed is reported in the following response.
        interruptions.entrySet().removeIf(entry -> response.putIfAbsent(entry.getKey(), entry.getValue()) == null);
        return Optional.of(response);
    }

    synchronized void close() {
        List.copyOf(partitions.keySet()).forEach(this::remove);
    }

    private synchronized List<Report> reports(FetchRequestData request, long sequence, Map<Uuid, String> names,
                                              double share) {
        maxBytes = Math.max(1, request.maxBytes());
        request.forgottenTopicsData().forEach(topic ->
            topic.partitions().forEach(index -> remove(new PartitionKey(topic.topicId(), index))));
        Map<PartitionKey, Report> reports = new LinkedHashMap<>();
        for (FetchRequestData.FetchTopic topic : request.topics()) {
            for (FetchRequestData.FetchPartition data : topic.partitions()) {
                PartitionKey key = new PartitionKey(topic.topicId(), data.partition());
                FetchRequest.PartitionData position = new FetchRequest.PartitionData(topic.topicId(),
                    data.fetchOffset(), data.logStartOffset(), data.partitionMaxBytes(),
                    Optional.of(data.currentLeaderEpoch()),
                    data.lastFetchedEpoch() < 0 ? Optional.empty() : Optional.of(data.lastFetchedEpoch()));
                SentPartition known = partitions.get(key);
                if (Flag.STREAM_START.isIn(data)) {
                    remove(key);
                    TopicIdPartition id =
                        new TopicIdPartition(key.topicId(), key.partition(), names.get(key.topicId()));
                    interruptions.remove(id);
                    reports.put(key, new Report(new LeaderLogs.Fetch(id, position), sequence, true));
                } else if (known != null) {
                    if (!known.continuesWith(position)) {
                        throw new IllegalStateException("The follower reported " + position + " for " + known.id() +
                            ", which does not continue its stream");
                    }
                    reports.put(key, new Report(known.report(position), known.start(), false));
                }
            }
        }
        confirm(share, reports);
        return new ArrayList<>(reports.values());
    }

    private void confirm(double share, Map<PartitionKey, Report> reports) {
        double due = confirmationsDue + share * partitions.size();
        confirmationsDue = due % 1;
        for (int left = Math.min((int) due, partitions.size()); left > 0; left--) {
            PartitionKey key = partitions.keySet().iterator().next();
            SentPartition known = partitions.remove(key);
            partitions.put(key, known);
            if (!reports.containsKey(key)) {
                reports.put(key, new Report(known.report(known.reported()), known.start(), false));
            }
        }
    }

    private synchronized void settle(List<Report> reports, List<LeaderLogs.Result> results) {
        for (int i = 0; i < reports.size(); i++) {
            Report report = reports.get(i);
            LeaderLogs.Result result = results.get(i);
            PartitionKey key = key(report.fetch().partition());
            if (result.interrupts()) {
                interrupt(report.fetch(), report.start(), result);
            } else if (report.starts()) {
                SentPartition started =
                    new SentPartition(report.fetch().partition(), report.start(), report.fetch().data());
                partitions.put(key, started);
                watcher.watch(key);
                behind.add(started); // An append may have come before the watch.
                outdated.add(started);
            } else if (partitions.containsKey(key)) {
                acknowledge(partitions.get(key), report.fetch().data(), result);
            }
        }
    }

    private void acknowledge(SentPartition partition, FetchRequest.PartitionData position, LeaderLogs.Result result) {
        // The result has the high watermark from before this position was applied.
        if (position.fetchOffset != partition.reported().fetchOffset || partition.hasNewOffsets(result.data())) {
            outdated.add(partition);
        }
        if (partition.isBehind(result)) {
            behind.add(partition);
        }
        bytesInFlight -= partition.bytesInFlight();
        long caughtUpMs = partition.acknowledge(position);
        bytesInFlight += partition.bytesInFlight();
        if (caughtUpMs != SentPartition.NEVER) {
            logs.caughtUp(partition.id(), caughtUpMs);
        }
    }

    /** Adds the candidates that have records to a response, and with {@code offsets} those that have new offsets. */
    private void read(Collection<SentPartition> candidates, boolean offsets,
                      Map<TopicIdPartition, FetchResponseData.PartitionData> response) {
        if (candidates.isEmpty() || bytesInFlight >= maxBytes) {
            return;
        }
        List<SentPartition> reading = new ArrayList<>(candidates.size());
        List<LeaderLogs.Fetch> fetches = new ArrayList<>(candidates.size());
        for (SentPartition partition : candidates) {
            if (partition.hasRoom() && !response.containsKey(partition.id())) {
                reading.add(partition);
                fetches.add(partition.nextRead());
            }
        }
        List<LeaderLogs.Result> results = logs.read(fetches, (int) (maxBytes - bytesInFlight));
        for (int i = 0; i < reading.size(); i++) {
            SentPartition partition = reading.get(i);
            LeaderLogs.Result result = results.get(i);
            if (result.interrupts()) {
                interrupt(fetches.get(i), partition.start(), result);
            } else {
                send(partition, fetches.get(i).data().fetchOffset, result, offsets, response);
            }
        }
    }

    private void send(SentPartition partition, long offset, LeaderLogs.Result result, boolean offsets,
                      Map<TopicIdPartition, FetchResponseData.PartitionData> response) {
        Batches batches = Batches.of(result.data(), offset, result.lateBatch());
        if (partition.holdsBack(batches)) {
            behind.add(partition);
            return;
        }
        if (batches.bytes() > 0 || offsets && partition.hasNewOffsets(result.data())) {
            batches.trim(result.data());
            partition.send(result, batches);
            bytesInFlight += batches.bytes();
            logs.sent(partition.id(), FetchResponse.recordsSize(result.data()));
            response.put(partition.id(), new StreamFields.Position(partition.start(), offset).into(result.data()));
        }
        if (batches.bytes() > 0 || offsets) {
            outdated.remove(partition);
        }
        // A partition that got records goes to the end of the line, and one that got none keeps its place.
        if (batches.bytes() > 0 || !partition.isBehind(result)) {
            behind.remove(partition);
        }
        if (partition.isBehind(result)) {
            behind.add(partition);
        }
    }

    private void interrupt(LeaderLogs.Fetch fetch, long start, LeaderLogs.Result result) {
        remove(key(fetch.partition()));
        interruptions.put(fetch.partition(),
            new StreamFields.Position(start, fetch.data().fetchOffset).into(result.data()));
    }

    private void remove(PartitionKey key) {
        SentPartition partition = partitions.remove(key);
        if (partition != null) {
            watcher.unwatch(key);
            behind.remove(partition);
            outdated.remove(partition);
            bytesInFlight -= partition.bytesInFlight();
        }
    }

    private static PartitionKey key(TopicIdPartition id) {
        return new PartitionKey(id.topicId(), id.partition());
    }
}
