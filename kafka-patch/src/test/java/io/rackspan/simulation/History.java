// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** A cluster and all that happens to it, made from a seed alone: see {@link Swarm}. */
record History(Setup setup, List<Step> steps) {

    /** The steps of a text that {@link #text} made. */
    static List<Step> steps(String text) {
        List<Step> steps = new ArrayList<>();
        for (String step : text.strip().split(",\\s+")) {
            String[] parts = step.split(" ");
            steps.add(new Step(Step.Kind.valueOf(parts[0]), Integer.parseInt(parts[1]), Integer.parseInt(parts[2]),
                parts.length > 3 ? Integer.parseInt(parts[3]) : 0));
        }
        return steps;
    }

    /** The steps as a text: of each its kind, broker and choice, and its partition unless that is the first. */
    String text() {
        return String.join(", ", steps.stream().map(step -> step.kind() + " " + step.broker() + " " + step.choice() +
            (step.partition() == 0 ? "" : " " + step.partition())).toList());
    }

    static History random(long seed, int length, Set<Peril> perils) {
        if (perils.contains(Peril.RELAY))
            return Relays.history(seed, length);
        if (perils.contains(Peril.BLACKOUT))
            return Blackouts.history(seed, length);
        Random random = new Random(seed);
        Set<Peril> chosen = Swarm.some(random, perils);
        Setup setup = Setup.random(random, chosen);
        List<Step> known = null;
        if (random.nextInt(8) == 0) {
            KnownHistory one = KnownHistory.ALL.get(random.nextInt(KnownHistory.ALL.size()));
            setup = one.setup();
            known = one.varied(random);
        }
        Swarm swarm = new Swarm(random, setup, chosen);
        List<Step> steps = new ArrayList<>(known == null ? swarm.first() : swarm.possible(known));
        while (steps.size() < length)
            steps.addAll(swarm.next());
        if (perils.contains(Peril.CLEANUP) && random.nextInt(3) == 0)
            steps = Cleanup.mixedInto(steps, random, setup);
        if (perils.contains(Peril.NEW_DISK) && random.nextInt(5) == 0)
            steps = Rollbacks.mixedInto(steps, random);
        return new History(setup, List.copyOf(steps.subList(0, length)));
    }
}
