// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.Time;

import com.yammer.metrics.core.Meter;

import org.slf4j.Logger;

import io.rackspan.config.FailoverTimes;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * The mate's side, for one fetcher thread. It puts the records back into a leader's response before Kafka's fetcher
 * sees it. A partition that stays empty is fetched from the leader again. It also meters the bytes from each rack.
 */
public final class RelayClient {

    /** A poll that takes more than twice as long was a pause of this process, and is not the relay's silence. */
    static final long POLL_MS = 10;

    private record Wanted(TopicPartition name, FetchResponseData.PartitionData data, Reference reference) {
    }

    /** The relay has lacked the batch with this offset since that time. */
    private record Lacking(long offset, long sinceMs) {
    }

    private final int leader;
    private final FetcherClient fetcher;
    private final MateView broker;
    private final RelayMeters meters;
    private final Runnable appended;
    private final Time time;
    private final Logger log;
    private final Map<Integer, RelayLink> links = new HashMap<>();
    private final Map<TopicPartition, Pause> declined = new HashMap<>();
    private final Map<TopicPartition, Lacking> lacking = new HashMap<>();

    private int partitionCount;
    private boolean awaitsLinks;
    private String leaderRack;
    private String ownRack;
    private Meter leaderBytes;
    private Meter relayBytes;
    private Meter copiedBytes;

    /** @param appended tells this broker's {@link RelayServer} that the fetcher has appended a response */
    RelayClient(int leader, FetcherClient fetcher, MateView broker, RelayMeters meters, Runnable appended, Time time,
                LogContext context) {
        this.leader = leader;
        this.fetcher = fetcher;
        this.broker = broker;
        this.meters = meters;
        this.appended = appended;
        this.time = time;
        this.log = context.logger(RelayClient.class);
    }

    /** Follows the settings and the metadata if a review is due, or if the fetcher has got further partitions. */
    public void review(Set<TopicPartition> partitions, boolean isDue) {
        boolean hasGrown = partitions.size() > partitionCount;
        partitionCount = partitions.size();
        if (!isDue && !hasGrown) {
            return;
        }
        leaderRack = broker.rackOf(leader);
        ownRack = broker.ownRack();
        leaderBytes = null;
        relayBytes = null;
        boolean isWanted = broker.isEnabled() && ownRack != null && !ownRack.equals(leaderRack);
        Collection<Node> mates = isWanted ? broker.rackMates(partitions) : List.of();
        for (RelayLink link : List.copyOf(links.values())) {
            if (!mates.contains(link.node())) {
                links.remove(link.node().id()).close();
            }
        }
        for (Node mate : mates) {
            if (!links.containsKey(mate.id())) {
                links.put(mate.id(), new RelayLink(mate, fetcher, time, log));
                awaitsLinks |= hasGrown;
                copiedBytes = meters.copied();
                List.of(Fallback.values()).forEach(meters::fallbacks);
            }
        }
        declined.keySet().retainAll(partitions);
        lacking.keySet().retainAll(partitions);
    }

    /** Call it before each fetch, when the previous response has been appended. */
    public void prepare() {
        appended.run();
        if (links.isEmpty()) {
            return;
        }
        links.values().forEach(RelayLink::maintain);
        if (awaitsLinks) { // Otherwise the first response for a new replica, which is large, would cross.
            awaitsLinks = false;
            long untilMs = time.hiResClockMs() + FailoverTimes.relayWaitMs(broker.lagMs());
            while (links.values().stream().anyMatch(RelayLink::isStarting) && time.hiResClockMs() < untilMs) {
                fetcher.poll(POLL_MS);
                links.values().forEach(RelayLink::maintain);
            }
        }
    }

    /** True if {@link #offer} may change a request. */
    public boolean hasRelays() {
        return !links.isEmpty();
    }

    /** Adds the offer to a fetch from the leader, if any relay is usable. */
    public void offer(FetchRequestData request) {
        if (links.isEmpty()) {
            return;
        }
        List<Integer> relays = new ArrayList<>(links.size());
        links.forEach((id, link) -> {
            if (link.isUsable()) {
                relays.add(id);
            }
        });
        Set<PartitionId> paused = new HashSet<>();
        declined.forEach((name, pause) -> {
            if (pause.holds(time.hiResClockMs())) {
                paused.add(id(name));
            }
        });
        if (!relays.isEmpty() && paused.size() <= Offer.MAX_DECLINED) {
            new Offer(relays, paused).into(request);
        }
    }

    /**
     * Copies the records to which a response refers.
     *
     * @param arrivedNanos the wait counts from then, because the waits of a stream's responses must not add up
     */
    public void fill(Map<TopicPartition, FetchResponseData.PartitionData> response, long arrivedNanos) {
        Map<RelayLink, Map<PartitionId, Wanted>> wanted = new HashMap<>();
        long bytes = 0;
        for (Map.Entry<TopicPartition, FetchResponseData.PartitionData> entry : response.entrySet()) {
            bytes += FetchResponse.recordsSize(entry.getValue());
            Reference reference = links.isEmpty() ? null : Reference.in(entry.getValue());
            RelayLink link = reference == null ? null : links.get(reference.relay());
            if (link != null && link.isReady()) {
                wanted.computeIfAbsent(link, added -> new HashMap<>())
                    .put(id(entry.getKey()), new Wanted(entry.getKey(), entry.getValue(), reference));
            }
        }
        if (bytes > 0 && leaderRack != null && ownRack != null) {
            leaderBytes = leaderBytes != null ? leaderBytes : meters.bytesIn(leaderRack, ownRack);
            leaderBytes.mark(bytes);
        }
        if (!wanted.isEmpty()) {
            copy(wanted, TimeUnit.NANOSECONDS.toMillis(time.nanoseconds() - arrivedNanos));
        }
    }

