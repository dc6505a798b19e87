// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import kafka.cluster.Partition;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.metadata.BrokerRacks;
import io.rackspan.relay.Reference;
import io.rackspan.relay.SimulatedRelay;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/** One replica as a leader, a relay and a mate. It checks that a mate appends the leader's bytes or nothing. */
final class Relaying implements SimulatedRelay.Host {

    private static final int OTHER_RECORD = 1 << 12;

    private final World world;
    private final HostedReplica replica;
    /** The records that leaders have left out of their responses to this replica. */
    private final Map<FetchResponseData.PartitionData, BaseRecords> leftOut = new IdentityHashMap<>(2);
    private SimulatedRelay relay;
    private int process;

    Relaying(World world, HostedReplica replica) {
        this.world = world;
        this.replica = replica;
    }

    private SimulatedRelay running() {
        var clock = world.relays.clock();
        if (relay == null || process != replica.broker.process()) {
            process = replica.broker.process();
            var id = new TopicIdPartition(world.controller.topicId(), replica.set.name);
            relay = new SimulatedRelay(replica.id, id, this, clock);
        }
        return relay;
    }

    /** Adds this follower's offer to a request to that leader. */
    FetchRequestData offer(int leader, FetchRequestData request) {
        if (world.relays.wasEnabled()) {
            running().offer(leader, request);
        }
        return request;
    }

    /** This leader is about to send a response. */
    void refer(FetchRequestData request, HostedReplica follower, FetchResponseData.PartitionData data) {
        if (world.relays.wasEnabled()) {
            BaseRecords records = data.records();
            running().refer(request, follower.id, data);
            if (data.records() != records) {
                follower.relaying.leftOut.put(data, records);
            }
        }
    }

    /** This follower has got a response that it will process. */
    void fill(int leader, FetchResponseData.PartitionData data) {
        BaseRecords original = leftOut.remove(data);
        if (original == null) {
            return;
        }
        int source = Reference.in(data).relay();
        if (world.isBroken(Rule.RELAY_CHECKSUM) && reach(source) != null) {
            reach(source).forgeChecksum(data);
        }
        running().fill(leader, data);
        boolean isDelivered = FetchResponse.recordsSize(data) > 0;
        world.relays.count(isDelivered);
        world.say(() -> replica.id + (isDelivered ? " copies records from " : " gets no records from ") + source);
        if (isDelivered && !data.records().equals(original)) {
            throw new Violation(Violation.Kind.DIVERGED, "broker " + replica.id + " appends other bytes from relay " +
                source + " than leader " + leader + " has referred to");
        }
    }

    @Override
    public boolean isEnabled() {
        return world.relays.isEnabled(replica.id) && !replica.broker.stock;
    }

    @Override
    public boolean relaysTopic() {
        return replica.broker.cache().rackRules().applies(io.rackspan.common.Rule.RELAY, replica.set.name.topic());
    }

    @Override
    public String rackOf(int broker) {
        String rack = replica.broker.cache().brokerRacks().rackOf(broker);
        return BrokerRacks.UNNAMED.equals(rack) ? null : rack;
    }

    @Override
    public List<Integer> rackMates() {
        String rack = rackOf(replica.id);
        return replica.partition() == null ? List.of() : replica.partition().assignmentState().replicas().stream()
            .filter(id -> id != replica.id && rack.equals(rackOf(id)) && replica.broker.cache().hasAliveBroker(id))
            .toList();
    }

    @Override
    public Partition partition() {
        return replica.partition();
    }

    @Override
    public UnifiedLog servedLog() {
        if (replica.partition() == null) {
            return null;
        }
        Relays.Fault fault = world.relays.fault(replica.id);
        List<Disk.Entry> entries = replica.disk.entries;
        return switch (fault) {
            case NONE, HUNG, UNREACHABLE -> ServedLog.of(entries, replica.disk.start);
            case EXPIRED -> ServedLog.of(entries, entries.size());
            case SHORT -> ServedLog.of(List.copyOf(entries.subList(0, Math.max(0, entries.size() - 1))), 0);
            case DIVERGED, STALE, COMPACTED -> ServedLog.of(changed(entries, fault), replica.disk.start);
        };
    }

    private static List<Disk.Entry> changed(List<Disk.Entry> entries, Relays.Fault fault) {
        List<Disk.Entry> changed = new ArrayList<>();
        for (Disk.Entry entry : entries) {
            if (!entry.exists() || fault == Relays.Fault.COMPACTED) {
                changed.add(changed.size() % 2 == 0 ? Disk.Entry.DELETED : entry);
            } else if (fault == Relays.Fault.STALE) {
                changed.add(new Disk.Entry(entry.record(), entry.epoch() - 1));
            } else {
                changed.add(new Disk.Entry(entry.record() + OTHER_RECORD, entry.epoch()));
            }
        }
        return changed;
    }

    @Override
    public boolean hangs() {
        return world.relays.fault(replica.id) == Relays.Fault.HUNG;
    }

    @Override
    public SimulatedRelay reach(int broker) {
        boolean isUp = world.broker(broker).isRunning() && world.relays.fault(broker) != Relays.Fault.UNREACHABLE;
        return isUp ? replica.set.on(broker).relaying.running() : null;
    }

    /** The relay's own fetch mostly arrives during the wait. */
    @Override
    public void awaits(int source) {
        if (!world.relays.isRelayFetching && replica.fetcher.letsRelayFetch()) {
            world.relays.isRelayFetching = true;
            replica.set.on(source).fetcher.fetch(1);
            world.relays.isRelayFetching = false;
        }
    }
}
