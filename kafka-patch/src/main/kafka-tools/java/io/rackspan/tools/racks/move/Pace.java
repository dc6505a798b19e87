// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.AccessCheck;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.move.Mover.Outcome;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.acl.AclOperation;

import net.sourceforge.argparse4j.impl.Arguments;
import net.sourceforge.argparse4j.inf.ArgumentParser;
import net.sourceforge.argparse4j.inf.Namespace;

import java.util.List;
import java.util.concurrent.ExecutionException;

/**
 * The options that set the speed of moves.
 *
 * @param rate  the bytes per second that each broker copies, or null if the option is absent
 * @param batch the most replicas that a broker copies at once
 */
record Pace(Long rate, int batch) {

    private static final int DEFAULT_BATCH = 20;

    static void addOptions(ArgumentParser parser, boolean requiresRate) {
        parser.addArgument("--throttle").metavar("BYTES").type(Long.class).required(requiresRate)
            .help("The bytes per second that each broker copies. It must exceed the rate of new records.");
        parser.addArgument("--batch").metavar("N").type(Integer.class).setDefault(DEFAULT_BATCH)
            .help("The most replicas that a broker copies at once (default: " + DEFAULT_BATCH + ").");
        parser.addArgument("--dry-run").action(Arguments.storeTrue()).help("Show the plan, but change nothing.");
    }

    static Pace of(Namespace options) throws UsageException {
        Pace pace = new Pace(options.getLong("throttle"), options.getInt("batch"));
        if (pace.rate != null && pace.rate < 1) {
            throw new UsageException("--throttle must be at least 1 byte per second, but is " + pace.rate + ".");
        }
        if (pace.batch < 1) {
            throw new UsageException("--batch must be at least 1, but is " + pace.batch + ".");
        }
        return pace;
    }

    /** Carries out a plan, with progress on the standard error stream. */
    Outcome move(Invocation call, Inventory inventory, Goal goal, Plan plan)
            throws ExecutionException, InterruptedException, UsageException {
        for (AclOperation operation : List.of(AclOperation.ALTER, AclOperation.ALTER_CONFIGS)) {
            if (!AccessCheck.isAllowedOnCluster(call.admin(), operation)) {
                throw new KafkaException("Nothing was moved, because the user lacks " + operation + " on the cluster");
            }
        }
        if (!plan.all().isEmpty()) {
            System.err.println("If this command is interrupted, the running copies continue with their throttle. "
                + "Repeat it to move the rest and to remove the throttle.");
        }
        return new Mover(new AdminMoveCluster(call, rate), goal, batch, new Progress(System.err::println, rate))
            .run(inventory, plan);
    }
}
