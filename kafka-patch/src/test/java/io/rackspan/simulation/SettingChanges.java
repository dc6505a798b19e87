// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import java.util.function.BooleanSupplier;

/** The steps that change a minimum or the level. Brokers can learn of a minimum late, at every level. */
final class SettingChanges {

    private static final int SHORT_DEGRADE_S = 15;
    private static final int LONG_DEGRADE_S = 86_400;

    private final World world;

    SettingChanges(World world) {
        this.world = world;
    }

    /** @param isLate true if brokers learn of it when it suits the network */
    String set(int minReplicas, int minRacks, boolean isLate) {
        if (new Settings(minReplicas, minRacks).equals(world.settings)) {
            return null;
        }
        return change(() -> world.set(minReplicas, minRacks), isLate, "the topic gets ");
    }

    /** Sets the cluster default of min.insync.racks, and may remove the topic's own value. */
    String setDefault(int choice) {
        return change(() -> world.setDefault(1 + choice % 3, (choice >> 4) % 2 == 0), isLate(choice),
            "with the cluster default " + (1 + choice % 3) + " the topic gets ");
    }

    String degrade(int choice) {
        int racks = world.settings.minRacks();
        int seconds = (choice >> 12) % 2 == 0 ? LONG_DEGRADE_S : SHORT_DEGRADE_S;
        return racks < 2 ? null : change(() -> world.degrade(1 + choice % (racks - 1), seconds), isLate(choice),
            "by a degrade of " + seconds + " s the topic gets ");
    }

    String restore(int choice) {
        return world.degradedFrom() == null ? null
            : change(world::restore, isLate(choice), "restored, the topic has ");
    }

    /** The controller's periodic task, which ends degrades whose time is over. */
    String expire(int choice) {
        return change(world::expire, isLate(choice), "the degrade expires, and the topic gets ");
    }

    private static boolean isLate(int choice) {
        return (choice >> 8) % 2 == 1;
    }

    private String change(BooleanSupplier how, boolean isLate, String text) {
        int before = world.settings.minReplicas();
        if (!how.getAsBoolean()) {
            return null;
        }
        if (world.controller.level() == 0 && world.settings.minReplicas() < before) {
            noteEligibleCleared();
        }
        if (!isLate) {
            world.publishAll();
        }
        return text + world.settings;
    }

    private void noteEligibleCleared() {
        world.sets.stream().filter(set -> !set.isInSync()).forEach(set -> set.budget.eligibleCleared());
    }

    /** True for a raise directly to level 3, and for a downgrade that gives up only that level. */
    private static boolean involvesLevel3(int choice) {
        return (choice >> 16) % 4 == 3;
    }

    String raise(int choice) {
        int from = world.controller.level();
        if (from >= 3) {
            return null;
        }
        int to = from == 2 || involvesLevel3(choice) ? 3 : from == 1 ? 2 : 1 + choice % 2;
        String refusal = world.raise(to);
        if (from == 0 && !isLate(choice)) {
            world.publishAll();
        }
        return refusal.isEmpty() ? "rackspan.version is raised to " + to + ": " + world.settings
            : "rackspan.version is not raised. " + refusal;
    }

    String lower(int choice) {
        int from = world.controller.level();
        if (from == 0) {
            return null;
        }
        int to = from >= 3 && involvesLevel3(choice) ? 2 : from >= 2 && choice % 2 == 0 ? 1 : 0;
        String refusal = to > 0 ? world.controller.setLevel(to) : world.lower();
        if (to == 0) {
            world.publishAll();
        }
        if (to == 0 && refusal.isEmpty()) {
            world.sets.forEach(set -> set.guarantee.levelLowered());
            noteEligibleCleared();
        }
        return refusal.isEmpty() ? "rackspan.version is lowered to " + to
            : "rackspan.version is not lowered. " + refusal;
    }
}
