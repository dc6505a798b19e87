// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import io.rackspan.metadata.BrokerRacks;

import java.lang.reflect.Field;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Rules of early ISR removal, knocked out by changing what the leader believes. */
final class EarlyRemovalKnockout {

    private static final long BARRED_MS = 5_000;

    private EarlyRemovalKnockout() { }

    /** Runs a round of a broker's watch. */
    static void during(World world, Broker broker, Runnable round) {
        List<HostedReplica> led = broker.replicas.stream().filter(HostedReplica::leads).toList();
        for (HostedReplica leader : led) {
            if (world.isBroken(Rule.EARLY_NUMBER)) {
                leader.partition().memory().updateConfig(new Settings(1, broker.settings().minRacks()).logConfig());
            }
            if (world.isBroken(Rule.EARLY_SLOW_LEADER)) {
                for (Object follower : followers(leader)) {
                    Object lag = get(follower, "lag");
                    set(lag, "replicatedSinceMs", get(lag, "awaitedSinceMs"));
                }
            }
        }
        broker.isInRound = true;
        round.run();
        broker.isInRound = false;
        if (world.isBroken(Rule.EARLY_NUMBER)) {
            led.forEach(leader -> leader.partition().memory().updateConfig(broker.settings().logConfig()));
        }
    }

    /** The racks that a broker goes by. Without the rule, every broker has a rack of its own during a round. */
    static BrokerRacks racks(World world, Broker broker, BrokerRacks real) {
        if (!broker.isInRound || !world.isBroken(Rule.EARLY_SPAN)) {
            return real;
        }
        Map<Integer, String> own = new HashMap<>();
        world.brokers.forEach(each -> own.put(each.id, "rack" + each.id));
        return BrokerRacks.of(own);
    }

    /** True if the broker keeps a follower out of an ISR for a while, although it has caught up. */
    static boolean bars(World world, Broker broker, int follower) {
        return world.isBroken(Rule.EARLY_RETURN) && broker.replicas.stream()
            .anyMatch(leader -> leader.removals.hasRemovedWithin(follower, BARRED_MS));
    }

    /** Time passes without rounds, as in a pause of every broker. */
    static void pause(World world, long ms) {
        world.time.sleep(ms);
        for (Broker broker : world.brokers) {
            if (broker.isRunning() && world.isBroken(Rule.EARLY_PAUSED_LEADER)) {
                set(broker.rounds().watch, "clockMs", (Long) get(broker.rounds().watch, "clockMs") + ms);
            }
        }
    }

    /** Erases what a leader remembers about its removed followers. */
    static void forget(World world, HostedReplica leader) {
        boolean forgetsRemoval = world.isBroken(Rule.EARLY_NOT_AWAITED);
        boolean forgetsPredecessor = world.isBroken(Rule.EARLY_INHERITED);
        if (!forgetsRemoval && !forgetsPredecessor) {
            return;
        }
        for (Object follower : followers(leader)) {
            if (forgetsRemoval) {
                set(follower, "phase", ((Enum<?>) get(follower, "phase")).getDeclaringClass().getEnumConstants()[0]);
            }
            if (forgetsPredecessor) {
                set(follower, "expectedUntilMs", Long.MIN_VALUE);
            }
        }
    }

    /** The stall threshold of a follower, which its earlier stalls may have raised. */
    static long thresholdMs(HostedReplica leader, int follower) {
        int stalls = (Integer) get(leader.broker.rounds().watch.contacts().peer(follower).pace, "stalls");
        return WatchRounds.THRESHOLD_MS << Math.max(0, stalls - 1);
    }

    private static Object[] followers(HostedReplica leader) {
        return (Object[]) get(leader.partition().earlyRemoval(), "followers");
    }

    private static Object get(Object of, String name) {
        try {
            return Knockout.field(of.getClass(), name).get(of);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void set(Object of, String name, Object value) {
        Field field = Knockout.field(of.getClass(), name);
        try {
            field.set(of, value);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }
}
