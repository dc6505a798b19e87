// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.image.MetadataImage;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;

/** What each kind of step does. */
final class Actions {

    private final World world;
    private final Faults faults;
    private final Rollbacks rollbacks;
    private final SettingChanges settings;
    private final Blackouts blackouts;

    Actions(World world) {
        this.world = world;
        this.faults = new Faults(world);
        this.rollbacks = new Rollbacks(world);
        this.settings = new SettingChanges(world);
        this.blackouts = new Blackouts(world);
    }

    /** Acts. Returns what has happened, in words, or null if nothing has. */
    String act(Step step) {
        Broker broker = world.broker(step.broker());
        ReplicaSet set = world.sets.get(step.partition());
        HostedReplica replica = set.on(broker.id);
        int choice = step.choice();
        return switch (step.kind()) {
            case PRODUCE -> produce(replica, Writes.ALL);
            case PRODUCE_QUORUM -> produce(replica, Writes.QUORUM);
            case PRODUCE_ONE -> produce(replica, 1);
            case PRODUCE_PREEMPTED -> producePreempted(replica);
            case RESUME -> replica.writes.resume() ? "preempted threads of " + broker.id + " continue" : null;
            case FETCH -> replica.fetcher.fetch(choice) ? broker.id + " fetches" : null;
            case SEND_FETCH -> replica.fetcher.send(choice) ? broker.id + " sends a fetch" : null;
            case DELIVER -> named("arrives: ", world.network.deliver(choice));
            case DELIVER_PROMPT -> prompt(world.network.deliverPrompt());
            case LOSE -> named("is lost: ", world.network.lose(choice));
            case CONSUME -> consume(replica);
            case METADATA -> metadata(broker, choice);
            case HALF_METADATA -> half(broker, choice);
            case HEARTBEAT -> heartbeat(broker);
            case TIME -> time(choice);
            case STALL -> target(replica) == null ? null : new Stalling(world, target(replica)).stall(broker.id, choice);
            case WATCH -> watch(choice);
            case CHECK_ISR -> checkIsr(replica);
            case RETENTION -> Cleanup.deleteStart(replica, choice);
            case DELETE_RECORDS -> Cleanup.deleteStart(target(replica), choice);
            case COMPACT -> Cleanup.compact(replica, choice);
            case SWITCH_RELAY -> world.relays.switchSetting(broker, choice);
            case RELAY_FAULT -> world.relays.fail(broker, choice);
            case FLUSH -> flush(replica);
            case SLOW_FLUSHES -> blackouts.slowFlushes(broker, choice);
            case FLUSH_ROUND -> blackouts.flushRound(broker);
            case SWITCH_FLUSHES -> blackouts.switchFlushes(choice);
            case BLACKOUT -> faults.cutAllPower(choice);
            case PREFERRED -> ifChanged(() -> world.controller.electPreferredLeader(set.index), "preferred leader election");
            case BALANCE -> ifChanged(world.controller::balanceLeaders, "leaders are balanced");
            case UNCLEAN_ELECTION -> set.electUncleanly() ? "an operator requests an unclean election" : null;
            case LIST_OFFSETS -> listOffsets(replica, choice);
            case SEND_HEARTBEAT -> sendHeartbeat(broker);
            case ASSIGN_DIRECTORIES -> ifChanged(broker::assignDirectories, broker.id + " assigns its logs to its new directory");
            case FAILOVER -> failOver();
            case SETTLE -> settle();
            case CALM -> calm();
            case START -> start(broker);
            case STOP -> stop(broker);
            case SHUTDOWN -> shutdown(broker);
            case KILL -> faults.kill(broker);
            case RACK_KILL -> faults.killRack(broker);
            case POWER_CUT -> faults.cutPower(broker, choice);
            case RACK_POWER_CUT -> faults.cutRackPower(broker, choice);
            case DISK_FAILURE -> faults.failDisk(broker, choice);
            case NEW_DISK -> faults.replaceDisk(broker, choice);
            case SNAPSHOT -> rollbacks.snapshot(broker);
            case ROLL_BACK -> rollbacks.rollBack(broker, choice);
            case FENCE -> fence(broker, choice);
            case MIN_REPLICAS -> settings.set(1 + choice % 3, world.settings.minRacks(), false);
            case MIN_RACKS -> settings.set(world.settings.minReplicas(), 1 + choice % 3, false);
            case LATE_MINIMUMS -> settings.set(1 + choice % 3, 1 + (choice >> 4) % 3, true);
            case OUTAGE_MINIMUMS -> settings.set(1 + choice % 3, 1 + (choice >> 4) % 3, false);
            case DEFAULT_RACKS -> settings.setDefault(choice);
            case DEGRADE -> settings.degrade(choice);
            case RESTORE -> settings.restore(choice);
            case EXPIRE -> settings.expire(choice);
            case RAISE -> settings.raise(choice);
            case LOWER -> settings.lower(choice);
            case REPLACE -> replace(broker);
            case REASSIGN -> set.isReassigning() ? null : reassign(set, choice, false);
            case REASSIGN_AGAIN -> reassign(set, choice, false);
            case REASSIGN_BACK -> set.isReassigning() ? null : reassign(set, choice, true);
            case CANCEL -> cancel(set);
            case RELABEL -> relabel(broker, List.of("a", "b", "c").get(choice % 3), false);
            case UNLABEL -> relabel(broker, broker.place, true);
        };
    }