    private void copy(Map<RelayLink, Map<PartitionId, Wanted>> wanted, long ageMs) {
        long lagMs = broker.lagMs();
        try {
            wanted.forEach((link, partitions) -> {
                Map<PartitionId, Range> ranges = new HashMap<>();
                partitions.forEach((id, each) -> ranges.put(id, each.reference.range()));
                link.ask(ranges, (int) Math.max(0, FailoverTimes.relayWaitMs(lagMs) - ageMs));
            });
            await(wanted.keySet(), lagMs);
            wanted.forEach(this::settle);
        } finally {
            wanted.keySet().forEach(RelayLink::take);
        }
    }

    /** Receipts keep this broker in the ISR meanwhile. */
    private void await(Set<RelayLink> asked, long lagMs) {
        long polledMs = time.hiResClockMs();
        long receiptMs = polledMs;
        for (boolean isAwaited = true; isAwaited;) {
            fetcher.poll(POLL_MS);
            long nowMs = time.hiResClockMs();
            isAwaited = false;
            for (RelayLink link : asked) {
                link.polled(Math.min(nowMs - polledMs, 2 * POLL_MS), FailoverTimes.relaySilentMs(lagMs));
                isAwaited |= link.isAwaited();
            }
            polledMs = nowMs;
            if (isAwaited && nowMs - receiptMs >= FailoverTimes.relayReceiptMs(lagMs)) {
                receiptMs = nowMs;
                fetcher.sendReceipt(false);
            }
        }
    }

    private void settle(RelayLink link, Map<PartitionId, Wanted> wanted) {
        FetchResponseData response = link.take();
        if (response == null) {
            meters.fallbacks(link.failure()).mark();
            log.info("Falling back from relay {} to the leader for at least {} ms ({}).", link.node().id(),
                link.pause().begin(time.hiResClockMs()), link.failure().tag());
            fetcher.sendReceipt(false);
            return;
        }
        link.pause().succeeded(time.hiResClockMs());
        boolean isLate = false;
        boolean isSlow = false;
        int bytes = 0;
        for (FetchResponseData.FetchableTopicResponse topic : response.responses()) {
            List<FetchResponseData.PartitionData> parts = topic.partitions();
            Wanted partition =
                parts.isEmpty() ? null : wanted.remove(new PartitionId(topic.topicId(), parts.get(0).partitionIndex()));
            if (partition != null && parts.get(0).errorCode() == Errors.OFFSET_NOT_AVAILABLE.code()) {
                isLate = true;
                isSlow |= noteLacking(partition);
                fetcher.copied(partition.reference.range().bytes());
            } else if (partition != null) {
                bytes += accept(partition, parts);
            }
        }
        wanted.values().forEach(unanswered -> decline(unanswered, Fallback.MISSING));
        if (isLate) { // Only the leader can tell whether the relay has stalled or is behind a narrow link.
            fetcher.sendReceipt(isSlow);
        }
        if (bytes > 0) {
            relayBytes = relayBytes != null ? relayBytes : meters.bytesIn(ownRack, ownRack);
            relayBytes.mark(bytes);
            copiedBytes.mark(bytes);
            fetcher.copied(bytes);
        }
    }

    /** Puts the parts into the leader's response if they are the leader's bytes. Returns the size that it put. */
    private int accept(Wanted partition, List<FetchResponseData.PartitionData> parts) {
        if (parts.get(0).errorCode() != Errors.NONE.code()) {
            decline(partition, Fallback.MISSING);
            return 0;
        }
        Reference reference = partition.reference;
        FetchResponseData.PartitionData copy = new FetchResponseData.PartitionData();
        RecordBytes.join(parts, copy);
        if (FetchResponse.recordsSize(copy) != reference.range().bytes() ||
            !new Digest(reference.range(), reference.checksum()).equals(Digest.of(copy))) {
            OptionalInt epoch = broker.leaderEpoch(partition.name, leader);
            if (epoch.isPresent() && !RecordBytes.hasEpochAbove(copy, epoch.getAsInt())) {
                decline(partition, Fallback.MISMATCH);
            } else { // The relay follows a later leader, so this fetcher is about to lose the partition.
                pause(partition);
            }
            return 0;
        }
        partition.data.setRecords(copy.records());
        lacking.remove(partition.name);
        Pause pause = declined.get(partition.name);
        if (pause != null && pause.succeeded(time.hiResClockMs())) {
            declined.remove(partition.name);
        }
        return reference.range().bytes();
    }

    /**
     * Returns true if the relay has lacked the batch for longer than a short pause explains. The leader then tolerates
     * the delays of a narrow link, which would also delay the removal of this broker if it hung.
     */
    private boolean noteLacking(Wanted partition) {
        Lacking now = new Lacking(partition.reference.range().offset(), time.hiResClockMs());
        Lacking first = lacking.merge(partition.name, now, (old, added) -> old.offset == added.offset ? old : added);
        if (now.sinceMs - first.sinceMs >= FailoverTimes.RELAY_STUCK_MS) {
            decline(partition, Fallback.MISSING);
        }
        return now.sinceMs - first.sinceMs >= FailoverTimes.relayWaitMs(broker.lagMs());
    }

    private long pause(Wanted partition) {
        return declined.computeIfAbsent(partition.name, added -> new Pause()).begin(time.hiResClockMs());
    }

    private void decline(Wanted partition, Fallback reason) {
        long pauseMs = pause(partition);
        meters.fallbacks(reason).mark();
        log.info("Falling back from relay {} to the leader for {} for {} ms ({}).", partition.reference.relay(),
            partition.name, pauseMs, reason.tag());
    }

    private PartitionId id(TopicPartition name) {
        return new PartitionId(broker.topicId(name.topic()), name.partition());
    }
}
