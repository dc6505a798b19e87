// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import io.rackspan.tools.racks.common.ReassignmentFile;
import io.rackspan.tools.racks.common.UsageException;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** The progress of a roll. It is saved before each command and after each confirmation, and deleted at the end. */
final class RollState implements AutoCloseable {

    static final String OPTION = "--state-file";

    /**
     * @param started   the nodes whose command has begun
     * @param restarted the nodes that have stopped and whose command has succeeded
     * @param finished  the nodes that have caught up since
     * @param outOfSync by unfinished broker, the partitions in which it was not in sync before its command either
     */
    private record Document(String clusterId, String since, SortedSet<Integer> started, SortedSet<Integer> restarted,
                            SortedSet<Integer> finished, SortedMap<Integer, Set<String>> outOfSync) { }

    private final Path path;
    private final Document document;
    private FileChannel lock;

    private RollState(Path path, String clusterId, String since) {
        this.path = path;
        document = new Document(clusterId, since, new TreeSet<>(), new TreeSet<>(), new TreeSet<>(), new TreeMap<>());
    }

    /** A forgotten file must not make a later roll omit nodes, so its use has to be requested. */
    static RollState read(Path path, String clusterId, boolean resume) throws UsageException {
        if (!Files.exists(path) || Files.isRegularFile(path) && path.toFile().length() == 0) {
            if (resume) {
                throw new UsageException("There is no roll to resume: " + path.toAbsolutePath() + " does not exist. "
                    + "Run this in the directory where you ran roll, or name its file with " + OPTION + ".");
            }
            return new RollState(path, clusterId, Instant.now().truncatedTo(ChronoUnit.SECONDS).toString());
        }
        ReassignmentFile file = ReassignmentFile.read(OPTION, path);
        if (!file.field("clusterId").isTextual() || !file.field("finished").isArray()) {
            throw file.error("this file was not written by roll. Name another file");
        }
        if (!file.field("clusterId").textValue().equals(clusterId)) {
            throw file.error("this file belongs to cluster " + file.field("clusterId").textValue() + ", not to "
                + clusterId + ". Name another file");
        }
        RollState state = new RollState(path, clusterId, file.field("since").asText());
        if (!resume) {
            throw file.error("the roll that began at " + state.document.since + " is not finished. Add --resume to "
                + "continue it, or delete the file to restart all nodes");
        }
        state.document.started.addAll(file.brokers("\"started\"", file.field("started")));
        state.document.restarted.addAll(file.brokers("\"restarted\"", file.field("restarted")));
        state.document.finished.addAll(file.brokers("\"finished\"", file.field("finished")));
        for (Set<Integer> unfinished : List.of(state.started(), state.restarted())) {
            for (int id : unfinished) {
                Set<String> partitions = new TreeSet<>();
                file.field("outOfSync").path(String.valueOf(id)).forEach(name -> partitions.add(name.asText()));
                state.document.outOfSync.put(id, partitions);
            }
        }
        return state;
    }

    /** Keeps a second roll from using the file until {@link #close}. */
    void lock() throws UsageException {
        try {
            lock = FileChannel.open(lockPath(), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            if (lock.tryLock() != null) {
                return;
            }
            lock.close();
        } catch (OverlappingFileLockException e) {
            // It is held by this process.
        } catch (IOException e) {
            throw new UsageException(OPTION + " " + path + ": " + (e instanceof NoSuchFileException
                ? "its directory does not exist" : "its directory cannot be written") + ". Choose another path with "
                + OPTION + ".");
        }
        lock = null;
        throw new UsageException(OPTION + " " + path + ": another roll is using this file. Wait for it, or end it.");
    }

    private Path lockPath() {
        return path.resolveSibling(path.getFileName() + ".lock");
    }

    Path path() {
        return path;
    }

    Set<Integer> started() {
        return document.started;
    }

    Set<Integer> restarted() {
        return document.restarted;
    }

    Set<Integer> finished() {
        return document.finished;
    }

    /** True if a command has been run, so that the file exists. */
    boolean hasBegun() {
        return !started().isEmpty() || !restarted().isEmpty() || !finished().isEmpty();
    }

    Set<String> outOfSyncBefore(int id) {
        return document.outOfSync.getOrDefault(id, Set.of());
    }

    void markStarted(Collection<Integer> ids, Observation before) throws UsageException {
        ids.forEach(id -> document.outOfSync.computeIfAbsent(id, before::outOfSync));
        document.started.addAll(ids);
        save();
    }

    void markRestarted(Collection<Integer> ids) throws UsageException {
        document.started.removeAll(ids);
        document.restarted.addAll(ids);
        save();
    }

    void markFinished(Collection<Integer> ids) throws UsageException {
        document.restarted.removeAll(ids);
        document.outOfSync.keySet().removeAll(ids);
        document.finished.addAll(ids);
        save();
    }

    private void save() throws UsageException {
        ReassignmentFile.replace(OPTION, path, document);
    }

    void delete() throws IOException {
        Files.deleteIfExists(path);
    }

    @Override
    public void close() throws IOException {
        if (lock != null) {
            Files.deleteIfExists(lockPath());
            lock.close();
        }
    }
}
