// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.coordinator.transaction.TransactionLog;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.coordinator.transaction.TxnTransitMetadata;
import org.apache.kafka.server.common.TransactionVersion;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;

/**
 * A seeded history of two real coordinators, with clients of both protocols, lost and reordered messages, failovers,
 * timeouts, fencing, epoch overflow, and changes of the switch and the level. Afterwards the faults end, and every
 * transaction must have one correct outcome in all of its partitions.
 */
final class History {

    private static final int STEPS = 400;
    private static final int MARKER_PAUSE_MS = 100;
    private static final int CALM_ROUNDS = 30;
    private static final List<TransactionState> PREPARED =
        List.of(TransactionState.PREPARE_COMMIT, TransactionState.PREPARE_ABORT);
    private static final List<SwitchedConfig> CONFIGS =
        List.of(new SwitchedConfig(Map.of()), new SwitchedConfig(Map.of()));

    private record Message(String text, Runnable delivery) { }

    private record Action(int weight, Runnable run) { }

    final Random random;
    final ClusterMetadata metadata = new ClusterMetadata();
    final ReplicatedLog log = new ReplicatedLog();
    final List<Client> clients = new ArrayList<>();

    private final int seed;
    private final MockTime time = new MockTime(0, 1_000_000, 0);
    private final List<Coordinator> coordinators = new ArrayList<>();
    private final List<MarkerNetwork> markers = new ArrayList<>();
    private final List<DataPartition> data = new ArrayList<>();
    private final List<Message> messages = new ArrayList<>();
    private final List<String> trace = new ArrayList<>();

    /** A former coordinator that has not noticed the failover yet. */
    private Coordinator deposed;
    private int failoverAppend = -1;
    private boolean hasForcedFailover;

    /** @param removed null for the product as it is */
    History(int seed, Rule removed) {
        this.seed = seed;
        // Random's first values hardly differ for neighbouring seeds.
        this.random = new Random(new Random(seed).nextLong());
        for (SwitchedConfig config : CONFIGS) {
            config.isOn = true;
            Coordinator coordinator = new Coordinator(coordinators.size(), config, log, metadata.cache, time, removed);
            coordinators.add(coordinator);
            markers.add(new MarkerNetwork(this, coordinator));
        }
        ClusterMetadata.PARTITIONS.forEach(partition -> data.add(new DataPartition()));
        for (int i = 0, count = 1 + random.nextInt(3); i < count; i++) {
            TransactionVersion version = random.nextInt(3) == 0 ? TransactionVersion.TV_0 : TransactionVersion.TV_2;
            clients.add(new Client(this, "job" + i, version));
            if (random.nextBoolean()) {
                startNearOverflow("job" + i, i);
            }
        }
        log.duringAppend = this::appended;
        active().elect();
    }

    /** Adds a failover that directly follows the append with this number and loses all that it can. */
    History withFailoverAfter(int append) {
        failoverAppend = append;
        return this;
    }

    /** Throws an AssertionError with the seed and the trace if anything goes wrong. */
    History run() {
        try {
            List<Action> actions = actions();
            int total = actions.stream().mapToInt(Action::weight).sum();
            for (int step = 0; step < STEPS; step++) {
                draw(actions, total).run();
                afterStep();
            }
            heal();
            return this;
        } catch (RuntimeException e) {
            throw new AssertionError(e.getMessage() + ", with seed " + seed + " and a failover after append "
                + failoverAppend + "\n" + String.join("\n", trace), e);
        }
    }

    void require(boolean condition, String failure) {
        if (!condition) {
            throw new IllegalStateException(failure);
        }
    }

    void note(String event) {
        trace.add(event);
    }

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    DataPartition data(TopicPartition partition) {
        return data.get(partition.partition());
    }

    void send(String text, Runnable delivery) {
        messages.add(new Message(text, delivery));
    }

    void toCoordinator(String text, Consumer<Coordinator> request) {
        send(text, () -> request.accept(deposed != null && random.nextBoolean() ? deposed : active()));
    }

    /** Each history has its own mix of faults, because one kind of fault can hide the effects of another. */
    private List<Action> actions() {
        return List.of(
            new Action(60 + random.nextInt(80), this::deliver),
            new Action(24, () -> pick(clients).act()),
            new Action(30, () -> markers.get(random.nextInt(4) > 0 ? log.leader : 1 - log.leader).advance()),
            new Action(20, this::load),
            new Action(4 + random.nextInt(16), this::replicate),
            new Action(20, this::checkWaiting),
            fault(6, () -> failover(random.nextBoolean())),
            fault(4, () -> messages.removeIf(message -> random.nextInt(4) == 0)),
            fault(3, this::expireAppend),
            fault(2, () -> log.isShort = !log.isShort && random.nextBoolean()),
            fault(1, this::expireTransactions),
            fault(1, () -> pick(clients).restart()),
            fault(2, () -> pick(clients).abort()),
            fault(6, () -> markers.get(log.leader).disconnect()),
            fault(8, () -> metadata.elect(pick(ClusterMetadata.PARTITIONS), pick(ClusterMetadata.BROKERS))),
            fault(3, this::flipSwitch),
            fault(2, this::changeLevel));
    }

    private Action fault(int weight, Runnable run) {
        return new Action(random.nextInt(3) == 0 ? 0 : weight, run);
    }

    private Runnable draw(List<Action> actions, int total) {
        int drawn = random.nextInt(total);
        for (Action action : actions) {
            drawn -= action.weight;
            if (drawn < 0) {
                return action.run;
            }
        }
        throw new IllegalArgumentException("The weights do not add up to " + total);
    }

