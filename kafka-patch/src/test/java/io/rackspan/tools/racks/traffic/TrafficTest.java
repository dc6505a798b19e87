// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.traffic;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Broker;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.protocol.Racks;
import io.rackspan.tools.racks.common.Access;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.move.Inventory;
import io.rackspan.tools.racks.move.Relays;
import io.rackspan.tools.racks.move.Relays.Support;

import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.ReplicaInfo;
import org.apache.kafka.common.TopicPartition;

import com.fasterxml.jackson.databind.JsonNode;
import org.junit.jupiter.api.Test;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** Every log grows by 1 MB/s, and the relay is off, unless a test changes that for a broker. */
final class TrafficTest {

    private static final long MB = 1_000_000;
    private static final Topic ORDERS = topic("orders", Views.partition(List.of(1, 3, 2, 4)));

    private final Map<Integer, Support> support = new HashMap<>();
    private final Map<Integer, Long> megabytes = new HashMap<>();
    private Set<Integer> silent = Set.of();
    private Access access = Access.FULL;
    private ClusterView before;

    private static Topic topic(String name, Partition partition) {
        return Views.topic(name, Map.of(Views.MIN_RACKS, "2"), partition);
    }

    private static ClusterView view(String racks, Topic... topics) {
        return Views.of(3, true, racks, List.of(), topics);
    }

    private void set(Support value, Integer... brokers) {
        Stream.of(brokers).forEach(broker -> support.put(broker, value));
    }

    private CapturedOutput print(boolean json, ClusterView view) throws Exception {
        LogGrowth growth = new LogGrowth();
        view.brokers().keySet().stream().filter(id -> view.isAlive(id) && !silent.contains(id)).forEach(broker -> {
            support.putIfAbsent(broker, Support.OFF);
            for (long second : List.of(0L, 1L)) {
                Map<TopicPartition, ReplicaInfo> logs = new HashMap<>();
                view.topics().keySet().forEach(topic -> logs.put(new TopicPartition(topic, 0),
                    new ReplicaInfo((10 + second * megabytes.getOrDefault(broker, 1L)) * MB, 0, false)));
                growth.add(broker, TimeUnit.SECONDS.toNanos(second), List.of(new LogDirDescription(null, logs)));
            }
        });
        Inventory after = new Inventory(view, Map.of(), Set.of(), Map.of(), new Relays(support, Set.of(), Set.of()));
        return CapturedOutput.of(json, output -> {
            output.restrict(access);
            return new TrafficReport(before == null ? view : before, after,
                new Traffic(after, view.topics().values(), growth), 1, output).print();
        });
    }

    /** Now, without the relay, with it, and with one copy for each rack. */
    private List<Long> totals(ClusterView view) throws Exception {
        JsonNode rates = print(true, view).json().get("bytesPerSecond");
        return Stream.of("now", "withoutRelay", "withRelay", "oneCopy").map(name -> rates.get(name).asLong() / MB)
            .toList();
    }

    @Test
    void theRelayHalvesTheTrafficOfTwoSites() throws Exception {
        CapturedOutput off = print(false, view("aabb", ORDERS));
        assertEquals("Replication sends about 2.0 MB/s between racks (172.8 GB a day). With the relay it would send "
            + "1.0 MB/s.", off.firstLine());
        off.assertContains("a     b   2.0 MB/s  2.0 MB/s       1.0 MB/s", "replica.fetch.relay.enable=true");
        assertEquals(0, off.exitCode());
        set(Support.ON, 1, 2, 3, 4);
        CapturedOutput on = print(false, view("aabb", ORDERS));
        on.assertContains("sends about 1.0 MB/s", "Without the relay it would send 2.0 MB/s.");
        on.assertOmits("Next:");
    }

    @Test
    void eachDirectionBetweenTwoRacksIsALink() throws Exception {
        JsonNode links = print(true, view("aabbc", topic("t", Views.partition(List.of(1, 2, 3, 4, 5))),
            topic("u", Views.partition(List.of(3, 1))))).json().get("links");
        assertEquals(List.of("ab 2000000", "ac 1000000", "ba 1000000"), Stream.of(0, 1, 2).map(links::get).map(link ->
            link.get("from").asText() + link.get("to").asText() + " " + link.at("/bytesPerSecond/now")).toList());
        assertEquals(3, links.size());
    }