    private static String prompt(int messages) {
        return messages == 0 ? null : "messages that arrive: " + messages;
    }

    private static String named(String what, String message) {
        return message == null ? null : what + message;
    }

    /** Clients mostly know who leads. */
    private static HostedReplica target(HostedReplica replica) {
        if (replica.leads())
            return replica;
        return replica.set.registration().leader >= 0 && replica.set.leader().leads() ? replica.set.leader() : null;
    }

    /** Returns the text if the action changes the metadata. */
    private String ifChanged(Runnable action, String text) {
        int before = world.metadata.end();
        action.run();
        return before == world.metadata.end() ? null : text;
    }

    private String produce(HostedReplica replica, int acks) {
        HostedReplica leader = target(replica);
        if (leader == null)
            return null;
        int record = world.nextRecord();
        String answer = leader.writes.produce(record, acks);
        return "record " + record + " to " + leader.id + " with acks=" + (acks == Writes.ALL ? "all" : acks) + ": " + answer;
    }

    private String producePreempted(HostedReplica replica) {
        HostedReplica leader = target(replica);
        if (leader == null)
            return null;
        int record = world.nextRecord();
        return "record " + record + " to " + leader.id + " with acks=" + Writes.QUORUM + ": " + leader.writes.producePreempted(record, Writes.QUORUM);
    }

    private String consume(HostedReplica replica) {
        HostedReplica leader = target(replica);
        if (leader == null)
            return null;
        leader.set.guarantee.consume(leader);
        return "a consumer reads from " + leader.id + " up to " + leader.partition().memory().highWatermark();
    }

    private int to(Broker broker, int choice) {
        int behind = world.metadata.end() - broker.position();
        return broker.position() + (choice % 2 == 0 ? behind : Math.min(behind, 1 + (choice >> 1) % 2));
    }

    private String metadata(Broker broker, int choice) {
        if (!broker.isRunning() || broker.hasAllMetadata())
            return null;
        broker.catchUp(to(broker, choice));
        return broker.id + " applies metadata up to " + broker.position() + " of " + world.metadata.end();
    }

    private String half(Broker broker, int choice) {
        if (!broker.isRunning() || broker.hasAllMetadata() || broker.isHalf())
            return null;
        broker.publishCache(to(broker, choice));
        return broker.id + " publishes metadata up to " + broker.position() + " to its cache only";
    }

    private String heartbeat(Broker broker) {
        if (!broker.isRunning())
            return null;
        int before = world.metadata.end();
        broker.heartbeat();
        return before == world.metadata.end() ? null : "heartbeat of " + broker.id;
    }

    private String time(int choice) {
        world.time.sleep(1_000 + choice % 8_000);
        return 1_000 + choice % 8_000 + " ms pass";
    }

    private String watch(int choice) {
        int rounds = 0;
        while (rounds < List.of(1, 3, 8, 24, 90).get(choice % 5) && WatchRounds.run(world))
            rounds++;
        return rounds == 0 ? null : "leaders watch their followers for " + rounds + " rounds";
    }

