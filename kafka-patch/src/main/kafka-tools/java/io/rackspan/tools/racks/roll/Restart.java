// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.roll.RollFailure.Kind;

import org.apache.kafka.common.utils.Time;

import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/** One run of the command, from its start until it has succeeded and the nodes of its target have stopped. */
final class Restart {

    private final Target target;
    private final RestartCommand.Run run;
    private final Map<Integer, StopEvidence> evidence;
    private final RollOptions options;
    private final Time time;
    private long deadlineMs;
    private boolean hasSucceeded;

    Restart(Target target, RestartCommand.Run run, Map<Integer, StopEvidence> evidence, RollOptions options,
            Time time) {
        this.target = target;
        this.run = run;
        this.evidence = evidence;
        this.options = options;
        this.time = time;
        deadlineMs = time.hiResClockMs() + options.commandTimeout().toMillis();
    }

    Target target() {
        return target;
    }

    /** Returns null once the restart is confirmed, and until then the reason to wait. */
    String poll() throws RollFailure, InterruptedException {
        if (!hasSucceeded) {
            OptionalInt exitCode = run.exitCode();
            if (exitCode.isEmpty()) {
                return awaitCommand();
            }
            if (exitCode.getAsInt() != 0) {
                throw new RollFailure(Kind.COMMAND_FAILED, target.ids(),
                    "The command for " + target + " exited with " + exitCode.getAsInt() + ".");
            }
            hasSucceeded = true;
            deadlineMs = time.hiResClockMs() + options.stopTimeout().toMillis();
        }
        List<Member> running = target.members().stream().filter(each -> !evidence.get(each.id()).hasStopped()).toList();
        if (running.isEmpty()) {
            return null;
        }
        String reason = "The command for " + target + " exited with 0, but " + Report.some(running)
            + (running.size() == 1 ? " has" : " have") + " not stopped";
        if (time.hiResClockMs() >= deadlineMs) {
            throw new RollFailure(Kind.NOT_RESTARTED, running.stream().map(Member::id).toList(),
                reason + " within " + options.stopTimeout().toSeconds() + " s.");
        }
        return reason + " yet.";
    }

    private String awaitCommand() throws RollFailure, InterruptedException {
        if (time.hiResClockMs() < deadlineMs) {
            return "The command for " + target + " is running.";
        }
        run.terminate();
        throw new RollFailure(Kind.COMMAND_TIMEOUT, target.ids(), "The command for " + target + " did not end within "
            + options.commandTimeout().toSeconds() + " s, and was terminated.");
    }
}
