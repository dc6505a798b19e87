// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.Reach;
import io.rackspan.tools.racks.common.Views;

import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.utils.MockTime;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** The transactions that status reports, and the harmless states that look like them. */
class TransactionCheckTest implements TransactionCluster {

    private static final long NOW_MS = 1_000_000_000;
    private static final long TIMEOUT_MS = 900_000;
    private static final long END = 100;
    private static final TopicPartition FIRST = new TopicPartition("orders", 0);
    private static final TopicPartition SECOND = new TopicPartition("orders", 1);

    private final MockTime time = new MockTime(0, 0, 0);
    private final List<Open> transactions = new ArrayList<>();
    private final Map<Long, TransactionDescription> coordinators = new HashMap<>();
    private final Set<TopicPartition> described = new HashSet<>();
    private ClusterView view = view("abc", 1, 2, 3);
    private Reach reach = Reach.ALL;
    private Runnable onOffsets = () -> { };
    private Runnable onCoordinators = () -> { };
    private int offsetRequests;
    private long firstRecentOffset = -1;
    private boolean mayRead = true;
    private boolean hidesProducers;

    private static ClusterView view(String racks, Integer... isr) {
        return Views.of(racks, Views.topic("orders", Map.of(Views.MIN_REPLICAS, "2"), IntStream.range(0, 1000)
            .mapToObj(index -> new Partition(index, 1, List.of(1, 2, 3), List.of(isr), List.of(), List.of()))
            .toArray(Partition[]::new)));
    }

    private void coordinate(long producerId, long ageMs, TopicPartition... partitions) {
        coordinators.put(producerId, new TransactionDescription(1, TransactionState.ONGOING, producerId, 0, TIMEOUT_MS,
            OptionalLong.of(NOW_MS - ageMs), Set.of(partitions)));
    }

    private CapturedOutput status(boolean json, int exitCode) throws Exception {
        CapturedOutput status = CapturedOutput.of(json, output -> {
            output.reached(reach);
            var found = new TransactionCheck(this, output, time, NOW_MS).run(view, view.topics().values());
            return StatusVerb.run(view, view.topics().values(), List.of(), found, output);
        });
        assertEquals(exitCode, status.exitCode(), status.text());
        return status;
    }

    @Test
    void aTransactionWithoutACoordinatorHangs() throws Exception {
        transactions.add(new Open(SECOND, 7, 40));
        status(false, 1).assertContains("transactions block the readers of 1 partition", "offset 40 of orders-1",
            "kafka-transactions.sh --bootstrap-server kafka:9092 find-hanging --topic=orders --partition 1");
        assertEquals("[{\"topic\":\"orders\",\"partition\":1,\"producerId\":7,\"startOffset\":40}]",
            status(true, 1).json().get("hangingTransactions").toString());
        assertEquals(Set.of(SECOND), described);
    }

    @Test
    void neitherTheProducersNextTransactionNorAnotherProducerHidesIt() throws Exception {
        transactions.addAll(List.of(new Open(FIRST, 7, 40), new Open(FIRST, 8, 50), new Open(SECOND, 7, 60)));
        coordinate(7, 0, SECOND);
        coordinate(8, 0, FIRST);
        assertEquals(List.of("40"), status(true, 1).json().findValuesAsText("startOffset"));
    }

    @Test
    void aClusterWithoutOpenTransactionsCostsTwoReadingsAndNoWait() throws Exception {
        status(false, 0).assertOmits("ransaction");
        assertEquals(List.of(2, 0L, Set.of()), List.of(offsetRequests, time.milliseconds(), described));
    }

    @Test
    void aLongButLegalTransactionIsNotReported() throws Exception {
        transactions.add(new Open(FIRST, 7, 40));
        coordinate(7, TIMEOUT_MS + TransactionCheck.GRACE_MS, FIRST);
        status(false, 0).assertOmits("ransaction");
    }

    @Test
    void anOverdueTransactionIsReportedWithoutAdviceToAbort() throws Exception {
        transactions.add(new Open(FIRST, 7, 40));
        coordinate(7, TIMEOUT_MS + TransactionCheck.GRACE_MS + 1, FIRST);
        status(false, 1).assertContains("long after its timeout", "coordinator of producer 7");
        status(false, 1).assertOmits("abort");
    }

