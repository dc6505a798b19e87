// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.acks;

import kafka.cluster.Partition;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.loader.LoaderManifest;
import org.apache.kafka.image.publisher.MetadataPublisher;
import org.apache.kafka.server.LogAppendResult;
import org.apache.kafka.server.util.Scheduler;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.common.Rule;
import io.rackspan.contact.ControllerContact;
import io.rackspan.failover.AckAnswer;
import io.rackspan.failover.AckReport;
import io.rackspan.failover.ContactReport;
import io.rackspan.metadata.RackRules;

import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

import scala.Option;
import scala.Tuple2;
import scala.jdk.javaapi.OptionConverters;

/**
 * The writes that this broker lets succeed before they are replicated: those with acks=0 or 1, and those with
 * acks=min.insync.replicas that no electable set protects. A move of their leader could lose them.
 *
 * <p>Without such writes, or when the controller asks, heartbeats <em>promise</em> to acknowledge none, and the
 * controller may move leaders. The next such write ends the promise. It is acknowledged when it is replicated, or when
 * the controller has answered a heartbeat without the promise and this broker has applied the moves up to that answer.
 * Without a promise, planned moves still rely on the absence of acknowledged writes. The first one then waits in the
 * same way, for at most a session. A broker without an answer for that long has failed, or no controller is active.
 *
 * <p>A write counts until the high watermark covers it or another broker leads. Without a leader, this broker may be
 * elected again. An {@link EarlyAckMark} extends that to the next process.
 *
 * <p>Thread-safe. Nothing that is called under the monitor takes a partition's lock, which a hung disk can block.
 */
public final class EarlyAcks implements MetadataPublisher {

    /** Kafka ignores the timeout of a request with acks=1, so clients may send any. */
    public static final long MIN_TIMEOUT_MS = 30_000;

    /** How long a write keeps the broker from promising. A producer that writes less often waits for each write. */
    static final long MEMORY_MS = 30_000;

    /** A write with acks=0 cannot be made to wait, so it counts for as long as Kafka keeps an idle connection. */
    static final long UNACKNOWLEDGED_MEMORY_MS = 600_000;

    /** The time between heartbeats while the controller waits for a promise. */
    static final long ASKED_PERIOD_MS = 100;

    private static final long NEVER = Long.MAX_VALUE;
    private static final Tuple2<Object, Errors> DONE = new Tuple2<>(true, Errors.NONE);
    private static final Tuple2<Object, Errors> WAITING = new Tuple2<>(false, Errors.NONE);
    private static final Tuple2<Object, Errors> DEPOSED = new Tuple2<>(false, Errors.NOT_LEADER_OR_FOLLOWER);

    /**
     * The broker.
     *
     * @param online    returns a partition, or null if it is not online here
     * @param wake      checks the produce requests that wait for a partition
     * @param isUnclean its default of unclean.leader.election.enable
     */
    public record Host(Function<TopicPartition, Partition> online, Consumer<TopicPartition> wake,
                       Supplier<RackRules> rules, BooleanSupplier isUnclean, ControllerContact controller,
                       Runnable heartbeatNow) { }

    private static final class Written {
        private final EarlyAckMark mark = new EarlyAckMark();
        private long end;
        private long acknowledgedEnd;
        private boolean hasAck;
        private long untilMs = Long.MIN_VALUE;
        private long unansweredUntilMs = Long.MIN_VALUE;

        private void add(long offset, boolean isAcknowledged) {
            end = Math.max(end, offset);
            if (isAcknowledged) {
                hasAck = true;
                acknowledgedEnd = Math.max(acknowledgedEnd, offset);
            }
        }
    }

    private final Host host;
    private final Scheduler scheduler;
    private final Time time;
    /** By identity, because the partition of a topic that was created again equals its predecessor. */
    private final Map<Partition, Written> written = new IdentityHashMap<>();
    private final Set<TopicPartition> waiting = new HashSet<>();
    private long sequence;
    private long appliedOffset = -1;
    private long sessionMs = AckAnswer.NONE.sessionMs();
    /** Early acknowledgements need the metadata up to this offset. */
    private long requiredOffset = -1;
    /** The same after a heartbeat that denied any early acknowledgement, but only until the deadline. */
    private long reportedOffset = -1;
    private long reportDeadlineMs = Long.MIN_VALUE;
    /** True if the last heartbeat had the promise. */
    private boolean hasPromised;
    private boolean isAsked;
    /** What the last heartbeat has denied. The controller would move leaders at once, so it must learn of a change. */
    private boolean hasDeniedWrites;
    private boolean hasDeniedAcks;
    private boolean isScheduled;

    public EarlyAcks(Host host, Scheduler scheduler, Time time) {
        this.host = host;
        this.scheduler = scheduler;
        this.time = time;
    }

