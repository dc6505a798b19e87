// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.kubernetes;

import io.rackspan.tools.racks.RacksCommand;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.ClientSettings;
import io.rackspan.tools.racks.connect.Connection;
import io.rackspan.tools.racks.connect.Failures;

import org.apache.kafka.common.KafkaException;

import net.sourceforge.argparse4j.inf.ArgumentParserException;
import net.sourceforge.argparse4j.inf.Namespace;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;

/** Asks the brokers for the {@link Roller}. Each question uses a new connection, because addresses change. */
final class KafkaQueries implements Roller.Kafka {

    private final List<String> options;
    private final Namespace parsed;

    /** Takes the options of kafka-racks.sh ok-to-stop. */
    KafkaQueries(List<String> options) throws ArgumentParserException {
        this.options = options;
        parsed = RacksCommand.parser().parseArgs(command(0));
    }

    @Override
    public int activeController() throws IOException, InterruptedException {
        try (Connection connection = ClientSettings.connect(parsed)) {
            connection.route();
            return connection.admin().describeMetadataQuorum().quorumInfo().get().leaderId();
        } catch (ExecutionException | KafkaException | UsageException e) {
            throw new IOException("Cannot find the active controller. " + Failures.describe(e), e);
        }
    }

    @Override
    public boolean isOkToStop(int nodeId) {
        return RacksCommand.run(command(nodeId)) == 0;
    }

    private String[] command(int nodeId) {
        return Stream.concat(Stream.of("ok-to-stop", Integer.toString(nodeId)), options.stream())
            .toArray(String[]::new);
    }
}
