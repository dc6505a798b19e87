// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.config.EarlyRemovalConfigs;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.tools.racks.common.Views;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** The copies of a plan that cross between racks. Brokers 1 to 3 are in rack a, and 4 to 6 in rack b. */
final class RelaysTest {

    private final Map<Integer, Config> configs = new HashMap<>();
    private Map<String, String> settings = Clusters.TWO_RACKS;
    private Set<String> compacted = Set.of();
    private int level = 3;

    @BeforeEach
    void enableEverywhere() {
        IntStream.rangeClosed(1, 6).forEach(broker -> configure(broker, "true", "true"));
    }

    private void configure(int broker, String relay, String earlyRemoval) {
        configs.put(broker, new Config(List.of(new ConfigEntry(Relays.SETTING, relay),
            new ConfigEntry(EarlyRemovalConfigs.EARLY_REMOVAL_ENABLE, earlyRemoval))));
    }

    private static List<Integer> ids(String digits) {
        return Stream.of(digits.split("")).map(Integer::valueOf).toList();
    }

    private Inventory inventory(String replicas, String isr) {
        ClusterView view = Views.of(level, true, "aaabbb", List.of(),
            Views.topic("t", settings, new Partition(0, 1, ids(replicas), ids(isr), List.of(), List.of())));
        return new Inventory(view, Map.of(), Set.of(), Clusters.sized(view).storage(), Relays.of(configs, compacted));
    }

    private static long crossing(Inventory inventory, String after) {
        Move move = new Move("t", 0, inventory.view().topics().get("t").partitions().get(0).replicas(), ids(after));
        Map<String, Object> document = new HashMap<>();
        new Preview(inventory, List.of(move), topic -> true).addTo(document);
        return (Long) document.get("bytesBetweenRacks") / Clusters.SIZE;
    }

    /** Broker 5 replaces broker 4, which is in sync. */
    private long crossing() {
        return crossing(inventory("14", "14"), "15");
    }

    @ParameterizedTest
    @CsvSource({"a replica of the rack stays, 145, 145, 146, 0", "the only one is leaving, 14, 14, 15, 0",
        "the only one is out of sync, 14, 1, 15, 1", "two are added beside one, 14, 14, 156, 0",
        "two enter a new rack, 123, 123, 145, 2", "the leader is in the rack, 14, 14, 24, 0"})
    void aNewReplicaNeedsOneInSyncInItsRack(String name, String before, String isr, String after, long expected) {
        assertEquals(expected, crossing(inventory(before, isr), after), name);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4, 5})
    void allThreeBrokersNeedTheSetting(int broker) {
        configure(broker, "false", "true");
        assertEquals(1, crossing());
        configure(broker, null, "true");
        assertEquals(1, crossing());
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "4, 0", "5, 0"})
    void onlyTheLeaderNeedsEarlyRemoval(int broker, long expected) {
        configure(broker, "true", "false");
        assertEquals(expected, crossing());
    }

    @Test
    void theRelayNeedsLevelThreeAndATopicThatRequiresRacks() {
        level = 2;
        assertEquals(1, crossing());
        level = 3;
        settings = Map.of();
        assertEquals(1, crossing());
    }

    @Test
    void aCompactedTopicCountsInFull() {
        compacted = Set.of("t");
        assertEquals(1, crossing());
    }

    @Test
    void aFullOrSilentBrokerIsNoRelay() {
        assertEquals(1, crossing(Disks.leave(inventory("14", "14"), 4, 0.5), "15"));
        assertEquals(1, crossing(Clusters.limit(inventory("14", "14"), 4, Inventory.State.SILENT, 0), "15"));
    }

    @Test
    void thePreviewSaysWhatTheRelayWouldSave() throws Exception {
        RebalanceVerbTest.dryRun(inventory("14", "14"), false, "--empty 4")
            .assertContains("of which 0 B cross between racks.");
        IntStream.rangeClosed(1, 6).forEach(broker -> configure(broker, "false", "true"));
        RebalanceVerbTest.dryRun(inventory("14", "14"), false, "--empty 4")
            .assertContains("of which 1.0 MB cross between racks (0 B with replica.fetch.relay.enable=true).");
    }
}
