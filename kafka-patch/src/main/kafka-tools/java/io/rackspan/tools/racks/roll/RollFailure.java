// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.inspect.StopCheck.Obstacle;

import java.util.List;
import java.util.Locale;

/** The reason why a roll does not continue. Its message is one or more sentences. */
final class RollFailure extends Exception {

    private static final long serialVersionUID = 1L;

    enum Kind {
        NOT_RUNNING, UNSAFE, COMMAND_FAILED, COMMAND_TIMEOUT, NOT_RESTARTED, NOT_BACK, HIDDEN_TOPICS, UNREADABLE;

        Verdict answer() {
            return this == HIDDEN_TOPICS || this == UNREADABLE ? Verdict.UNKNOWN : Verdict.NO;
        }

        /** The word in JSON. */
        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    final Kind kind;
    final transient List<Integer> nodes;
    final transient List<Obstacle> obstacles;

    RollFailure(Kind kind, List<Integer> nodes, String text) {
        this(kind, nodes, text, List.of());
    }

    RollFailure(Kind kind, List<Integer> nodes, String text, List<Obstacle> obstacles) {
        super(text);
        this.kind = kind;
        this.nodes = nodes;
        this.obstacles = obstacles;
    }
}
