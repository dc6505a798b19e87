// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.ClusterView.Voter;
import io.rackspan.prediction.Loss;
import io.rackspan.prediction.Predictor;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.RackNames;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.connect.Verb;
import io.rackspan.tools.racks.inspect.StopCheck.Obstacle;

import net.sourceforge.argparse4j.impl.Arguments;
import net.sourceforge.argparse4j.inf.ArgumentParser;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** ok-to-stop: checks whether nodes can be shut down now, and if not, what to wait for. */
public final class OkToStopVerb implements Verb {

    private static final String ACCEPT = "--accept-topic";
    private static final String RESTART = "--restart";
    private static final int TOPICS_IN_COMMAND = 5;

    /**
     * @param rack      the rack to stop, or null if nodes are named
     * @param isRestart true if the nodes return with their disks
     */
    public record Request(List<Integer> nodes, String rack, List<String> acceptedTopics, boolean isRestart) {

        public Request(List<Integer> nodes, String rack, List<String> acceptedTopics) {
            this(nodes, rack, acceptedTopics, false);
        }
    }

    /** @param accepted the obstacles in accepted topics, which do not count */
    record Check(ClusterView view, Loss loss, List<Obstacle> obstacles, List<Obstacle> accepted) { }

    @Override
    public String name() {
        return "ok-to-stop";
    }

    @Override
    public String help() {
        return "Check that brokers or controllers can be shut down now without stopping reads or writes.";
    }

    @Override
    public void addOptions(ArgumentParser parser) {
        parser.addArgument("brokers").metavar("ID").type(Integer.class).nargs("*").help("Broker or controller ids.");
        parser.addArgument("--rack").metavar("RACK").help("All brokers and controllers of this rack.");
        parser.addArgument("--wait").metavar("SECONDS").type(Integer.class).setDefault(0)
            .help("Wait up to this long for replicas or controllers to catch up (default: 0).");
        parser.addArgument(ACCEPT).metavar("TOPIC[,...]").action(Arguments.append())
            .help("Accept that this topic is unavailable during the stop. Can be repeated.");
        parser.addArgument(RESTART).action(Arguments.storeTrue())
            .help("The nodes return with their disks, so they may have the last copy of a partition without a leader.");
    }

    @Override
    public int run(Invocation call) throws ExecutionException, InterruptedException, UsageException {
        Request request = new Request(call.list("brokers"), call.options().getString("rack"),
            call.<String>list("accept_topic").stream().flatMap(value -> Arrays.stream(value.split(",", -1)))
                .map(String::trim).toList(), call.options().getBoolean("restart"));
        if (request.nodes.isEmpty() == (request.rack == null)) {
            throw new UsageException("Name either the ids of the nodes to stop, or a rack with --rack.");
        }
        int wait = call.options().getInt("wait");
        if (wait < 0) {
            throw new UsageException("--wait must be 0 or more seconds, but is " + wait + ".");
        }
        Check check = Invocation.await(TimeUnit.SECONDS.toMillis(wait),
            () -> check(NodeWarnings.readWithDisks(call), request),
            now -> now.obstacles.isEmpty() ? now.loss.brokers().containsAll(call.output().reach().silent())
                : !mayWait(now.obstacles));
        return print(request, check, call.output());
    }

    public static Check check(ClusterView view, Request request) throws UsageException {
        List<Integer> voters = view.voters().stream().map(Voter::id).toList();
        for (int node : request.nodes) {
            if (!view.brokers().containsKey(node) && !voters.contains(node)) {
                throw new UsageException("Node " + node + " is neither a registered broker nor a controller. Brokers: "
                    + view.brokers().keySet() + "; controllers: " + voters + ".");
            }
        }
        Loss loss = request.rack == null ? Loss.ofBrokers(request.nodes)
            : Loss.ofRacks(view, List.of(RackNames.rack(view, request.rack)), false);
        Set<String> accepted = Invocation.topics(view, request.acceptedTopics).stream().map(Topic::name)
            .collect(Collectors.toSet());
        Map<Boolean, List<Obstacle>> split = StopCheck.obstacles(view, loss).stream()
            .collect(Collectors.partitioningBy(obstacle -> accepted.contains(obstacle.topic())));
        List<Obstacle> lastCopies = request.isRestart ? List.of() : StopCheck.lastCopies(view, loss);
        return new Check(view, loss, Stream.concat(lastCopies.stream(), split.get(false).stream()).toList(),
            split.get(true));
    }