    private void afterStep() {
        time.sleep(MARKER_PAUSE_MS / 4);
        if (failoverAppend >= 0 && log.appends >= failoverAppend && log.unsafe() > 0 && !hasForcedFailover) {
            hasForcedFailover = true;
            failover(true);
        }
        markers.get(log.leader).generate();
        for (Client client : clients) {
            active().cached(client.id).filter(cached -> cached.state() == TransactionState.ONGOING).ifPresent(
                cached -> require(log.hasOngoing(cached), "the state of " + client.id + " is not in the log"));
        }
    }

    private Coordinator active() {
        return coordinators.get(log.leader);
    }

    private void startNearOverflow(String id, long producerId) {
        short epoch = (short) (Short.MAX_VALUE - 2 - random.nextInt(4));
        TxnTransitMetadata empty = new TxnTransitMetadata(producerId, -1, -1, epoch, (short) -1,
            Coordinator.TRANSACTION_TIMEOUT_MS, TransactionState.EMPTY, new HashSet<>(), -1, 0,
            TransactionVersion.TV_2);
        log.add(new SimpleRecord(TransactionLog.keyToBytes(id),
            TransactionLog.valueToBytes(empty, TransactionVersion.TV_2)));
        log.replicate(log.end());
    }

    /** With near followers, the callback can run before the replica manager has returned. */
    private void appended(TransactionMetadata change) {
        note("  append " + log.end() + ": " + change.transactionalId() + " " + change.producerId() + "/"
            + change.producerEpoch() + " " + change.state() + " " + change.topicPartitions());
        if (!log.isShort && random.nextInt(12) == 0) {
            log.replicate(log.end());
            note("  replicated at once");
            log.waiting.stream().filter(append -> append.broker() == log.leader && append.end() == log.end())
                .reduce((earlier, later) -> later).ifPresent(log::check);
        }
    }

    private void deliver() {
        if (!messages.isEmpty()) {
            Message message = messages.remove(random.nextInt(messages.size()));
            note(message.text);
            message.delivery.run();
        }
    }

    private void replicate() {
        if (!log.isShort) {
            int behind = log.end() - log.highWatermark;
            log.replicate(log.highWatermark + (random.nextBoolean() ? behind : random.nextInt(behind + 1)));
            note("high watermark " + log.highWatermark);
        }
    }

    /** The appends of a former leader can stay until it leads again. */
    private void checkWaiting() {
        for (ReplicatedLog.Waiting append : List.copyOf(log.waiting)) {
            if (log.waiting.contains(append) && random.nextInt(append.broker() == log.leader ? 2 : 10) == 0) {
                log.check(append);
            }
        }
    }

    private void expireAppend() {
        if (!log.waiting.isEmpty()) {
            ReplicatedLog.Waiting append = pick(log.waiting);
            note("append " + append.end() + " times out");
            log.complete(append, Errors.REQUEST_TIMED_OUT);
        }
    }

    private void expireTransactions() {
        note("transactions time out");
        time.sleep(Coordinator.TRANSACTION_TIMEOUT_MS + 1);
        active().abortTimedOut();
    }

    private void flipSwitch() {
        pick(CONFIGS).isOn = random.nextInt(3) > 0;
        note("switches " + CONFIGS.stream().map(config -> config.isOn).toList());
    }

    private void changeLevel() {
        int level = pick(List.of(0, 2, 3, 3, 3, 3));
        note("level " + level);
        metadata.setLevel(level);
    }

    private void failover(boolean losesAll) {
        load();
        int lost = losesAll ? log.unsafe() : random.nextInt(log.unsafe() + 1);
        Coordinator former = active();
        log.elect(random.nextInt(coordinators.size()), lost, random.nextInt(3));
        note("broker " + log.leader + " leads epoch " + log.epoch + " with log end " + log.end());
        if (former != active()) {
            deposed = former;
        } else if (lost > 0) {
            former.resign();
        }
        active().elect();
    }

    private void load() {
        if (deposed != null) {
            deposed.resign();
            deposed = null;
        }
        if (active().loads.hasTasks()) {
            note("loads up to " + log.end());
            active().loads.runAll();
        }
    }

    private void heal() {
        note("the faults end");
        log.isShort = false;
        // No further transaction may hide a hanging one with its own marker.
        messages.clear();
        settle();
        expireTransactions();
        settle();
        for (Client client : clients) {
            require(active().cached(client.id).filter(cached -> PREPARED.contains(cached.state())).isEmpty(),
                client.id + " cannot commit again, because its markers are stuck");
        }
        for (DataPartition partition : data) {
            require(partition.open().isEmpty(), partition.open() + " hangs in partition " + data.indexOf(partition));
        }
        for (Client client : clients) {
            int before = client.commits;
            for (int round = 0; client.commits == before; round++) {
                require(round < CALM_ROUNDS, client.id + " cannot commit");
                client.act();
                settle();
            }
            client.transactions.forEach(transaction ->
                require(transaction.isCorrect(), transaction + " has the outcomes " + transaction.outcomes));
        }
    }

    /** Runs until nothing is in flight. */
    private void settle() {
        load();
        for (boolean isBusy = true; isBusy;) {
            isBusy = !messages.isEmpty() || !log.waiting.isEmpty() || log.highWatermark < log.end();
            time.sleep(MARKER_PAUSE_MS);
            markers.forEach(MarkerNetwork::generate);
            deliver();
            log.replicate(log.end());
            for (ReplicatedLog.Waiting append : List.copyOf(log.waiting)) {
                if (log.waiting.contains(append)) {
                    log.complete(append, append.broker() == log.leader && append.end() <= log.highWatermark
                        ? Errors.NONE : Errors.REQUEST_TIMED_OUT);
                }
            }
            for (MarkerNetwork network : markers) {
                isBusy |= network.advance();
            }
        }
    }
}
