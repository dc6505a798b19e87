// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.isr;

import org.apache.kafka.common.utils.Time;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

import io.rackspan.common.Rule;
import io.rackspan.metadata.RackRules;

import java.util.ArrayList;
import java.util.List;

/**
 * The replicas of one partition that replication throttles spare, because Kafka would still have them in the ISR.
 *
 * <p>Kafka throttles only replicas outside the ISR, so a forgotten throttle does no harm until early removal or early
 * fencing takes one out. From level 3, a replica therefore stays exempt for replica.lag.time.max.ms after it has left,
 * unless its broker restarts. Every replica derives this from the metadata, so the follower and a new leader know it
 * too. The partition's write lock guards changes.
 */
public final class ThrottleExemptions {

    private record Exemption(int id, long brokerEpoch, long untilMs) { }

    private final MetadataCache metadata;
    private final long maxLagMs;
    private final Time time;
    private volatile List<Exemption> exemptions = List.of();

    public ThrottleExemptions(MetadataCache metadata, long maxLagMs, Time time) {
        this.metadata = metadata;
        this.maxLagMs = maxLagMs;
        this.time = time;
    }

    public void update(PartitionRegistration partition) {
        List<Exemption> updated = new ArrayList<>(partition.replicas.length);
        for (int id : partition.isr) {
            updated.add(new Exemption(id, metadata.registeredEpoch(id), Long.MAX_VALUE));
        }
        for (Exemption known : exemptions) {
            if (Replicas.contains(partition.replicas, known.id) && !Replicas.contains(partition.isr, known.id)) {
                long untilMs = Math.min(known.untilMs, time.hiResClockMs() + Math.min(maxLagMs, Integer.MAX_VALUE));
                updated.add(new Exemption(known.id, known.brokerEpoch, untilMs));
            }
        }
        exemptions = updated;
    }

    /** The leader removes this follower by Kafka's own rule. */
    public void exceededLag(int id) {
        exemptions = exemptions.stream().filter(known -> known.id != id).toList();
    }

    public boolean contains(int id) {
        return RackRules.of(metadata).applies(Rule.THROTTLE_EXEMPTIONS) && exemptions.stream().anyMatch(known ->
            known.id == id && time.hiResClockMs() < known.untilMs && known.brokerEpoch == metadata.registeredEpoch(id));
    }
}