    private String checkIsr(HostedReplica replica) {
        HostedReplica leader = target(replica);
        if (leader == null)
            return null;
        boolean before = leader.partition().partitionState().isInflight();
        leader.checkIsr();
        return before || !leader.partition().partitionState().isInflight() ? null : leader.id + " proposes to remove who lags";
    }

    private static String flush(HostedReplica replica) {
        if (replica.partition() == null)
            return null;
        replica.flush();
        return replica.id + " flushes its log";
    }

    private static String listOffsets(HostedReplica replica, int choice) {
        HostedReplica leader = target(replica);
        IsolationLevel isolation = choice % 2 == 0 ? IsolationLevel.READ_UNCOMMITTED : IsolationLevel.READ_COMMITTED;
        return leader == null ? null : "ListOffsets (" + isolation + ") to " + leader.id + ": " + leader.endOffsets.list(isolation);
    }

    private static String sendHeartbeat(Broker broker) {
        if (!broker.isRunning())
            return null;
        broker.sendHeartbeat();
        return broker.id + " sends a heartbeat";
    }

    private String failOver() {
        world.controller.failOver(world.metadata.update(MetadataImage.EMPTY, 0, world.metadata.end()).image());
        return "another controller takes over";
    }

    private String settle() {
        Healing.settle(world);
        return "the brokers that run reach the controller, the sessions of the others expire";
    }

    private String calm() {
        return Healing.heal(world) ? "all is repaired" : "what is down is started, the cluster is not complete";
    }

    private static String start(Broker broker) {
        if (broker.isRunning())
            return null;
        return broker.id + (broker.start() ? " starts in rack " + broker.rack : " cannot register");
    }

    private static String stop(Broker broker) {
        if (!broker.isRunning() || broker.directory.hasFailed())
            return null;
        broker.stop();
        return broker.id + " is shut down cleanly, without notice to the controller";
    }

    private static String shutdown(Broker broker) {
        if (!broker.isRunning() || broker.directory.hasFailed())
            return null;
        broker.wantShutdown();
        return broker.id + " begins a controlled shutdown";
    }

    /** At level 3, the witnesses often come before the session's end. */
    private String fence(Broker broker, int choice) {
        String early = world.controller.level() >= 3 && choice % 2 == 1 ? Verdicts.accuse(world, broker, choice) : null;
        if (early != null)
            return early;
        int before = world.metadata.end();
        world.controller.expireSession(broker.id);
        return before == world.metadata.end() ? null : "the session of " + broker.id + " expires";
    }

    /** The broker restarts from the other distribution. */
    private String replace(Broker broker) {
        if (broker.directory.hasFailed() || !broker.stock && world.controller.level() > 0 && broker.id % 2 == 0)
            return null;
        if (broker.isRunning())
            broker.stop();
        broker.stock = !broker.stock;
        boolean started = broker.start();
        return broker.id + " restarts from the " + (broker.stock ? "stock" : "rackspan") + " distribution" + (started ? "" : " and is refused");
    }

    /** @param back true if replicas of the first assignment that were removed come first */
    private String reassign(ReplicaSet set, int choice, boolean back) {
        List<Integer> ids = new ArrayList<>();
        for (Broker broker : world.brokers)
            ids.add(broker.id);
        Collections.shuffle(ids, new Random(choice));
        if (back)
            ids.sort(Comparator.comparing(id -> set.replicas().contains(id) || !world.setup.assignments().get(set.index).contains(id)));
        List<Integer> target = ids.subList(0, 2 + choice % Math.min(4, ids.size() - 1));
        return ifChanged(() -> set.reassign(target), "reassignment to " + target);
    }

    private String cancel(ReplicaSet set) {
        return ifChanged(() -> set.reassign(List.of()), "the reassignment is cancelled");
    }

    /** The broker is carried to another rack, or loses its label, and restarts. */
    private String relabel(Broker broker, String place, boolean unlabelled) {
        if (broker.directory.hasFailed() || !unlabelled && place.equals(broker.rack))
            return null;
        if (broker.isRunning())
            broker.stop();
        broker.place = place;
        broker.rack = unlabelled ? null : place;
        world.sets.forEach(set -> set.budget.noteRacks());
        boolean started = broker.start();
        return broker.id + (started ? " restarts " : " is refused ") + (unlabelled ? "without a rack" : "in rack " + place);
    }
}