    @Test
    void shortTransactionsNeedNoFurtherPermission() throws Exception {
        mayRead = false;
        onOffsets = () -> transactions.set(0, new Open(FIRST, 7, offsetRequests));
        transactions.add(null);
        status(false, 0).assertOmits("ransaction");
    }

    @Test
    void aTransactionThatEndsDuringTheCheckIsNotReported() throws Exception {
        transactions.add(new Open(FIRST, 7, 40));
        onCoordinators = () -> transactions.set(0, new Open(FIRST, 7, 41 + time.milliseconds() / 1000));
        status(false, 0).assertOmits("ransaction");
    }

    @Test
    void aCoordinatorThatHasNotBegunToLoadIsAskedAgain() throws Exception {
        transactions.add(new Open(FIRST, 7, 40));
        onCoordinators = () -> onCoordinators = () -> coordinate(7, 0, FIRST);
        status(false, 0).assertOmits("ransaction");
    }

    @Test
    void aLoadingCoordinatorLeavesItUndecided() throws Exception {
        onCoordinators = () -> {
            throw new KafkaException("It is loading");
        };
        assertUndecided("It is loading.");
    }

    @Test
    void aUserWhoMayNotListProducersCannotDecide() throws Exception {
        mayRead = false;
        assertUndecided("READ on the topics");
        assertEquals(Set.of(), described);
    }

    @Test
    void aUserWhoMayNotSeeAllTransactionalIdsCannotDecideOnThoseThatAreMissing() throws Exception {
        hidesProducers = true;
        assertUndecided("DESCRIBE on all transactional ids");
        coordinate(7, 0, SECOND);
        status(false, 1).assertContains("find-hanging");
    }

    /** The result is unknown if readers wait behind old records. Otherwise there is only a warning. */
    private void assertUndecided(String cause) throws Exception {
        transactions.add(new Open(FIRST, 7, 40));
        for (long offset : List.of(-1L, 41L)) {
            firstRecentOffset = offset;
            status(false, 3).assertContains("it is unknown whether a transaction hangs", "may hang in orders-0", cause);
            status(false, 3).assertOmits("find-hanging");
        }
        firstRecentOffset = 40;
        status(true, 0).assertContains(TransactionCheck.UNCHECKED, "in orders-0 were not checked", cause);
    }

    @Test
    void aLeaderThatDoesNotRespondMakesTheResultUnknown() throws Exception {
        onOffsets = () -> {
            throw new TimeoutException("late");
        };
        status(false, 3).assertContains("The search for hanging transactions has failed");
    }

    @Test
    void anOutageIsNotMistakenForAHangingTransaction() throws Exception {
        transactions.add(new Open(FIRST, 7, 40));
        reach = new Reach(List.of(3), List.of(3));
        status(false, 3).assertOmits("ransaction");
        reach = Reach.ALL;
        view = view("aBC", 1);
        status(false, 1).assertOmits("ransaction");
    }

    @Override
    public Map<TopicPartition, Long> ends(Set<TopicPartition> partitions, IsolationLevel isolation) {
        offsetRequests++;
        onOffsets.run();
        return partitions.stream().collect(Collectors.toMap(id -> id, id -> transactions.stream()
            .filter(open -> isolation == IsolationLevel.READ_COMMITTED && open.partition().equals(id))
            .mapToLong(Open::startOffset).min().orElse(END)));
    }

    @Override
    public Map<TopicPartition, Long> offsetsSince(Set<TopicPartition> partitions, long timestampMs) {
        assertEquals(NOW_MS - TIMEOUT_MS - TransactionCheck.GRACE_MS, timestampMs);
        return partitions.stream().collect(Collectors.toMap(id -> id, __ -> firstRecentOffset));
    }

    @Override
    public long maxTimeoutMs() {
        return TIMEOUT_MS;
    }

    @Override
    public Set<TopicPartition> readable(Set<TopicPartition> partitions) {
        return mayRead ? partitions : Set.of();
    }

    @Override
    public List<Open> open(Set<TopicPartition> partitions) {
        described.addAll(partitions);
        return transactions.stream().filter(open -> partitions.contains(open.partition())).toList();
    }

    @Override
    public Map<Long, TransactionDescription> coordinated(Set<Long> producerIds) {
        onCoordinators.run();
        return Map.copyOf(coordinators);
    }

    @Override
    public boolean mayHideProducers() {
        return hidesProducers;
    }
}
