// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum.rescue;

import kafka.server.KafkaConfig;

import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.properties.MetaProperties;
import org.apache.kafka.metadata.properties.MetaPropertiesEnsemble;
import org.apache.kafka.metadata.properties.MetaPropertiesVersion;
import org.apache.kafka.metadata.properties.PropertiesUtils;
import org.apache.kafka.server.util.FileLock;

import io.rackspan.quorum.CommitFile;
import io.rackspan.quorum.RescueMarks;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * The directories of the node that is rescued. The metadata log is replaced so that an interruption leaves the old or
 * the new log complete, beside a {@linkplain RescueMarks directory} that keeps the node from starting.
 */
final class NodeStorage implements AutoCloseable {

    private static final String LOCK = ".lock";

    private final int nodeId;
    private final Path metadata;
    private final List<Path> logDirectories;

    /** The metadata directory is the last. */
    private final List<Path> directories;
    private final Map<Path, FileLock> locks = new HashMap<>();
    private final List<Path> createdLocks = new ArrayList<>();

    NodeStorage(KafkaConfig config) {
        nodeId = config.nodeId();
        metadata = absolute(config.metadataLogDir());
        logDirectories = config.logDirs().stream().map(NodeStorage::absolute).distinct().toList();
        directories =
            Stream.concat(logDirectories.stream().filter(each -> !each.equals(metadata)), Stream.of(metadata)).toList();
    }

    private static Path absolute(String path) {
        return Path.of(path).toAbsolutePath().normalize();
    }

    Path metadata() {
        return metadata;
    }

    /** The node's own copy of the metadata log. */
    MetadataCopy read() throws IOException {
        return new MetadataCopy(metadata.toString(),
            metadata.resolve(isInterrupted() ? RescueMarks.RESCUED : RescueMarks.LOG));
    }

    /** True if a rescue has only the last step left. */
    boolean isInterrupted() {
        return Files.exists(metadata.resolve(RescueMarks.RESCUED));
    }

    /** True unless the node has a formatted log directory, and all of these. */
    boolean lacksLogDirectory(List<Uuid> registered) throws IOException {
        List<Uuid> present = new ArrayList<>();
        for (Path directory : logDirectories) {
            MetadataCopy.identity(directory).flatMap(MetaProperties::directoryId).ifPresent(present::add);
        }
        return present.isEmpty() || !present.containsAll(registered);
    }

    /** Takes Kafka's locks. A missing lock file shows that no node runs, and is created only if {@code creates}. */
    void lock(boolean creates) throws IOException, RescueException {
        for (Path directory : directories) {
            Path file = directory.resolve(LOCK);
            boolean exists = Files.exists(file);
            if (!locks.containsKey(file) && (exists || creates && Files.isWritable(directory))) {
                locks.put(file, new FileLock(file.toFile()));
                if (!locks.get(file).tryLock()) {
                    throw new RescueException("A running node uses " + directory + ". Stop it first.");
                }
                if (!exists) {
                    createdLocks.add(file);
                }
            }
        }
    }

    /** Checks that the directories belong to this node, and returns the id of the metadata directory if it has one. */
    Optional<Uuid> check(String clusterId) throws IOException, RescueException {
        for (Path directory : directories) {
            MetaProperties found = MetadataCopy.identity(directory).orElse(null);
            if (found != null && !(found.clusterId().equals(Optional.of(clusterId))
                    && found.nodeId().orElse(-1) == nodeId)) {
                throw new RescueException(directory + " belongs to node " + found.nodeId().orElse(-1) + " of cluster "
                    + found.clusterId().orElse("unknown") + ", but this rescue is for node " + nodeId + " of cluster "
                    + clusterId + ". Check the properties file and the copy.");
            }
        }
        checkUser();
        Optional<MetaProperties> identity = MetadataCopy.identity(metadata);
        if (identity.isPresent() && identity.get().directoryId().isEmpty()) {
            throw new RescueException("The meta.properties of " + metadata + " has no directory.id. Start the node "
                + "once, which adds it.");
        }
        return identity.flatMap(MetaProperties::directoryId);
    }

    private void checkUser() throws IOException, RescueException {
        if (!Files.isDirectory(metadata) || !Files.isWritable(metadata)) {
            throw new RescueException(metadata + " is not a writable directory. Mount or create it, and run the "
                + "command as the user that runs Kafka.");
        }
        for (Path directory : directories) {
            Path file = directory.resolve(MetaPropertiesEnsemble.META_PROPERTIES_NAME);
            Path existing = file;
            while (!Files.exists(existing, LinkOption.NOFOLLOW_LINKS)) {
                existing = existing.getParent();
            }
            if (!existing.equals(file) && !(Files.isDirectory(existing) && Files.isWritable(existing))) {
                throw new RescueException(directory + " cannot be formatted, because " + existing + " is not a "
                    + "writable directory. Mount or create it, and run the command as the user that runs Kafka.");
            }
            String owner = Files.getOwner(existing).getName();
            if ("root".equals(System.getProperty("user.name")) && !owner.equals("root")) {
                throw new RescueException(existing + " belongs to user " + owner + ", who could not write to files of "
                    + "root. Run the command as that user.");
            }
        }
    }

