// SPDX-License-Identifier: Apache-2.0
package io.rackspan.controller;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.controller.PartitionChangeBuilder;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.MetadataVersion;

import io.rackspan.Seeds;
import io.rackspan.metadata.BrokerRacks;
import io.rackspan.metadata.EligibleSpan;
import io.rackspan.partition.minimums.RackSpan;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Brokers of rack a may lose their power at any time and as often as they like, all others only shut down cleanly. Then no leader may
 * lack a record that was acknowledged. Elections are the controller's own, as is the gate of the high watermark; logs and
 * replication are a model: who has fetched what, who is missed, who comes back when, in any order.
 */
final class PowerCutModelTest {

    private static final int SEEDS = 500;
    private static final int STEPS = 250;
    private static final Uuid DIRECTORY = Uuid.fromString("AAAAAAAAAAAAAAAAAAAAZA");

    private final BrokerRacks racks = BrokerRacks.of(Map.of(1, "a", 2, "a", 3, "b", 4, "b"));
    private final RackSpan leaders = new RackSpan(new TopicPartition("t", 0), () -> racks);
    private EligibleSpan controller = EligibleSpan.of((short) 1, 2, racks::rackOf);
    private int minRacksOfLeaders = 2;

    private final List<Integer> replicas = List.of(1, 3, 2, 4);
    private final Map<Integer, List<Integer>> logs = new HashMap<>();
    private final Set<Integer> running = new HashSet<>(replicas);
    private final Set<Integer> unfenced = new HashSet<>(replicas);
    private final Set<Integer> torn = new HashSet<>();
    private final List<String> history = new ArrayList<>();
    private PartitionRegistration partition;

    private final Map<Integer, Integer> reported = new HashMap<>();
    /** The offset a follower must have to return to the ISR: all from before this leader, and all below its high watermark. */
    private int mustHave = 0;
    private int written = 0;
    private final Set<Integer> acknowledged = new HashSet<>();

    private PowerCutModelTest begin() {
        replicas.forEach(id -> logs.put(id, new ArrayList<>()));
        Uuid[] directories = new Uuid[replicas.size()];
        Arrays.fill(directories, DIRECTORY);
        partition = new PartitionRegistration.Builder().setReplicas(new int[] {1, 3, 2, 4}).setIsr(new int[] {1, 3, 2, 4}).setDirectories(directories)
            .setLeader(1).setLeaderRecoveryState(LeaderRecoveryState.RECOVERED).setLeaderEpoch(0).setPartitionEpoch(0).build();
        return this;
    }

    private List<Integer> isr() {
        return Replicas.toList(partition.isr);
    }

    private PartitionChangeBuilder without(int broker) {
        return new PartitionChangeBuilder(partition, Uuid.ONE_UUID, 0, unfenced::contains, MetadataVersion.latestProduction(), 2, true)
            .setEligibleSpan(controller).setDefaultDirProvider(id -> DIRECTORY)
            .setTargetIsr(isr().stream().filter(id -> id != broker).toList());
    }

    private void apply(PartitionChangeBuilder change) {
        int epoch = partition.leaderEpoch;
        change.build().ifPresent(record -> partition = partition.merge((PartitionChangeRecord) record.message()));
        if (partition.leaderEpoch != epoch && partition.leader >= 0) {
            reported.clear();
            mustHave = logs.get(partition.leader).size();
        }
    }

    private int common(List<Integer> one, List<Integer> other) {
        int length = 0;
        while (length < Math.min(one.size(), other.size()) && one.get(length).equals(other.get(length)))
            length++;
        return length;
    }

    private void step(Random random) {
        int broker = 1 + random.nextInt(4);
        List<Integer> log = logs.get(broker);
        boolean led = running.contains(partition.leader);
        List<Integer> leading = led ? logs.get(partition.leader) : List.of();
        switch (random.nextInt(19)) {
            case 0, 1, 2 -> {
                if (led)
                    leading.add(written++);
            }
            case 3, 4, 5, 6 -> {
                if (led && running.contains(broker) && broker != partition.leader) {
                    log.subList(common(log, leading), log.size()).clear();
                    log.addAll(leading.subList(log.size(), random.nextInt(3) > 0 ? leading.size() : log.size() + random.nextInt(leading.size() - log.size() + 1)));
                    reported.put(broker, log.size());
                }
            }
            case 7, 8, 9 -> acknowledge(led, leading);
            case 10 -> {
                if (led && broker != partition.leader && isr().contains(broker) && reported.getOrDefault(broker, 0) < leading.size())
                    apply(without(broker));
            }
            case 11 -> {
                if (led && unfenced.contains(broker) && !isr().contains(broker) && reported.getOrDefault(broker, -1) >= mustHave) {
                    List<Integer> joined = new ArrayList<>(isr());
                    joined.add(broker);
                    apply(without(-1).setTargetIsr(joined));
                }
            }
            case 12 -> rackOf(broker, random).forEach(id -> {
                if (running.remove(id) && random.nextBoolean())
                    fence(id);
            });
            case 13 -> rackOf(1, random).forEach(id -> {
                if (running.remove(id)) {
                    logs.get(id).subList(random.nextInt(logs.get(id).size() + 1), logs.get(id).size()).clear();
                    torn.add(id);
                }
            });
            case 14 -> {
                if (!running.contains(broker))
                    fence(broker);
            }
            default -> restart(broker);
        }
        history.add("leader " + partition.leader + ", isr " + isr() + ", eligible " + Replicas.toList(partition.elr) + ", running " + running +
            ", torn " + torn + ", logs " + logs);
    }

