// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import io.rackspan.metadata.Flushing;
import io.rackspan.simulation.Step.Kind;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** The histories of level 4, and their steps: slow flushes, changes of what is flushed, and power cuts of all racks. */
final class Blackouts {

    static final int LEVEL = 4;

    /** Choices of {@link #switchFlushes}. */
    static final int RAISE = 0;
    static final int OPT_IN = 1;
    private static final int LOWER = 2;
    private static final int OPT_OUT = 3;
    private static final int SWITCHES = 5;

    private final World world;

    Blackouts(World world) {
        this.world = world;
    }

    /** A history of that many ordinary steps, and those of flushes. A quarter of them start at level 3. */
    static History history(long seed, int length) {
        Random random = new Random(seed);
        Set<Peril> perils = Swarm.some(random, Peril.SURVIVED);
        if (random.nextInt(4) > 0) {
            perils.remove(Peril.LEVEL); // A lowered level rarely returns to 4.
        }
        Setup drawn = Setup.random(random, Set.of());
        Setup setup = new Setup(drawn.racks(), drawn.replicas(), drawn.minReplicas(), drawn.minRacks(),
            random.nextInt(4) == 0 ? LEVEL - 1 : LEVEL, 1, Set.of(), drawn.second());
        Swarm swarm = new Swarm(random, setup, perils);
        List<Step> steps = new ArrayList<>(swarm.first());
        while (steps.size() < length) {
            steps.addAll(swarm.next());
        }
        if (random.nextInt(3) == 0) {
            steps = Cleanup.mixedInto(steps, random, setup);
        }
        steps = mixedInto(steps, random, setup);
        return new History(setup, random.nextInt(5) == 0 ? Rollbacks.mixedInto(steps, random) : steps);
    }

    private static List<Step> mixedInto(List<Step> steps, Random random, Setup setup) {
        int distance = random.nextBoolean() ? 25 : 75;
        List<Step> mixed = new ArrayList<>();
        if (random.nextBoolean()) {
            mixed.add(new Step(Kind.SWITCH_FLUSHES, 1, OPT_IN));
        }
        for (Step step : steps) {
            mixed.add(step);
            if (random.nextInt(8) == 0) {
                mixed.add(step(random.nextInt(3) == 0 ? Kind.SLOW_FLUSHES : Kind.FLUSH_ROUND, random, setup));
            }
            if (random.nextInt(distance) == 0) {
                mixed.add(new Step(Kind.SWITCH_FLUSHES, 1, random.nextInt(4) > 0 ? RAISE : random.nextInt(SWITCHES)));
            }
            if (random.nextInt(distance) == 0) {
                mixed.addAll(writeAndCut(random, setup));
            }
        }
        return mixed;
    }

    /** Records are replicated beside slow flushes. Often the power then fails, and a disk is lost with it. */
    private static List<Step> writeAndCut(Random random, Setup setup) {
        List<Step> steps = new ArrayList<>();
        if (random.nextBoolean()) {
            steps.add(new Step(Kind.CALM, 1, 0));
        }
        for (int records = 1 + random.nextInt(2); records > 0; records--) {
            steps.add(step(Kind.SLOW_FLUSHES, random, setup));
            steps.add(new Step(random.nextBoolean() ? Kind.PRODUCE : Kind.PRODUCE_QUORUM, 1, 0));
            steps.add(new Step(Kind.DELIVER_PROMPT, 1, 0));
            for (int round = 0; round < 2; round++) {
                setup.replicas().forEach(id -> steps.add(new Step(Kind.FETCH, id, random.nextInt(1 << 20))));
                steps.add(step(Kind.FLUSH_ROUND, random, setup));
            }
        }
        steps.add(new Step(Kind.CONSUME, 1, 0));
        if (random.nextInt(3) > 0) {
            steps.add(step(Kind.BLACKOUT, random, setup));
            if (random.nextBoolean()) {
                steps.add(step(Kind.NEW_DISK, random, setup));
            }
            setup.replicas().forEach(id -> steps.add(new Step(Kind.START, id, 0)));
            steps.add(new Step(Kind.SETTLE, 1, 0));
        }
        return steps;
    }

    private static Step step(Kind kind, Random random, Setup setup) {
        return new Step(kind, 1 + random.nextInt(setup.brokers()), random.nextInt(1 << 20));
    }

    /** With an even choice, the broker's rounds wait for steps until the cluster heals. An odd one ends that. */
    String slowFlushes(Broker broker, int choice) {
        setSlow(broker, choice % 2 == 0);
        return "the flushes of " + broker.id + (broker.hasSlowFlushes ? " are slow" : " are prompt");
    }

    static void setSlow(Broker broker, boolean isSlow) {
        broker.hasSlowFlushes = isSlow;
        broker.replicas.forEach(replica -> replica.flusher.changed());
    }

    String flushRound(Broker broker) {
        boolean hasFlushed = false;
        for (HostedReplica replica : broker.replicas) {
            hasFlushed |= replica.flusher.flush();
        }
        return hasFlushed ? broker.id + " ends a flush round" : null;
    }

    /** Changes the level between 3 and 4, or the topic's flush.before.ack. Brokers learn of it late. */
    String switchFlushes(int choice) {
        int level = world.controller.level();
        if (choice == RAISE || choice == LOWER) {
            int to = choice == RAISE ? LEVEL : LEVEL - 1;
            boolean isSet = level >= LEVEL - 1 && level != to && world.controller.setLevel(to).isEmpty();
            return isSet ? "rackspan.version becomes " + to : null;
        }
        String value = choice == OPT_IN ? "true" : choice == OPT_OUT ? "false" : null;
        return world.controller.setting(Flushing.NAME, value) ? "the topic gets " + Flushing.NAME + "=" + value : null;
    }
}