    /** True if all obstacles can go away by themselves. */
    static boolean mayWait(List<Obstacle> obstacles) {
        return obstacles.stream().allMatch(OkToStopVerb::isTemporary);
    }

    /** True if the obstacle can go away by itself. */
    public static boolean isTemporary(Obstacle obstacle) {
        return !obstacle.waitFor().isEmpty() || obstacle.answer() == Verdict.UNKNOWN && obstacle.topic() != null;
    }

    public static int print(Request request, Check check, Output output) {
        Verdict answer = output.confirm(StopCheck.verdict(check.obstacles), check.loss.brokers());
        if (output.isJson()) {
            Map<String, Object> document = Output.document("ok-to-stop", answer);
            document.put("racks", check.loss.racks());
            document.put("brokers", check.loss.brokers());
            document.put("mayWait", !check.obstacles.isEmpty() && mayWait(check.obstacles));
            document.put("obstacles", check.obstacles.stream().map(OkToStopVerb::document).toList());
            document.put("accepted", check.accepted.stream().map(OkToStopVerb::document).toList());
            output.json(document);
            return answer.exitCode();
        }
        Report report = new Report(output, verdict(answer, check));
        addObstacles(report, check.obstacles);
        if (!check.accepted.isEmpty()) {
            report.note("Accepted as unavailable during the stop: " + Report.some(topics(check.accepted)) + ".");
            report.note("Keep the disks, which may have the last copy of those topics.");
        }
        List<String> unsafe = topics(check.accepted.stream().filter(each -> losesRecords(check, each)).toList());
        if (!unsafe.isEmpty()) {
            report.note("Warning: An unclean election could lose acknowledged records of " + Report.some(unsafe) + ".");
        }
        addNextSteps(report, request, check, output);
        report.details(List.of("PARTITION", "AFTER THE STOP", "WAIT FOR"),
            Stream.concat(check.obstacles.stream(), check.accepted.stream()).<List<Object>>map(obstacle -> List.of(
                obstacle.topic() == null ? "(controllers)" : obstacle.topic() + "-" + obstacle.partition(),
                obstacle.reason(), obstacle.waitFor().isEmpty() ? "-" : awaited(obstacle))).toList());
        report.print();
        return answer.exitCode();
    }

    /** Groups topics with the same obstacle. Obstacles that waiting does not remove come first. */
    public static void addObstacles(Report report, List<Obstacle> obstacles) {
        Map<String, Map<String, List<Integer>>> groups = new LinkedHashMap<>();
        for (Obstacle obstacle : obstacles.stream().sorted(Comparator.comparing(OkToStopVerb::isTemporary)).toList()) {
            String text = obstacle.reason() + (obstacle.waitFor().isEmpty() ? "" : "; wait for " + awaited(obstacle));
            if (obstacle.topic() == null) {
                report.cause(text + ".");
            } else {
                groups.computeIfAbsent(text, __ -> new LinkedHashMap<>())
                    .computeIfAbsent(obstacle.topic(), __ -> new ArrayList<>()).add(obstacle.partition());
            }
        }
        groups.forEach((text, topics) -> topics.forEach((topic, partitions) -> report.finding(text,
            topic + (partitions.size() == 1 ? "-" + partitions.get(0) : " (" + partitions.size() + " partitions)"))));
    }

    private static String verdict(Verdict answer, Check check) {
        Set<Integer> ids = check.loss.brokers();
        long brokers = ids.stream().filter(check.view.brokers()::containsKey).count();
        String kind = brokers == ids.size() ? "broker" : brokers == 0 ? "controller" : "node";
        String nodes = !check.loss.racks().isEmpty() ? "rack " + RackNames.list(check.loss.racks())
            : kind + (ids.size() == 1 ? " " : "s ") + Report.some(ids);
        int topics = topics(check.obstacles).size();
        String affected = topics == 0 ? "." : ": " + Report.count(topics, "topic") + " would be affected.";
        return switch (answer) {
            case YES -> "OK to stop " + nodes + ".";
            case NO -> "Not OK to stop " + nodes + affected;
            case UNKNOWN -> "Unknown whether it is OK to stop " + nodes + ".";
        };
    }

