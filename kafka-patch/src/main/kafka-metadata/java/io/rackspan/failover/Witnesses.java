// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.metadata.BrokerRegistration;

import io.rackspan.config.FailoverSettings;
import io.rackspan.config.FailoverTimes;
import io.rackspan.protocol.Racks;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/** The latest heartbeat of each broker, as one active controller received it. */
public final class Witnesses {

    /**
     * @param steadySinceMs the time since which heartbeats have arrived without a gap
     * @param gapMs         the length of the gap that ended then; 0 if there was no earlier heartbeat
     */
    private record Heartbeat(long brokerEpoch, long atMs, long steadySinceMs, long gapMs, ContactReport report) { }

    private final Map<Integer, Heartbeat> latest = new HashMap<>();

    public void received(int broker, long brokerEpoch, ContactReport report, long nowMs) {
        Heartbeat before = latest.get(broker);
        if (before == null || before.brokerEpoch != brokerEpoch) {
            latest.put(broker, new Heartbeat(brokerEpoch, nowMs, nowMs, 0, report));
        } else if (nowMs - before.atMs > FailoverTimes.OVERDUE_MS) {
            latest.put(broker, new Heartbeat(brokerEpoch, nowMs, nowMs, nowMs - before.atMs, report));
        } else {
            latest.put(broker, new Heartbeat(brokerEpoch, nowMs, before.steadySinceMs, before.gapMs, report));
        }
    }

    /**
     * The broker's last heartbeat has reported a stalled disk. That can block its request handlers and fetchers, so it
     * counts like a gap: silence up to now says nothing about the broker's links.
     */
    public void stalled(int broker) {
        latest.computeIfPresent(broker,
            (id, last) -> new Heartbeat(last.brokerEpoch, last.atMs, last.atMs, last.gapMs, last.report));
    }

    /** What the heartbeats say about those of these brokers that are not fenced. */
    public Reachability observe(Collection<BrokerRegistration> brokers, FailoverSettings own, long nowMs) {
        FailoverSettings settings = own;
        Map<Integer, Reachability.Broker> observed = new TreeMap<>();
        for (BrokerRegistration broker : brokers) {
            if (broker.fenced()) {
                continue;
            }
            String rack = broker.rack().orElse(Racks.UNNAMED);
            Heartbeat last = latest.get(broker.id());
            if (last == null || last.brokerEpoch != broker.epoch()) {
                observed.put(broker.id(),
                    new Reachability.Broker(broker.epoch(), rack, Long.MAX_VALUE, 0, Map.of()));
                continue;
            }
            settings = settings.and(last.report.settings());
            Map<Integer, ContactReport.Contact> contacts = new HashMap<>();
            last.report.contacts().forEach(contact -> contacts.put(contact.broker(), contact));
            observed.put(broker.id(), new Reachability.Broker(broker.epoch(), rack, nowMs - last.atMs,
                last.atMs - last.steadySinceMs, last.gapMs, contacts, last.report.isBusy()));
        }
        return new Reachability(settings, observed);
    }
}