    /** The backup is a file, because a broker takes every directory in a log directory for a partition. */
    Path backupFile() {
        for (int number = 1; true; number++) {
            Path file = metadata.resolve("rackspan-metadata-backup-" + number + ".zip");
            if (!Files.exists(file)) {
                return file;
            }
        }
    }

    /** Writes the usable part of the source and one more segment beside the current log. */
    void stage(MetadataCopy source, int epoch, byte[] lastSegment, Consumer<String> progress) throws IOException {
        Path partial = metadata.resolve(RescueMarks.PARTIAL);
        Files.createDirectories(partial);
        Utils.flushDir(metadata);
        for (Path stale : list(partial)) {
            Files.delete(stale);
        }
        for (Map.Entry<Path, Long> file : source.files().entrySet()) {
            String name = file.getKey().getFileName().toString();
            progress.accept("Copying " + name);
            try (InputStream in = Files.newInputStream(file.getKey());
                 FileChannel out = FileChannel.open(partial.resolve(name), StandardOpenOption.CREATE_NEW,
                     StandardOpenOption.WRITE)) {
                if (out.transferFrom(Channels.newChannel(in), 0, file.getValue()) != file.getValue()) {
                    throw new IOException(file.getKey() + " has changed while it was copied");
                }
                out.force(true);
            }
        }
        Path last = partial.resolve(String.format(Locale.ROOT, "%020d.log", source.end().offset()));
        Utils.flushFileIfExists(Files.write(last, lastSegment, StandardOpenOption.CREATE_NEW));
        Files.createFile(partial.resolve(RescueMarks.voterFile(nodeId, epoch)));
        Utils.flushDir(partial);
    }

    /** Formats the empty directories of a new node, as kafka-storage.sh does for a node that joins a cluster. */
    void format(String clusterId, Uuid metadataId) throws IOException {
        for (Path directory : directories) {
            Path file = Files.createDirectories(directory).resolve(MetaPropertiesEnsemble.META_PROPERTIES_NAME);
            if (!Files.exists(file)) {
                PropertiesUtils.writePropertiesFile(new MetaProperties.Builder().setVersion(MetaPropertiesVersion.V1)
                    .setClusterId(clusterId).setNodeId(nodeId)
                    .setDirectoryId(directory.equals(metadata) ? metadataId : DirectoryId.random())
                    .build().toProperties(), file.toString(), true);
            }
        }
    }

    /** Stores everything that the rescue replaces, in the layout of the metadata directory. */
    void backUp(Path backup) throws IOException {
        List<Path> files = new ArrayList<>(list(metadata.resolve(RescueMarks.LOG)));
        Stream.of(MetaPropertiesEnsemble.META_PROPERTIES_NAME, CommitFile.NAME).map(metadata::resolve)
            .filter(Files::exists).forEach(files::add);
        Path partial = metadata.resolve(backup.getFileName() + ".partial");
        try (OutputStream out = Files.newOutputStream(partial); ZipOutputStream zip = new ZipOutputStream(out)) {
            for (Path file : files) {
                zip.putNextEntry(new ZipEntry(metadata.relativize(file).toString()));
                Files.copy(file, zip);
            }
        }
        Utils.flushFileIfExists(partial);
        Utils.atomicMoveWithFallback(partial, backup);
    }

    /** Makes the staged log the node's copy. */
    void commit() throws IOException {
        Utils.atomicMoveWithFallback(metadata.resolve(RescueMarks.PARTIAL), metadata.resolve(RescueMarks.RESCUED));
    }

    /** Puts the committed log in the place of the old one. The guard's file describes the old log, so it goes too. */
    void finish() throws IOException {
        Files.deleteIfExists(metadata.resolve(CommitFile.NAME));
        Utils.delete(metadata.resolve(RescueMarks.LOG).toFile());
        Utils.flushDir(metadata);
        Utils.atomicMoveWithFallback(metadata.resolve(RescueMarks.RESCUED), metadata.resolve(RescueMarks.LOG));
    }

    private static List<Path> list(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.walk(directory.resolve("."))) {
            return files.filter(Files::isRegularFile).map(Path::normalize).sorted().toList();
        }
    }

    @Override
    public void close() throws IOException {
        for (Path file : createdLocks) {
            Files.deleteIfExists(file);
        }
        for (FileLock lock : locks.values()) {
            lock.unlockAndClose();
        }
    }
}
