// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import io.rackspan.tools.racks.common.UsageException;

import net.sourceforge.argparse4j.inf.ArgumentParser;

import java.io.IOException;
import java.util.concurrent.ExecutionException;

/** One subcommand of kafka-racks.sh. {@code RacksCommand} lists them and adds the options that all of them share. */
public interface Verb {

    String name();

    /** One sentence for --help. */
    String help();

    void addOptions(ArgumentParser parser);

    /** Runs the verb and returns its exit code. */
    int run(Invocation call) throws ExecutionException, InterruptedException, IOException, UsageException;
}
