// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.common.utils.Time;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;

/** The relay's setting and faults on all brokers of a cluster, and the steps that change them. */
final class Relays {

    /** How a broker fails as a relay only. Its replica is unharmed, so its leader goes on referring to it. */
    enum Fault {
        NONE,
        /** It has other records of the same size. */
        DIVERGED,
        /** It has the records in an earlier leader epoch. */
        STALE,
        /** It lacks its last record. */
        SHORT,
        /** It lacks every second record. */
        COMPACTED,
        /** Its log starts at its end. */
        EXPIRED,
        HUNG,
        UNREACHABLE
    }

    /** How often a mate got a reference, and how often it could append its records. */
    record Use(int references, int delivered) {
    }

    private static final List<String> LAYOUTS = List.of("aabb", "aabbcc", "abbb");

    /** True while a relay fetches for a mate that waits. */
    boolean isRelayFetching;

    private final World world;
    private final BitSet enabled = new BitSet();
    private final Map<Integer, Fault> faults = new HashMap<>();
    /** Runs ahead of the cluster's clock by the waits of mates, which take no step. */
    private final MockTime clock = new MockTime(0, 0, 0);
    private long clusterMs;
    private boolean wasEnabled;
    private Use use = new Use(0, 0);

    Relays(World world) {
        this.world = world;
        this.clusterMs = world.time.milliseconds();
    }

    /** A cluster with a replica on each broker. The letters are the racks of brokers 1, 2 and so on. */
    static Setup setup(String racks) {
        List<Integer> replicas = IntStream.rangeClosed(1, racks.length()).boxed().toList();
        return new Setup(List.of(racks.split("")), replicas, 2, 2, 3, 1, Set.of());
    }

    /** A history of that many ordinary steps, and those of the relay. Consecutive seeds take the layouts in turn. */
    static History history(long seed, int length) {
        Setup setup = setup(LAYOUTS.get(Math.floorMod(seed, LAYOUTS.size())));
        Random random = new Random(seed);
        Swarm swarm = new Swarm(random, setup, Swarm.some(random, Peril.SURVIVED));
        List<Step> steps = new ArrayList<>();
        while (steps.size() < length) {
            steps.addAll(swarm.next());
        }
        return new History(setup, mixedInto(Cleanup.mixedInto(steps, random, setup), random, setup));
    }

    /** The same steps after one that turns the relay on everywhere, and with some of these in between. */
    private static List<Step> mixedInto(List<Step> steps, Random random, Setup setup) {
        int distance = random.nextBoolean() ? 20 : 60;
        List<Step> mixed = new ArrayList<>(List.of(new Step(Step.Kind.SWITCH_RELAY, 1, 0)));
        for (Step step : steps) {
            mixed.add(step);
            if (random.nextInt(distance) == 0) {
                mixed.addAll(replication(random, setup.brokers()));
            }
        }
        return mixed;
    }

    /** A record is replicated while the setting or a relay's fault changes. Often the cluster is healthy before. */
    private static List<Step> replication(Random random, int brokers) {
        List<Step> steps = new ArrayList<>();
        for (int broker = 1; broker <= brokers; broker++) {
            Step.Kind kind = random.nextBoolean() ? Step.Kind.FETCH : Step.Kind.SEND_FETCH;
            steps.add(new Step(kind, broker, random.nextInt(1 << 20)));
            steps.add(new Step(Step.Kind.DELIVER, broker, random.nextInt(1 << 20)));
        }
        Step.Kind change = random.nextInt(3) == 0 ? Step.Kind.SWITCH_RELAY : Step.Kind.RELAY_FAULT;
        steps.add(new Step(change, 1 + random.nextInt(brokers), random.nextInt(1 << 20)));
        Collections.shuffle(steps, random);
        steps.add(0, new Step(Step.Kind.PRODUCE, 1, 0));
        if (random.nextBoolean()) {
            steps.add(0, new Step(Step.Kind.CALM, 1, 0));
        }
        return steps;
    }

    /** Turns the setting on everywhere, off everywhere, or over on one broker. */
    String switchSetting(Broker broker, int choice) {
        wasEnabled = true;
        if (choice % 8 > 5) {
            enabled.flip(broker.id);
            return "the relay is " + (enabled.get(broker.id) ? "on" : "off") + " on " + broker.id;
        }
        enabled.set(1, world.brokers.size() + 1, choice % 8 < 5);
        return "the relay is " + (choice % 8 < 5 ? "on" : "off") + " on all brokers";
    }

    /** Starts a fault, which lasts until the broker's next one or until the cluster heals. */
    String fail(Broker broker, int choice) {
        Fault[] all = Fault.values();
        faults.put(broker.id, all[choice % all.length]);
        return broker.id + " has the fault " + fault(broker.id) + " as a relay";
    }

    void repair() {
        faults.clear();
    }

    void switchOff() {
        enabled.clear();
    }

    /** False in the histories without the relay. */
    boolean wasEnabled() {
        return wasEnabled;
    }

    boolean isEnabled(int broker) {
        return enabled.get(broker);
    }

    Fault fault(int broker) {
        return faults.getOrDefault(broker, Fault.NONE);
    }

    /** The clock of the real classes, brought up to date. */
    Time clock() {
        clock.sleep(world.time.milliseconds() - clusterMs);
        clusterMs = world.time.milliseconds();
        return clock;
    }

    void count(boolean isDelivered) {
        use = new Use(use.references + 1, use.delivered + (isDelivered ? 1 : 0));
    }

    Use use() {
        return use;
    }
}