    /** Takes over the writes of the previous process. Call it before the broker is unfenced. */
    public void inherit(Iterator<Partition> partitions) {
        partitions.forEachRemaining(partition -> log(partition).filter(EarlyAckMark::inherit)
            .ifPresent(log -> inherit(partition, log.logEndOffset())));
    }

    private synchronized void inherit(Partition partition, long end) {
        written.computeIfAbsent(partition, key -> new Written()).add(end, true);
    }

    /** Takes note of a client's appends. Returns true if the response has to wait although acks is 1. */
    public boolean defers(short acks, Map<TopicIdPartition, LogAppendResult> appends) {
        boolean defers = false;
        for (Map.Entry<TopicIdPartition, LogAppendResult> append : appends.entrySet()) {
            if (append.getValue().exception().isEmpty()) {
                Partition partition = host.online.apply(append.getKey().topicPartition());
                long end = append.getValue().logAppendSummary().lastOffset() + 1;
                if (acks == 1) {
                    defers |= partition == null || check(partition, end) != DONE;
                } else if (partition != null) {
                    note(partition, end, false);
                }
            }
        }
        return defers;
    }

    /** The state of a write with acks=1 that ends before this offset. */
    public Tuple2<Object, Errors> check(Partition partition, long end) {
        boolean isAdmitted = partition.assignmentState().replicas().size() == 1 || admit(partition, end);
        boolean isDone = isAdmitted || log(partition).filter(log -> log.highWatermark() >= end).isPresent();
        // This comes last, because the metadata that admits the write may have moved the leader.
        if (!partition.isLeader()) {
            return DEPOSED;
        }
        return isDone ? DONE : WAITING;
    }

    /** The state of a write with acks=min.insync.replicas, given that of its quorum. */
    public Tuple2<Object, Errors> checkQuorum(Partition partition, long end, Tuple2<Object, Errors> state) {
        return state.equals(DONE) && end > partition.quorumGates().quorum().acknowledgedBySet()
            && isAboveHighWatermark(partition, end) ? check(partition, end) : state;
    }

    private boolean admit(Partition partition, long end) {
        Written known;
        boolean isOpen;
        synchronized (this) {
            isOpen = isOpen();
            known = note(partition, isOpen ? end : 0, true);
            if (!isOpen) {
                waiting.add(partition.topicPartition());
            }
        }
        // Also for a write that waits, so that the thread of its append does it, which a hung disk blocks anyway.
        boolean isMarked = log(partition).map(log -> known.mark.isIn(log) || !reports() || known.mark.put(log))
            .orElse(false);
        return isOpen && isMarked;
    }

    private boolean reports() {
        return Rule.EARLY_FAILOVER.isAvailable(RackRules.orNone(host.rules.get()).level());
    }

    private boolean isOpen() {
        return appliedOffset >= requiredOffset
            && (appliedOffset >= reportedOffset || time.hiResClockMs() >= reportDeadlineMs);
    }

    private synchronized Written note(Partition partition, long end, boolean hasAck) {
        Written known = written.computeIfAbsent(partition, key -> new Written());
        known.add(end, hasAck);
        long nowMs = time.hiResClockMs();
        if (!hasAck) {
            known.unansweredUntilMs = nowMs + UNACKNOWLEDGED_MEMORY_MS;
        }
        known.untilMs = Math.max(known.unansweredUntilMs, nowMs + MEMORY_MS);
        boolean isFirstAck = hasAck && reportDeadlineMs == NEVER;
        if (isFirstAck) {
            reportDeadlineMs = nowMs + sessionMs;
            scheduler.scheduleOnce("early-acks-deadline", this::wakeIfOpen, sessionMs + 1);
        }
        if (isFirstAck || hasDeniedWrites) {
            hasDeniedWrites = false;
            host.heartbeatNow.run();
        }
        return known;
    }

    /** Adds the {@link AckReport} if the request is a heartbeat, which must have its {@link ContactReport} already. */
    public synchronized void addTo(ApiMessage request) {
        if (!(request instanceof BrokerHeartbeatRequestData heartbeat)) {
            return;
        }
        long nowMs = time.hiResClockMs();
        written.entrySet().removeIf(each -> nowMs >= each.getValue().untilMs && !isExposed(each));
        boolean reports = reports();
        hasPromised = reports && (isAsked || written.isEmpty() && !ContactReport.in(heartbeat).settings().isOff());
        hasDeniedWrites = reports && written.isEmpty();
        hasDeniedAcks = reports && written.values().stream().noneMatch(each -> each.hasAck);
        if (hasPromised) {
            requiredOffset = NEVER;
        }
        if (hasDeniedAcks) {
            reportedOffset = NEVER;
            reportDeadlineMs = NEVER;
        }
        if (reports) {
            new AckReport(sequence++, hasPromised, hasPromised ? exposed() : Map.of(), topics(any -> true),
                topics(each -> nowMs < each.unansweredUntilMs), !hasDeniedAcks, host.isUnclean.getAsBoolean())
                .into(heartbeat);
            written.forEach(this::renewMark);
        }
    }

