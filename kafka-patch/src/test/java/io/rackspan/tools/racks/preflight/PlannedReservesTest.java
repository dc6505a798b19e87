// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.preflight;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.ReplicaInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.KafkaStorageException;

import io.rackspan.config.ReserveConfigs;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.preflight.PreflightReport.LevelCheck;

import com.fasterxml.jackson.databind.JsonNode;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

import static io.rackspan.config.ReserveConfigs.RESERVE_BYTES;
import static io.rackspan.config.ReserveConfigs.RESERVE_ENABLE;
import static io.rackspan.config.ReserveConfigs.RESERVE_PERCENT;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** preflight says whether the reserve of level 3 would stop writes. */
final class PlannedReservesTest {

    private static final long MB = 1_000_000;
    private static final Config DEFAULTS = config(Map.of());

    private static Config config(Map<String, String> set) {
        return new Config(ReserveConfigs.CONFIG_DEF.configKeys().values().stream()
            .map(key -> new ConfigEntry(key.name, set.getOrDefault(key.name, key.defaultValue.toString()),
                set.containsKey(key.name) ? ConfigSource.STATIC_BROKER_CONFIG : ConfigSource.DEFAULT_CONFIG, false,
                false, List.of(), ConfigEntry.ConfigType.UNKNOWN, null)).toList());
    }

    private static LogDirDescription directory(long freeMb, long storedMb) {
        return new LogDirDescription(null, Map.of(new TopicPartition("t", 0), new ReplicaInfo(storedMb * MB, 0, false)),
            90_000 * MB, freeMb * MB);
    }

    private static PlannedReserves reserves(Config config, long freeMb, long storedMb) {
        return new PlannedReserves(PlannedReserves.lowOn(1, config, Map.of("/data", directory(freeMb, storedMb))));
    }

    private static CapturedOutput print(boolean json, PlannedReserves reserves, Integer... replicas) throws Exception {
        ClusterView view = Views.of("ab", Views.topic("t", Map.of(), Views.partition(List.of(replicas))));
        return CapturedOutput.of(json, output -> new PreflightReport(view, view, view.topics().values(), output)
            .printLevel(new LevelCheck((short) 2, (short) 3, Verdict.YES, ""), reserves));
    }

    @Test
    void fullDirectoryIsTheVerdictAndTheUpgradeIsNotSuggested() throws Exception {
        CapturedOutput printed = print(false, reserves(DEFAULTS, 900, 5000), 1);
        assertEquals(1, printed.exitCode());
        assertEquals("The controller would accept level 3. It would stop writes on 1 full disk.", printed.firstLine());
        printed.assertContains("/data of broker 1 (900.0 MB free, reserve 1073.7 MB)", RESERVE_BYTES, "delete records");
        printed.assertOmits("kafka-features.sh");
        print(false, reserves(DEFAULTS, 10, 0), 1).assertOmits("delete records");
    }

    @Test
    void documentHasTheDirectoriesAndTheirTopics() throws Exception {
        JsonNode alone = print(true, reserves(DEFAULTS, 900, 5000), 1).json();
        assertEquals(List.of("no", "no", "true"), List.of(alone.at("/answer").asText(),
            alone.at("/topics/0/answer").asText(), alone.at("/lowDirectories/0/full").asText()));
        assertEquals("unknown",
            print(true, reserves(DEFAULTS, 900, 5000), 1, 2).json().at("/topics/0/answer").asText());
    }

    @Test
    void nearlyFullDirectoryIsOnlyMentioned() throws Exception {
        CapturedOutput printed = print(false, reserves(DEFAULTS, 900, 500), 1);
        assertEquals(0, printed.exitCode());
        printed.assertContains("rejected soon", "200.0 MB writable", "kafka-features.sh");
    }

    @Test
    void directoriesThatWouldTakeWritesAreNotReported() {
        assertEquals(PlannedReserves.NONE, reserves(DEFAULTS, 900, 0));
        assertEquals(PlannedReserves.NONE, reserves(DEFAULTS, 3000, 80_000));
        assertEquals(PlannedReserves.NONE, reserves(config(Map.of(RESERVE_ENABLE, "false")), 1, 5000));
        assertEquals(PlannedReserves.NONE, reserves(new Config(List.of()), 1, 5000));
        assertEquals(PlannedReserves.NONE, reserves(DEFAULTS, 1, 5000).holding(List.of("other")));
        assertEquals(List.of(), PlannedReserves.lowOn(1, DEFAULTS,
            Map.of("/failed", new LogDirDescription(new KafkaStorageException(), Map.of()))));
    }

    @Test
    void reserveHasItsFullSizeIfItIsSet() {
        for (Config config : List.of(config(Map.of(RESERVE_BYTES, "1073741824")),
                config(Map.of(RESERVE_PERCENT, "2")))) {
            assertEquals(1, reserves(config, 900, 0).full().size());
        }
    }

    @Test
    void directoriesOnOneVolumeAreAddedUp() {
        assertEquals(List.of("/a", "/b"), PlannedReserves.lowOn(1, DEFAULTS,
                Map.of("/a", directory(900, 1000), "/b", directory(899, 0), "/apart", directory(500, 0)))
            .stream().map(PlannedReserves.Directory::path).toList());
    }
}
