// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.TimeoutException;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.tools.racks.common.Access;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.PlannedSettings;
import io.rackspan.tools.racks.common.RackNames;
import io.rackspan.tools.racks.common.UsageException;

import net.sourceforge.argparse4j.impl.Arguments;
import net.sourceforge.argparse4j.inf.ArgumentParser;
import net.sourceforge.argparse4j.inf.Namespace;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** One run of a verb: its connection to the cluster, its parsed options and its output. */
public record Invocation(Connection connection, Namespace options, Output output) {

    /** The time that brokers get to apply a change of metadata. */
    public static final long APPLIED_MS = 10_000;

    private static final long POLL_MS = 1_000;

    /** Reads something from the cluster. */
    public interface Reading<T> {
        T read() throws ExecutionException, InterruptedException, UsageException;
    }

    public Admin admin() {
        return connection.admin();
    }

    /** Adds the option that {@link #selectedTopics} reads. */
    public static void addTopicOption(ArgumentParser parser) {
        parser.addArgument("--topic").metavar("TOPIC").action(Arguments.append())
            .help("Consider only this topic. Can be repeated.");
    }

    /** Adds the option that {@link #withPlannedSettings} reads. */
    public static void addSetOption(ArgumentParser parser) {
        parser.addArgument("--set").metavar("K=V").action(Arguments.append())
            .help("Assume this setting for the topics given with --topic, or else as the cluster default. "
                + "Can be repeated.");
    }

    /** The values of an option that can be repeated; empty if it is absent. */
    public <T> List<T> list(String option) {
        return list(options, option);
    }

    public static <T> List<T> list(Namespace options, String option) {
        List<T> values = options.getList(option);
        return values == null ? List.of() : List.copyOf(values);
    }

    /** Reads the current state of the cluster, with the racks given by --controller-racks. */
    public ClusterView read() throws ExecutionException, InterruptedException, UsageException {
        return located(snapshot().view());
    }

    /**
     * Reads the cluster, and tells the output which brokers did not respond and which topics may not be read. The view
     * lacks those topics, so check {@link Output#access} before an irreversible step.
     */
    public ClusterReader.Snapshot snapshot() throws ExecutionException, InterruptedException {
        record Checked(ClusterReader.Snapshot snapshot, Access access) { }
        List<String> named = Stream.concat(this.<String>list("topic").stream(), this.<String>list("topics").stream())
            .toList();
        Checked checked = QuorumWatch.run(connection::route, gateway -> {
            ClusterReader.Snapshot read = new ClusterReader(connection, true).read(gateway);
            return new Checked(read, new AccessCheck(admin(), read.view().topics().keySet(), read.denied()).of(named));
        });
        output.reached(checked.snapshot.reach());
        output.restrict(checked.access);
        return checked.snapshot;
    }

    /** The values of an option that names topics, without those that the last reading was not allowed to read. */
    public List<String> readable(String option) {
        return this.<String>list(option).stream().filter(name -> !output.access().unreadable().contains(name)).toList();
    }

    /** Adds the racks given by --controller-racks. */
    public ClusterView located(ClusterView view) throws UsageException {
        return RackNames.withControllerRacks(view, list("controller_racks"));
    }

    /** Repeats a reading until its result is as expected or the time is over, and returns the last result. */
    public static <T> T await(long waitMs, Reading<T> reading, Predicate<T> expected)
            throws ExecutionException, InterruptedException, UsageException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMs);
        while (true) {
            try {
                T now = reading.read();
                if (expected.test(now) || System.nanoTime() - deadline >= 0) {
                    return now;
                }
            } catch (NoQuorumException | TimeoutException e) { // A node may be restarting.
                if (System.nanoTime() - deadline >= 0) {
                    throw e;
                }
            }
            Thread.sleep(POLL_MS);
        }
    }

    /** The topics given with --topic, or all topics without that option. */
    public Collection<Topic> selectedTopics(ClusterView view) throws UsageException {
        List<String> names = readable("topic");
        return names.isEmpty() ? view.topics().values() : topics(view, names);
    }

    /** The topics with these names, sorted and without duplicates. */
    public static List<Topic> topics(ClusterView view, Collection<String> names) throws UsageException {
        List<Topic> found = new ArrayList<>();
        for (String name : new TreeSet<>(names)) {
            Topic topic = view.topics().get(name);
            if (topic == null) {
                throw new UsageException("Topic '" + name + "' does not exist.");
            }
            found.add(topic);
        }
        return found;
    }

    /** The cluster as it would be with the settings given with --set. */
    public ClusterView withPlannedSettings(ClusterView view) throws UsageException {
        List<String> settings = list("set");
        if (settings.isEmpty()) {
            return view;
        }
        selectedTopics(view); // Rejects unknown topics.
        List<String> topics = readable("topic");
        return PlannedSettings.apply(view, PlannedSettings.parse(settings), topics.isEmpty() ? null : topics);
    }
}
