// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;

import io.rackspan.protocol.Flag;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** What broker 1 says in its registration after a clean shutdown with two log directories. */
final class LogReporterTest {

    @TempDir
    private Path root;

    private final Map<String, Uuid> directories = new HashMap<>();

    @BeforeEach
    void runAndStopCleanly() throws IOException {
        add("one");
        add("two");
        restart().start(10);
    }

    private void add(String name) throws IOException {
        Path directory = Files.createDirectory(root.resolve(name));
        Files.writeString(directory.resolve("meta.properties"), name);
        Files.writeString(directory.resolve(Checkpoints.RECOVERY_POINTS), "0\n0\n");
        directories.put(directory.toString(), Uuid.randomUuid());
    }

    private LogReporter restart() {
        return new LogReporter(1, () -> directories, partition -> null, true, () -> { }, root);
    }

    private static boolean saysLogsAreMissing(LogReporter reporter) {
        BrokerRegistrationRequestData registration = new BrokerRegistrationRequestData();
        reporter.addTo(registration);
        return Flag.LOGS_MISSING.isIn(registration);
    }

    @Test
    void aRemovedDirectoryIsReportedUntilTheBrokerHasRegistered() {
        assertFalse(saysLogsAreMissing(restart()));
        directories.remove(root.resolve("two").toString());
        assertTrue(saysLogsAreMissing(restart()));
        LogReporter registered = restart();
        assertTrue(saysLogsAreMissing(registered));
        registered.start(20);
        assertFalse(saysLogsAreMissing(restart()));
    }

    @Test
    void aRenamedDirectoryIsNoLoss() throws IOException {
        Path renamed = Files.move(root.resolve("two"), root.resolve("renamed"));
        directories.put(renamed.toString(), directories.remove(root.resolve("two").toString()));
        assertFalse(saysLogsAreMissing(restart()));
    }

    @ParameterizedTest
    @CsvSource({"false, false, false", "true, false, true", "true, true, false"})
    void theMetadataShowsAMissingLogUnlessItNeverExisted(boolean isInSync, boolean foundAllLogs, boolean isMissing) {
        DiskState.invalidate(directories.keySet());
        Uuid topic = Uuid.randomUuid();
        MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
        delta.replay(new TopicRecord().setName("orders").setTopicId(topic));
        delta.replay(new PartitionRecord().setTopicId(topic).setReplicas(List.of(1, 2)).setLeader(2)
            .setIsr(isInSync ? List.of(1, 2) : List.of(2)));
        LogReporter reporter = restart();
        reporter.checkRecoveredLogs(delta.apply(MetadataProvenance.EMPTY), foundAllLogs);
        assertEquals(isMissing, saysLogsAreMissing(reporter));
    }
}
