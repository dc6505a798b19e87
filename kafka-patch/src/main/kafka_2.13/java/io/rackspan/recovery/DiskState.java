// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.common.Uuid;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Proves that a broker lost no written data over a restart. The page cache outlives a process, so a crash loses nothing
 * as long as the kernel kept running and the log directories are the same ones. {@link LogEnds} covers the logs,
 * and {@link MemoryEnds} a volume that went back in time.
 *
 * <p>Each log directory has a file with three lines: the broker epochs of the processes for which that is true, a
 * fingerprint of the kernel's boot id and of all log directories, and the name of the last process's
 * {@link MemoryEnds}. The file needs no fsync, because it is void after a reboot.
 */
public final class DiskState {

    public static final String FILE_NAME = ".rackspan_disk_state";

    private static final Logger LOG = LoggerFactory.getLogger(DiskState.class);
    private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");
    private static final Pattern DIRECTORY_ID = Pattern.compile(" ([\\w-]{22})\\{");

    private static final int MAX_EPOCHS = 100;

    /** What the previous process left. */
    record Proof(List<Long> epochs, String memoryEnds) {

        long lastEpoch() {
            return epochs.get(epochs.size() - 1);
        }
    }

    private final Map<String, Uuid> directories;
    private final Path bootId;

    /** @param directories the ids of the online log directories, by path */
    DiskState(Map<String, Uuid> directories) {
        this(directories, BOOT_ID);
    }

    DiskState(Map<String, Uuid> directories, Path bootId) {
        this.directories = new TreeMap<>(directories);
        this.bootId = bootId;
    }

    /**
     * Continues the proof of the previous incarnation or starts a new one. Call it before the broker is unfenced.
     *
     * @return the broker epochs in which no data was lost, oldest first and ending with this one
     */
    List<Long> begin(long brokerEpoch, String memoryEnds) {
        List<Long> former = previous().map(Proof::epochs).orElse(List.of());
        List<Long> epochs = Stream.concat(
            former.stream().skip(Math.max(0, former.size() + 1 - MAX_EPOCHS)).filter(epoch -> epoch < brokerEpoch),
            Stream.of(brokerEpoch)).toList();
        try {
            List<String> lines = List.of(epochs.stream().map(String::valueOf).collect(Collectors.joining(" ")),
                fingerprint(), memoryEnds);
            for (String directory : directories.keySet()) {
                Path temporary = Files.write(Path.of(directory, FILE_NAME + ".tmp"), lines);
                Files.move(temporary, Path.of(directory, FILE_NAME), StandardCopyOption.ATOMIC_MOVE);
            }
            return epochs;
        } catch (IOException | UnsupportedOperationException e) {
            LOG.info("Cannot maintain {} in the log directories: {}. After a crash of this broker, " +
                "partitions may wait for all of their replicas.", FILE_NAME, e.toString());
            invalidate(directories.keySet());
            return List.of(brokerEpoch);
        }
    }

    /** Ends the proof, for example after an I/O error: the kernel may have dropped pages that were not written yet. */
    public static void invalidate(Collection<String> directories) {
        for (String directory : directories) {
            try {
                Files.deleteIfExists(Path.of(directory, FILE_NAME));
            } catch (IOException e) {
                LOG.warn("Cannot delete {} in {}: {}. Delete it before you start this broker again.", FILE_NAME,
                    directory, e.toString());
            }
        }
    }

    /** True if the previous incarnation had a log directory that this one lacks. */
    boolean isDirectoryMissing() {
        Set<String> present = directories.values().stream().map(Uuid::toString).collect(Collectors.toSet());
        return directories.keySet().stream().flatMap(DiskState::formerIds).anyMatch(id -> !present.contains(id));
    }

    private static Stream<String> formerIds(String directory) {
        try {
            return DIRECTORY_ID.matcher(Files.readString(Path.of(directory, FILE_NAME))).results()
                .map(match -> match.group(1));
        } catch (IOException e) {
            return Stream.empty();
        }
    }

    /** The proof in the files, if they all have the same one and it is about this kernel and these directories. */
    Optional<Proof> previous() {
        try {
            Set<List<String>> contents = new HashSet<>();
            for (String directory : directories.keySet()) {
                contents.add(Files.readAllLines(Path.of(directory, FILE_NAME)));
            }
            List<String> lines = contents.size() == 1 ? contents.iterator().next() : List.of();
            return lines.size() != 3 || !lines.get(1).equals(fingerprint()) ? Optional.empty() : Optional.of(
                new Proof(Stream.of(lines.get(0).split(" ", -1)).map(Long::valueOf).toList(), lines.get(2)));
        } catch (IOException | NumberFormatException | UnsupportedOperationException e) {
            return Optional.empty();
        }
    }

    /** A copy of a directory has the same id, but another inode. The change time is no evidence: chown sets it. */
    private String fingerprint() throws IOException {
        StringBuilder text = new StringBuilder(Files.readString(bootId).trim());
        for (Map.Entry<String, Uuid> directory : directories.entrySet()) {
            Path properties = Path.of(directory.getKey(), "meta.properties");
            text.append(' ').append(directory.getValue())
                .append(new TreeMap<>(Files.readAttributes(properties, "unix:dev,ino,lastModifiedTime")));
        }
        return text.toString();
    }
}
