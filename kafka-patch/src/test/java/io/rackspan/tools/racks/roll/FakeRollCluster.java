// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Broker;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.ClusterView.Voter;
import io.rackspan.tools.racks.RacksCommand;
import io.rackspan.tools.racks.common.Access;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.connect.NoQuorumException;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.MockTime;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * A cluster in simulated time, and the command that restarts its nodes. A letter of a string is the rack of the broker
 * with that number. Broker N and controller 100 + N share a host. Every reading fails the test if the roll has left a
 * partition with too few replicas in sync, or the controllers without a majority.
 */
final class FakeRollCluster implements RollCluster, RestartCommand {

    static final long NEVER = 1L << 50;

    /** The times at which the command ends and its nodes stop, start and catch up, counted from its start. */
    record Script(int exitCode, long endMs, long stopMs, long startMs, long syncMs) {

        static final Script NORMAL = new Script(0, 2_000, 1_000, 6_000, 15_000);
        static final Script NOTHING = new Script(0, 0, NEVER, NEVER, NEVER);
    }

    private record Downtime(long stopMs, long startMs, long syncMs) { }

    final MockTime time = new MockTime(0, 0, 0);
    final SortedMap<Integer, Member> members = new TreeMap<>();
    final List<Integer> commands = new ArrayList<>();
    final List<Integer> terminated = new ArrayList<>();
    final Set<Integer> firewalled = new HashSet<>();
    final Set<String> neverInSync = new HashSet<>();
    final Set<Integer> drained = new HashSet<>();
    final Set<Integer> fullDisks = new HashSet<>();
    final List<TopicPartition> elections = new ArrayList<>();
    final Map<TopicPartition, Integer> leaders = new HashMap<>();
    final ByteArrayOutputStream progress = new ByteArrayOutputStream();
    Function<Target, Script> script = __ -> Script.NORMAL;
    Supplier<KafkaException> electionFailure = () -> null;
    List<Integer> silent = List.of();
    Access access = Access.FULL;
    int level = 3;
    int active;
    long interruptAtMs = NEVER;
    long unreadableUntilMs;

    private final SortedMap<String, Topic> topics = new TreeMap<>();
    private final Map<Integer, Downtime> downtimes = new HashMap<>();
    private final Set<Integer> paused = new HashSet<>();
    private final Path file;

    /** @param voters the first is the active controller */
    FakeRollCluster(Path file, String racks, Integer... voters) {
        this.file = file;
        for (int id = 1; id <= racks.length(); id++) {
            members.put(id, new Member(id, "host" + id, 9092, racks.substring(id - 1, id).trim(), true,
                List.of(voters).contains(id)));
        }
        for (int id : voters) {
            members.putIfAbsent(id, new Member(id, "host" + id % 100, 9093, "", false, true));
        }
        active = voters[0];
    }

    /** Adds a topic with a partition for each string of broker ids. */
    FakeRollCluster topic(String name, Map<String, String> settings, String... replicas) {
        List<Partition> partitions = new ArrayList<>();
        for (String digits : replicas) {
            List<Integer> ids = digits.chars().mapToObj(digit -> digit - '0').toList();
            partitions.add(new Partition(partitions.size(), ids.get(0), ids, ids, List.of(), List.of()));
        }
        topics.put(name, new Topic(name, settings, partitions));
        return this;
    }

    void schedule(int id, long stopMs, long startMs, long syncMs) {
        downtimes.put(id, new Downtime(now() + stopMs, now() + startMs, now() + syncMs));
    }

    /** The node is fenced and fetches nothing for a while, but keeps its port and connections. */
    void pause(int id, long fromMs, long untilMs) {
        schedule(id, fromMs, untilMs, untilMs);
        paused.add(id);
    }

    CapturedOutput roll(String... arguments) throws Exception {
        List<String> words = new ArrayList<>(List.of("roll"));
        words.addAll(List.of(arguments));
        var given = RacksCommand.parser().parseArgs(words.toArray(String[]::new));
        RollOptions options = RollVerb.options(given);
        try (RollState state = RollState.read(file, "cluster", given.getBoolean("resume"))) {
            Roll roll = new Roll(this, this, state, options,
                new Progress(new PrintStream(progress, true, StandardCharsets.UTF_8), time), time);
            return CapturedOutput.of(words.contains("-ojson"),
                output -> RollVerb.run(roll, read(), state, options, output));
        }
    }

    long now() {
        return time.hiResClockMs();
    }

    private Downtime downtime(int id) {
        return downtimes.getOrDefault(id, new Downtime(NEVER, NEVER, NEVER));
    }

