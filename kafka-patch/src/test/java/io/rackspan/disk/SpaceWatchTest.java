// SPDX-License-Identifier: Apache-2.0
package io.rackspan.disk;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.utils.LogCaptureAppender;
import org.apache.kafka.image.ConfigurationsImage;
import org.apache.kafka.image.FeaturesDelta;
import org.apache.kafka.image.FeaturesImage;
import org.apache.kafka.storage.internals.log.DirectorySpace;
import org.apache.kafka.storage.internals.log.DirectorySpace.Use;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.common.RackspanVersion;
import io.rackspan.config.ReserveConfigs;
import io.rackspan.config.ReserveRule;
import io.rackspan.metadata.RackRules;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import static io.rackspan.config.ReserveConfigs.RESERVE_BYTES;
import static io.rackspan.config.ReserveConfigs.RESERVE_ENABLE;
import static io.rackspan.config.ReserveConfigs.RESERVE_PERCENT;
import static io.rackspan.config.ReserveRule.MIN_BYTES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.spy;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;
import static org.mockito.Mockito.withSettings;

/** The reserve of large volumes that other files have nearly filled, and the broker's messages about it. */
final class SpaceWatchTest {

    private static final int MB = 1_000_000;
    private static final long TOTAL = 90_000L * MB;

    /** A directory with one log. Directories on the same device share an entry of {@link #free}. */
    private final class Directory extends File {
        private static final long serialVersionUID = 1L;

        private final int device;
        private long stored;
        private boolean throwsErrors;

        Directory(int device) {
            super("/volume" + device + "/data" + directories.size());
            this.device = device;
            UnifiedLog log = mock(UnifiedLog.class, withSettings().stubOnly());
            when(log.parentDir()).thenReturn(getAbsolutePath());
            when(log.sizeWithoutLock()).thenAnswer(call -> stored);
            logs.add(log);
            directories.add(this);
        }

        @Override
        public long getUsableSpace() {
            if (throwsErrors) {
                throw new IllegalStateException("no answer");
            }
            return free[device];
        }

        @Override
        public long getTotalSpace() {
            return TOTAL;
        }

        DirectorySpace space() {
            return DirectorySpace.of(getAbsolutePath());
        }

        boolean append(Use use, int bytes) {
            boolean isAdmitted = space().admits(use, bytes);
            if (isAdmitted) {
                stored += bytes;
                free[device] -= bytes;
                assertTrue(free[device] > 0, "the disk ran out");
            }
            return isAdmitted;
        }

        /** Writes without a tick of the timer until a write is rejected, and returns the bytes. */
        long fill(Use use, int batch) {
            long written = 0;
            while (append(use, batch)) {
                written += batch;
            }
            return written;
        }
    }

    private final long[] free = {900L * MB, 900L * MB};
    private final List<UnifiedLog> logs = new ArrayList<>();
    private final List<Directory> directories = new ArrayList<>();
    private final Directory data = new Directory(0);
    private final LogCaptureAppender log = LogCaptureAppender.createAndRegister(SpaceWatch.class);
    private RackRules rules = atLevel(3);
    private String fileSystem = "ext4";
    private SpaceWatch watch;

    private static RackRules atLevel(int level) {
        FeaturesDelta features = new FeaturesDelta(FeaturesImage.EMPTY);
        features.replay(new FeatureLevelRecord().setName(RackspanVersion.FEATURE_NAME).setFeatureLevel((short) level));
        return RackRules.NONE.updated(features.apply(), ConfigurationsImage.EMPTY);
    }

    private void start(Map<String, String> settings) {
        Map<File, Volume> volumes = new HashMap<>();
        directories.forEach(each -> volumes.put(each, new Volume(fileSystem, each.device, TOTAL)));
        watch = new SpaceWatch(1, volumes, new AbstractConfig(ReserveConfigs.CONFIG_DEF, settings, false), () -> rules,
            path -> Uuid.ZERO_UUID, logs);
    }

    @AfterEach
    void close() {
        log.close();
        if (watch != null) {
            watch.close();
        }
    }

    /** Runs the timer twice, because no message may repeat. */
    private List<String> logged(String words) {
        watch.check();
        watch.check();
        return log.getMessages().stream().filter(message -> message.contains(words)).toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {100_000, MB, 10 * MB})
    void fullLoadTakesHalfOfTheFreeSpaceAndTheOtherWritesStopInOrder(int batch) {
        start(Map.of());
        watch.check();
        assertEquals(450 * MB, data.space().writableBytes());
        assertEquals(450 * MB, data.fill(Use.CLIENT, batch), 25 * MB);
        assertEquals(Set.of(Use.CLIENT), data.space().state().stopped());
        data.fill(Use.COPY, batch);
        assertEquals(Set.of(Use.CLIENT, Use.COPY), data.space().state().stopped());
        data.fill(Use.INTERNAL, batch);
        assertEquals(100 * MB, free[0], 35 * MB);
    }

    @Test
    void newReplicaFillsAnEmptyBrokerUpToHalfOfItsReserve() {
        start(Map.of());
        assertEquals(600 * MB, data.fill(Use.COPY, MB), 25 * MB);
        assertTrue(data.append(Use.INTERNAL, MB));
    }

    @Test
    void diskThatTheBrokerFillsKeepsTheFullReserve() {
        free[0] = 5000L * MB;
        start(Map.of());
        data.fill(Use.CLIENT, MB);
        assertEquals(ReserveRule.DEFAULT.maxBytes(TOTAL), free[0], 40 * MB);
    }

