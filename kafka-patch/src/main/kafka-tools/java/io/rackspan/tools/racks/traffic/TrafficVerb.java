// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.traffic;

import io.rackspan.prediction.ClusterView;
import io.rackspan.tools.racks.common.Periods;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.connect.Verb;
import io.rackspan.tools.racks.move.Inventory;
import io.rackspan.tools.racks.move.InventoryReader;

import org.apache.kafka.clients.admin.DescribeLogDirsOptions;
import org.apache.kafka.common.utils.Time;

import net.sourceforge.argparse4j.inf.ArgumentParser;

import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/** traffic: the replication bytes on each link between racks, with and without the relay. */
public final class TrafficVerb implements Verb {

    private static final long MAX_SECONDS = TimeUnit.DAYS.toSeconds(1);
    private static final int READING_TIMEOUT_MS = 5_000;

    @Override
    public String name() {
        return "traffic";
    }

    @Override
    public String help() {
        return "Estimate the replication traffic between racks, with and without the relay.";
    }

    @Override
    public void addOptions(ArgumentParser parser) {
        parser.addArgument("--for").metavar("PERIOD").setDefault("10s")
            .help("How long to watch the logs grow, such as 30s or 5m (default: 10s).");
        Invocation.addTopicOption(parser);
    }

    @Override
    public int run(Invocation call) throws ExecutionException, InterruptedException, UsageException {
        long seconds = seconds(call.options().getString("for"));
        ClusterView before = call.read();
        call.selectedTopics(before); // Rejects unknown topics before the wait.
        List<Integer> asked = before.brokers().keySet().stream()
            .filter(id -> before.isAlive(id) && !call.output().reach().silent().contains(id)).toList();
        var options = new DescribeLogDirsOptions().timeoutMs(READING_TIMEOUT_MS);
        LogGrowth growth = new Sampler(() -> call.admin().describeLogDirs(asked, options).descriptions(), Time.SYSTEM,
            System.err::println).sample(TimeUnit.SECONDS.toMillis(seconds));
        Inventory after = InventoryReader.read(call);
        Traffic traffic = new Traffic(after, call.selectedTopics(after.view()), growth);
        return new TrafficReport(before, after, traffic, seconds, call.output()).print();
    }

    static long seconds(String period) throws UsageException {
        long seconds = Periods.seconds(period);
        if (seconds < 1 || seconds > MAX_SECONDS) {
            throw new UsageException("--for '" + period + "' is not a period between one second and one day. "
                + "Examples: 30s, 5m, 1h.");
        }
        return seconds;
    }
}