    private boolean runs(int id) {
        return now() < downtime(id).stopMs || now() >= downtime(id).startMs;
    }

    private boolean isInSync(int id) {
        return now() < downtime(id).stopMs || now() >= downtime(id).syncMs;
    }

    @Override
    public Observation read() throws InterruptedException {
        advance();
        if (now() < unreadableUntilMs) {
            throw new NoQuorumException(List.of());
        }
        return observe();
    }

    private Observation observe() {
        SortedMap<Integer, Broker> brokers = new TreeMap<>();
        members.values().stream().filter(Member::isBroker)
            .forEach(each -> brokers.put(each.id(), new Broker(each.id(), each.rack(), !runs(each.id()))));
        List<Voter> voters = members.values().stream().filter(Member::isController)
            .map(each -> new Voter(each.id(), null, isInSync(each.id()))).toList();
        assertTrue(2 * voters.stream().filter(Voter::alive).count() > voters.size(), "The quorum is lost");
        SortedMap<String, Topic> current = new TreeMap<>();
        topics.forEach((name, topic) -> current.put(name,
            new Topic(name, topic.own(), topic.partitions().stream().map(each -> current(topic, each)).toList())));
        return new Observation(new ClusterView((short) level, true, brokers, Map.of(), current, voters)
            .withBlockedDisks(fullDisks), new TreeMap<>(members), active, silent, access);
    }

    private Partition current(Topic topic, Partition partition) {
        List<Integer> isr = partition.replicas().stream()
            .filter(id -> isInSync(id) && !neverInSync.contains(topic.name() + "@" + id)).toList();
        assertTrue(isr.size() >= Integer.parseInt(topic.own().getOrDefault(Views.MIN_REPLICAS, "0")),
            () -> topic.name() + " rejects writes after the commands " + commands);
        int leader = leaders.compute(new TopicPartition(topic.name(), partition.index()),
            (__, last) -> last != null && isr.contains(last) ? last : isr.isEmpty() ? -1 : isr.get(0));
        return new Partition(partition.index(), leader, partition.replicas(), isr, List.of(), List.of());
    }

    @Override
    public Set<Integer> drained() {
        return drained;
    }

    @Override
    public void elect(Set<TopicPartition> partitions) {
        elections.addAll(partitions);
        KafkaException failure = electionFailure.get();
        if (failure != null) {
            throw failure;
        }
        partitions.forEach(id ->
            leaders.put(id, topics.get(id.topic()).partitions().get(id.partition()).replicas().get(0)));
    }

    private void advance() throws InterruptedException {
        if (now() >= interruptAtMs) {
            interruptAtMs = NEVER;
            throw new InterruptedException();
        }
        if (!runs(active)) {
            active = members.values().stream().filter(each -> each.isController() && isInSync(each.id())).findFirst()
                .orElseThrow().id();
        }
    }

    @Override
    public Optional<Fetches> fetches() throws InterruptedException {
        advance();
        observe();
        return Optional.of(new Fetches(active, active, now(), members.keySet().stream()
            .collect(Collectors.toMap(id -> id, id -> runs(id) ? now() : downtime(id).stopMs))));
    }

    @Override
    public Map<Integer, Port> watch(List<Member> watched) {
        return watched.stream().collect(Collectors.toMap(Member::id, member -> new FakePort(member.id())));
    }

    private final class FakePort implements Port {

        private final int id;
        private final long sinceMs = now();
        private final boolean wasOpen;

        FakePort(int id) {
            this.id = id;
            wasOpen = isOpen();
        }

        @Override
        public boolean wasOpen() {
            return wasOpen;
        }

        @Override
        public boolean hasDisconnected() {
            return hasClosed();
        }

        @Override
        public boolean hasClosed() {
            return wasOpen && !paused.contains(id) && sinceMs <= downtime(id).stopMs && downtime(id).stopMs <= now();
        }

        @Override
        public boolean isOpen() {
            return !firewalled.contains(id) && (runs(id) || paused.contains(id));
        }

        @Override
        public void close() {
            // It holds nothing.
        }
    }

    @Override
    public Run start(Target target) {
        commands.addAll(target.ids());
        Script chosen = script.apply(target);
        long endMs = now() + chosen.endMs;
        if (chosen.stopMs != NEVER) {
            target.affected().forEach(id -> schedule(id, runs(id) ? chosen.stopMs : 0, chosen.startMs, chosen.syncMs));
        }
        return new Run() {
            @Override
            public OptionalInt exitCode() {
                return now() < endMs ? OptionalInt.empty() : OptionalInt.of(chosen.exitCode);
            }

            @Override
            public void terminate() {
                terminated.addAll(target.ids());
            }
        };
    }
}