    private static void addNextSteps(Report report, Request request, Check check, Output output) {
        List<Obstacle> obstacles =
            check.obstacles.stream().filter(obstacle -> !obstacle.reason().equals(StopCheck.LAST_COPY)).toList();
        if (obstacles.size() < check.obstacles.size()) {
            report.next("Start the brokers with their data. See what the partitions are waiting for:",
                output.command("recover"));
            report.next("To check only a restart that keeps the disks:", command(request, List.of(), output, RESTART));
        }
        List<Obstacle> lasting = obstacles.stream().filter(obstacle -> !isTemporary(obstacle)).toList();
        if (lasting.isEmpty() && !obstacles.isEmpty()) {
            report.next("Wait until they have caught up:", command(request, List.of(), output, "--wait", "300"));
        }
        lasting.stream().filter(obstacle -> obstacle.topic() == null).forEach(quorum ->
            report.next(quorum.answer() == Verdict.NO ? "Stop fewer controllers at once, or add controllers."
                : "Give the racks of the controllers with --controller-racks ID=RACK."));
        List<String> topics = topics(lasting);
        if (!topics.isEmpty()) {
            report.next("Waiting does not help. Stop fewer brokers at once, or check the placement:",
                output.command("audit"));
            List<String> unsafe = topics(lasting.stream().filter(obstacle -> losesRecords(check, obstacle)).toList());
            if (unsafe.isEmpty()) {
                report.next("To accept that topics are unavailable during the stop:",
                    command(request, topics.size() <= TOPICS_IN_COMMAND ? topics : List.of("TOPIC"), output));
            } else {
                report.next("An unclean election could lose acknowledged records of " + Report.some(unsafe)
                    + ". Set unclean.leader.election.enable=false there, and ask again.");
            }
        }
    }

    private static boolean losesRecords(Check check, Obstacle obstacle) {
        return losesRecords(check.view, check.loss, obstacle);
    }

    /** True if the stop would do more than make the partition unavailable. */
    public static boolean losesRecords(ClusterView view, Loss loss, Obstacle obstacle) {
        Topic topic = obstacle.topic() == null ? null : view.topics().get(obstacle.topic());
        return topic != null && view.settings(topic).uncleanElection() && topic.partitions().stream()
            .filter(partition -> partition.index() == obstacle.partition())
            .filter(partition -> !loss.brokers().containsAll(partition.replicas()))
            .anyMatch(partition -> Predictor.predict(view, topic, partition, loss, Verdict.YES).safe() == Verdict.NO);
    }

    private static String command(Request request, List<String> accept, Output output, String... more) {
        List<String> words = new ArrayList<>(List.of("ok-to-stop"));
        request.nodes.forEach(node -> words.add(node.toString()));
        if (request.rack != null) {
            words.addAll(List.of("--rack", request.rack));
        }
        List<String> topics = Stream.concat(request.acceptedTopics.stream(), accept.stream()).toList();
        if (!topics.isEmpty()) {
            words.add(ACCEPT + "=" + String.join(",", topics)); // A topic name can start with a dash.
        }
        if (request.isRestart) {
            words.add(RESTART);
        }
        words.addAll(List.of(more));
        return output.command(words);
    }

    private static String awaited(Obstacle obstacle) {
        return (obstacle.topic() == null ? "controllers " : "brokers ") + obstacle.waitFor().stream().sorted().toList();
    }

    private static List<String> topics(List<Obstacle> obstacles) {
        return obstacles.stream().map(Obstacle::topic).filter(Objects::nonNull).distinct().toList();
    }

    public static Map<String, Object> document(Obstacle obstacle) {
        Map<String, Object> found = new LinkedHashMap<>();
        found.put("topic", obstacle.topic());
        found.put("partition", obstacle.partition());
        found.put("answer", obstacle.answer());
        found.put("reason", obstacle.reason());
        found.put("waitFor", obstacle.waitFor());
        return found;
    }
}
