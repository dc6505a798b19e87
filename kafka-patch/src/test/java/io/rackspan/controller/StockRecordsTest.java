// SPDX-License-Identifier: Apache-2.0
package io.rackspan.controller;

import org.apache.kafka.controller.RandomRequests;

import io.rackspan.Seeds;
import io.rackspan.stock.Variant;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * At level 0 of rackspan.version, requests that reach no corrected defect get the answers of stock Kafka and write the same bytes to the
 * metadata log. The corrections write only fields that stock Kafka has.
 */
final class StockRecordsTest {

    private static final int HISTORIES = 30;
    private static final int REQUESTS = 200;

    @Test
    void atLevel0TheMetadataLogIsThatOfStockByteForByte() {
        Variant stock = Variant.stock(RandomRequests.class);
        Variant ours = Variant.ours(RandomRequests.class);
        assertNotEquals(stock.call(String.class, "library"), ours.call(String.class, "library"));
        Map<String, Integer> kinds = new TreeMap<>();
        for (long seed : Seeds.take(HISTORIES)) {
            List<String> expected = stock.call(String.class, "play", seed, REQUESTS).lines().toList();
            List<String> found = ours.call(String.class, "play", seed, REQUESTS).lines().toList();
            for (int line = 0; line < expected.size(); line++)
                assertEquals(expected.get(line), line < found.size() ? found.get(line) : "", "seed " + seed + ", line " + line);
            assertEquals(expected.size(), found.size(), "seed " + seed);
            expected.stream().filter(line -> line.matches("\\w+Record .*")).forEach(line -> kinds.merge(line.substring(0, line.indexOf(' ')), 1, Integer::sum));
        }
        assertTrue(kinds.getOrDefault("PartitionChangeRecord", 0) > 20 * HISTORIES, kinds.toString());
        for (String kind : new String[] {"RegisterBrokerRecord", "UnregisterBrokerRecord", "BrokerRegistrationChangeRecord", "TopicRecord", "RemoveTopicRecord", "PartitionRecord",
            "ConfigRecord"})
            assertTrue(kinds.getOrDefault(kind, 0) > HISTORIES / 2, kind + " is rare: " + kinds);
    }

    @Test
    void atLevel0NoRecordHasAnAddedField() throws Exception {
        for (long seed : Seeds.take(HISTORIES)) {
            String played = RandomRequests.playWith(Map.of("eligible.leader.replicas.version", (short) 1), seed, REQUESTS);
            assertEquals(List.of(), played.lines().filter(line -> line.contains("Record tagged ")).toList(), "seed " + seed);
        }
    }

    @Test
    void withoutAnElectableSetLevel2WritesThePartitionRecordsOfLevel1ByteForByte() throws Exception {
        int records = 0;
        for (long seed : Seeds.take(HISTORIES)) {
            List<String> expected = partitionRecords(1, seed);
            assertEquals(expected, partitionRecords(2, seed), "seed " + seed);
            records += expected.size();
        }
        assertTrue(records > 10 * HISTORIES, records + " records");
    }

    private static List<String> partitionRecords(int level, long seed) throws Exception {
        Map<String, Short> features = Map.of("eligible.leader.replicas.version", (short) 1, "rackspan.version", (short) level);
        return RandomRequests.playWith(features, seed, REQUESTS).lines().filter(line -> line.matches("Partition\\w*Record .*")).toList();
    }
}