    /** A log can move to another directory after its last write. */
    private void renewMark(Partition partition, Written known) {
        log(partition).filter(log -> isAboveHighWatermark(partition, known.acknowledgedEnd) && !known.mark.isIn(log))
            .ifPresent(log -> scheduler.scheduleOnce("early-ack-mark", () -> known.mark.put(log)));
    }

    private List<String> topics(Predicate<Written> filter) {
        return written.entrySet().stream().filter(each -> filter.test(each.getValue()))
            .map(each -> each.getKey().topic()).distinct().limit(AckReport.MAX_TOPICS).sorted().toList();
    }

    private Map<org.apache.kafka.server.common.TopicIdPartition, List<Integer>> exposed() {
        Map<org.apache.kafka.server.common.TopicIdPartition, List<Integer>> exposed = new HashMap<>();
        written.entrySet().stream().filter(each -> isExposed(each) && each.getKey().topicId().isDefined())
            .forEach(each -> exposed.put(new org.apache.kafka.server.common.TopicIdPartition(
                each.getKey().topicId().get(), each.getKey().partitionId()),
                lacking(each.getKey(), each.getValue().acknowledgedEnd)));
        return exposed;
    }

    private static boolean isExposed(Map.Entry<Partition, Written> entry) {
        return isAboveHighWatermark(entry.getKey(), entry.getValue().end);
    }

    /** The followers that lack a record before this offset. Only a leader knows them, so others name every replica. */
    private static List<Integer> lacking(Partition partition, long end) {
        long needed = unreplicatedEnd(partition, end);
        return needed == 0 ? List.of() : partition.assignmentState().replicas().stream()
            .filter(id -> !partition.isLeader()
                || partition.getReplica(id).exists(replica -> replica.stateSnapshot().logEndOffset() < needed))
            .sorted().toList();
    }

    private static boolean isAboveHighWatermark(Partition partition, long end) {
        return unreplicatedEnd(partition, end) > 0;
    }

    /** The end of a write, as far as the log has not been truncated since, or 0 if it no longer counts. */
    private static long unreplicatedEnd(Partition partition, long end) {
        Optional<UnifiedLog> log = hasOtherLeader(partition) ? Optional.empty() : log(partition);
        long kept = log.isEmpty() ? 0 : Math.min(end, log.get().logEndOffset());
        return log.isPresent() && kept > log.get().highWatermark() ? kept : 0;
    }

    /** False if the leader changes meanwhile. */
    private static boolean hasOtherLeader(Partition partition) {
        Option<Object> leader = partition.leaderReplicaIdOpt();
        return leader.exists(id -> (int) id >= 0) && !partition.isLeader() && leader == partition.leaderReplicaIdOpt();
    }

    private static Optional<UnifiedLog> log(Partition partition) {
        return OptionConverters.toJava(partition.log());
    }

    /** The controller has accepted the last heartbeat. */
    public synchronized void answered(BrokerHeartbeatResponseData response) {
        AckAnswer answer = AckAnswer.in(response);
        host.controller.setUncleanByDefault(answer.isUnclean());
        sessionMs = answer.sessionMs();
        if (!hasPromised && requiredOffset == NEVER) {
            requiredOffset = answer.offset();
        }
        if (!hasDeniedAcks && reportedOffset == NEVER) {
            reportedOffset = answer.offset();
        }
        wakeIfOpen();
        if (answer.wantsPromise() != isAsked) {
            host.heartbeatNow.run();
        } else if (isAsked && !isScheduled) {
            isScheduled = true;
            scheduler.scheduleOnce("promise-heartbeat", this::beat, ASKED_PERIOD_MS);
        }
        isAsked = answer.wantsPromise();
    }

    private synchronized void beat() {
        isScheduled = false;
        host.heartbeatNow.run();
    }

    @Override
    public String name() {
        return "EarlyAcks";
    }

    /** It must follow the publisher that changes the partitions. */
    @Override
    public synchronized void onMetadataUpdate(MetadataDelta delta, MetadataImage image, LoaderManifest manifest) {
        appliedOffset = image.offset();
        wakeIfOpen();
    }

    @Override
    public void close() {
        // The inherited method may throw any exception.
    }

    private synchronized void wakeIfOpen() {
        if (isOpen() && !waiting.isEmpty()) {
            List<TopicPartition> due = List.copyOf(waiting);
            waiting.clear();
            scheduler.scheduleOnce("early-acks", () -> due.forEach(host.wake), 0);
        }
    }
}