    /** The broker, or all of its rack. */
    private List<Integer> rackOf(int broker, Random random) {
        boolean fullRack = random.nextBoolean();
        return replicas.stream().filter(id -> id == broker || fullRack && racks.rackOf(id).equals(racks.rackOf(broker))).toList();
    }

    private void acknowledge(boolean led, List<Integer> leading) {
        if (!led || isr().size() < 2 || leaders.holdsHighWatermark(minRacksOfLeaders, isr(), replicas))
            return;
        int highWatermark = isr().stream().mapToInt(id -> id == partition.leader ? leading.size() : reported.getOrDefault(id, 0)).min().orElse(0);
        acknowledged.addAll(leading.subList(0, highWatermark));
        mustHave = Math.max(mustHave, highWatermark);
    }

    private void fence(int broker) {
        if (unfenced.remove(broker))
            apply(without(broker));
    }

    private void restart(int broker) {
        if (running.contains(broker))
            return;
        fence(broker);
        if (torn.remove(broker))
            apply(without(broker).setUncleanShutdownReplicas(List.of(broker)));
        // Its reports from before its new registration make no broker a member
        reported.remove(broker);
        running.add(broker);
        unfenced.add(broker);
        apply(without(-1));
    }

    /** Returns what is lost at last, if anything. */
    private Set<Integer> play(long seed) {
        Random random = new Random(seed);
        for (int step = 0; step < STEPS; step++) {
            step(random);
            if (running.contains(partition.leader)) {
                Set<Integer> lost = new HashSet<>(acknowledged);
                lost.removeAll(logs.get(partition.leader));
                if (!lost.isEmpty())
                    return lost;
            }
        }
        return Set.of();
    }

    @Test
    void aRackThatLosesItsPowerTakesNothingThatWasAcknowledged() {
        int records = 0;
        int elections = 0;
        for (long seed : Seeds.take(SEEDS)) {
            PowerCutModelTest model = new PowerCutModelTest().begin();
            Set<Integer> lost = model.play(seed);
            String steps = "seed " + seed + ", the last steps:\n";
            assertEquals(Set.of(), lost, () -> steps + String.join("\n", model.history.subList(Math.max(0, model.history.size() - 40), model.history.size())));
            records += model.acknowledged.size();
            elections += model.partition.leaderEpoch;
        }
        assertTrue(records > 3 * SEEDS && elections > 3 * SEEDS, records + " records, " + elections + " elections");
    }

    /**
     * Why leaders and controller must have the rule from one source, which nodes of other distributions cannot be without: leaders that
     * count replicas alone lose more with a controller that counts racks than with one that does not.
     */
    @Test
    void byLeadersThatDoNotKnowTheRuleRecordsAreLost() {
        int losses = 0;
        for (long seed = 0; seed < SEEDS; seed++) {
            PowerCutModelTest model = new PowerCutModelTest().begin();
            model.minRacksOfLeaders = 1;
            if (!model.play(seed).isEmpty())
                losses++;
        }
        assertTrue(losses > 2, losses + " losses in " + SEEDS + " runs");
    }

    /** The model detects a loss: if the controller counts replicas alone, as the base does, records are lost. */
    @Test
    void byTheNumberOfReplicasAloneRecordsAreLost() {
        int losses = 0;
        for (long seed = 0; seed < SEEDS; seed++) {
            PowerCutModelTest model = new PowerCutModelTest().begin();
            model.controller = EligibleSpan.STOCK;
            if (!model.play(seed).isEmpty())
                losses++;
        }
        assertTrue(losses > 2, losses + " losses in " + SEEDS + " runs");
    }
}