    @Test
    void oneReplicaInEachRackGainsNothing() throws Exception {
        CapturedOutput printed = print(false, view("abc", topic("t", Views.partition(List.of(1, 2, 3)))));
        printed.assertContains("The relay makes no difference.");
        printed.assertOmits("Next:");
    }

    @Test
    void aTopicThatRequiresOneRackIsNamed() throws Exception {
        ClusterView view = view("aabb", ORDERS, Views.topic("plain", Map.of(), Views.partition(List.of(1, 3, 4))));
        assertEquals(List.of(4L, 4L, 3L, 2L), totals(view));
        print(false, view).assertContains("1 topic: not relayed, because min.insync.racks is 1\n  plain");
    }

    @Test
    void stockKafkaLearnsWhatOneCopyWouldSave() throws Exception {
        set(Support.ABSENT, 1, 2, 3, 4);
        CapturedOutput printed = print(false, Views.of(0, true, "aabb", List.of(), ORDERS));
        printed.assertContains("once, replication would send 1.0 MB/s", "no relay: brokers 1, 2, 3, 4", "has level 0");
        printed.assertOmits("Next:");
    }

    @Test
    void theLeaderAndBothFollowersNeedTheRelay() throws Exception {
        for (int older : List.of(1, 2, 3, 4)) {
            set(Support.ON, 1, 2, 3, 4);
            set(Support.ABSENT, older);
            assertEquals(older == 2 ? List.of(1L, 2L, 1L, 1L) : List.of(2L, 2L, 2L, 1L), totals(view("aabb", ORDERS)));
        }
    }

    @Test
    void aFollowerCatchesUpFromItsOwnRack() throws Exception {
        megabytes.put(3, 9L);
        assertEquals(List.of(10L, 10L, 1L, 1L),
            totals(view("aabb", topic("t", Views.partition(List.of(1, 3, 2, 4), 1, 2, 4)))));
        assertEquals(List.of(10L, 10L, 10L, 9L),
            totals(view("aabb", topic("t", Views.partition(List.of(1, 3, 2, 4), 1, 2)))));
    }

    @Test
    void aBrokerThatIsDownAndAPartitionWithoutLeaderCopyNothing() throws Exception {
        ClusterView view = view("aabB", topic("t", Views.partition(List.of(1, 3, 2, 4), 1, 2, 3)),
            topic("offline", new Partition(0, -1, List.of(4, 1, 9), List.of(), List.of(4), List.of())));
        assertEquals(List.of(1L, 1L, 1L, 1L), totals(view));
        CapturedOutput printed = print(false, view);
        printed.assertContains("can be higher: broker 4.");
        assertEquals(0, printed.exitCode());
    }

    @Test
    void brokersWithoutARackUseNoRelay() throws Exception {
        ClusterView view = view("aabb", ORDERS);
        List.of(3, 4).forEach(id -> view.brokers().put(id, new Broker(id, Racks.UNNAMED, false)));
        assertEquals(List.of(2L, 2L, 2L, 1L), totals(view));
        print(false, view).assertContains("(no broker.rack)", "use no relay: brokers 3, 4.");
    }

    @Test
    void missingCopiesMakeTheResultUnknown() throws Exception {
        silent = Set.of(4);
        CapturedOutput printed = print(false, view("aabb", ORDERS));
        printed.assertContains("at least 1.0 MB/s", "The copies on broker 4 are not counted");
        assertEquals(3, printed.exitCode());
        megabytes.put(3, -1L);
        print(false, view("aabb", ORDERS)).assertContains("The traffic between racks is unknown.", "orders-0");
    }

    @Test
    void unreadableTopicsMakeTheResultUnknown() throws Exception {
        access = new Access(Set.of("secret"), false);
        CapturedOutput printed = print(true, view("aabb", ORDERS));
        assertEquals(List.of(3, "secret"),
            List.of(printed.exitCode(), printed.json().at("/unreadableTopics/0").asText()));
    }

    @Test
    void aLeaderChangeDuringTheSampleIsAWarning() throws Exception {
        before = view("aabb", topic("orders", Views.partition(List.of(3, 1, 2, 4))));
        assertEquals("changed-partitions", print(true, view("aabb", ORDERS)).json().at("/warnings/0/kind").asText());
    }
}