    @Test
    void directoriesShareTheReserveOfTheirVolumeOnly() {
        Directory neighbour = new Directory(0);
        Directory apart = new Directory(1);
        start(Map.of());
        data.fill(Use.CLIENT, MB);
        assertEquals(0, neighbour.fill(Use.CLIENT, MB));
        assertEquals(450 * MB, apart.fill(Use.CLIENT, MB), 25 * MB);
    }

    @Test
    void directoriesOfOneFileSystemHaveTheSameVolume(@TempDir Path root) throws Exception {
        Volume volume = Volume.of(Files.createDirectory(root.resolve("one")).toFile());
        assertEquals(Files.getFileStore(root).type(), volume.type());
        assertEquals(volume, Volume.of(Files.createSymbolicLink(root.resolve("two"), root).toFile()));
        assertEquals("unknown", Volume.of(root.resolve("missing").toFile()).type());
    }

    @Test
    void restartedBrokerIsFullBeforeTheFirstTick() {
        data.stored = 950L * MB;
        start(Map.of());
        assertFalse(data.append(Use.CLIENT, 1));
    }

    @Test
    void retentionWhoseFilesAreNotDeletedYetLeavesTheSmallestReserve() {
        start(Map.of());
        for (int round = 0; round < 20; round++) {
            data.fill(Use.CLIENT, MB);
            assertEquals(Set.of(Use.CLIENT), data.space().state().stopped());
            data.stored = 0;
            watch.check();
        }
        assertEquals(MIN_BYTES, free[0], MB);
        free[0] = 900L * MB;
        watch.check();
        assertTrue(data.append(Use.CLIENT, MB));
    }

    @ParameterizedTest
    @CsvSource({RESERVE_BYTES + ",1073741824", RESERVE_BYTES + ",950000000", RESERVE_PERCENT + ",1"})
    void reserveThatIsSetAppliesToAnEmptyBroker(String name, String value) {
        free[0] = 899L * MB;
        start(Map.of(name, value));
        assertFalse(data.append(Use.CLIENT, 1));
        assertEquals(List.of(), logged("is smaller than"));
    }

    @ParameterizedTest
    @CsvSource({RESERVE_BYTES + ",5000000000", RESERVE_PERCENT + ",10"})
    void sizeThatTheOtherDefaultOverrulesIsLogged(String name, String value) {
        start(Map.of(name, value));
        assertEquals(1, logged("is smaller than " + name + "=" + value).size());
    }

    @Test
    void settingsAreCopiedOnlyAfterAChange() {
        free[0] = TOTAL / 2;
        AbstractConfig config = spy(new AbstractConfig(ReserveConfigs.CONFIG_DEF, Map.of(), false));
        watch = new SpaceWatch(1, Map.of(data, new Volume(fileSystem, 0, TOTAL)), config, () -> rules,
            path -> Uuid.ZERO_UUID, logs);
        assertEquals(List.of(), logged("is smaller than"));
        verify(config).originals();
        doReturn(10).when(config).getInt(RESERVE_PERCENT);
        doReturn(Map.of(RESERVE_PERCENT, "10")).when(config).originals();
        assertEquals(1, logged("is smaller than " + RESERVE_PERCENT + "=10").size());
    }

    @ParameterizedTest
    @CsvSource({"0,false", "500000000,true"})
    void logNamesTheSettingsAndAdvisesDeletionOnlyIfThereAreRecords(long stored, boolean advisesDeletion) {
        free[0] = 10L * MB;
        data.stored = stored;
        start(Map.of());
        List<String> full = logged("is full");
        assertEquals(1, full.size());
        assertTrue(full.get(0).contains(RESERVE_BYTES) && full.get(0).contains("other programs' files"), full.get(0));
        assertEquals(advisesDeletion, full.get(0).contains("delete records"));
    }

    @ParameterizedTest
    @CsvSource({"ext4,0", "xfs,0", "btrfs,1", "zfs,1", "nfs4,1", "overlay,1", "tmpfs,1", "unknown,1"})
    void otherFileSystemsAreNamedOnceTheReserveIsInForce(String type, int warnings) {
        fileSystem = type;
        rules = atLevel(0);
        start(Map.of());
        assertEquals(List.of(), logged(""));
        rules = atLevel(3);
        assertEquals(warnings, logged("file system of type " + type).size());
    }

    @Test
    void disabledReserveCausesNoMessage() {
        fileSystem = "btrfs";
        free[0] = 10L * MB;
        start(Map.of(RESERVE_ENABLE, "false", RESERVE_PERCENT, "10"));
        assertEquals(List.of(), logged(""));
        assertEquals(10 * MB, data.space().writableBytes());
    }

    @Test
    void failedCheckIsLoggedAndStopsNoOther() {
        Directory other = new Directory(1);
        start(Map.of());
        data.fill(Use.CLIENT, MB);
        other.fill(Use.CLIENT, MB);
        free[0] = TOTAL / 2;
        free[1] = TOTAL / 2;
        data.throwsErrors = true;
        assertEquals(1, logged("Cannot check the free space").size());
        assertTrue(other.append(Use.CLIENT, MB));
        data.throwsErrors = false;
        watch.check();
        assertTrue(data.append(Use.CLIENT, MB));
    }
}
