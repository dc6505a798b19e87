// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum.rescue;

import org.apache.kafka.metadata.properties.MetaProperties;
import org.apache.kafka.metadata.properties.MetaPropertiesEnsemble;
import org.apache.kafka.raft.Batch;
import org.apache.kafka.raft.FileQuorumStateStore;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.OffsetAndEpoch;

import io.rackspan.quorum.CommitFile;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The usable part of one node's metadata log: its latest intact snapshot, and the unbroken sequence of batches after
 * that. Reading changes no file.
 */
final class MetadataCopy {

    /** Raft's order, in which the newest log has every committed record that any of the others has. */
    static final Comparator<OffsetAndEpoch> ORDER =
        Comparator.comparingInt(OffsetAndEpoch::epoch).thenComparingLong(OffsetAndEpoch::offset);

    private static final Pattern SEGMENT = Pattern.compile("0\\d{19}\\.log");
    private static final Pattern SNAPSHOT = Pattern.compile("0\\d{19}-[01]\\d{9}\\.checkpoint");
    private static final Pattern KNOWN_EPOCH = Pattern.compile("\"leaderEpoch\":(\\d{1,10})");
    private static final int OFFSET_DIGITS = 20;
    private static final OffsetAndEpoch START = new OffsetAndEpoch(0, 0);

    private final String name;
    private final Path log;
    private final Optional<MetaProperties> identity;
    private final Map<Path, Long> files = new LinkedHashMap<>();
    private final List<String> damage = new ArrayList<>();
    private Contents contents = new Contents();
    private OffsetAndEpoch snapshot = START;
    private OffsetAndEpoch end = START;
    private OffsetAndEpoch history = START;

    /**
     * @param name the copy as the operator knows it
     * @param log  the directory of the segments, which need not exist
     */
    MetadataCopy(String name, Path log) throws IOException {
        this.name = name;
        this.log = log;
        identity = identity(log.getParent());
        List<Path> snapshots = list(SNAPSHOT);
        readSnapshot(snapshots);
        readSegments(list(SEGMENT));
        snapshots.stream().filter(file -> offsetOf(file) > end.offset())
            .forEach(file -> damage.add("snapshot " + file.getFileName() + " is unreadable"));
        committed().filter(change -> !mayHave(change)).ifPresent(change -> damage.add("it lacks the change at offset "
            + change.offset() + " of epoch " + change.epoch() + ", which its node saw committed"));
    }

    /** The meta.properties of a directory, if it has the file. */
    static Optional<MetaProperties> identity(Path directory) throws IOException {
        Path file = directory.resolve(MetaPropertiesEnsemble.META_PROPERTIES_NAME);
        if (Files.notExists(file)) {
            return Optional.empty();
        }
        try (InputStream in = Files.newInputStream(file)) {
            Properties properties = new Properties();
            properties.load(in);
            return Optional.of(new MetaProperties.Builder(properties).build());
        } catch (RuntimeException e) {
            throw new IOException(file + " is invalid: " + e.getMessage(), e);
        }
    }

    private List<Path> list(Pattern names) throws IOException {
        try (Stream<Path> all = Files.notExists(log) ? Stream.empty() : Files.list(log)) {
            return all.filter(file -> names.matcher(file.getFileName().toString()).matches()).sorted().toList();
        }
    }

    private static long offsetOf(Path file) {
        return Long.parseUnsignedLong(file.getFileName().toString().substring(0, OFFSET_DIGITS));
    }

    /** The snapshot at offset 0 comes from formatting, and the first leader copies it into the log. */
    private void readSnapshot(List<Path> snapshots) throws IOException {
        for (int index = snapshots.size() - 1; index >= 0 && offsetOf(snapshots.get(index)) > 0; index--) {
            Path file = snapshots.get(index);
            Contents found = new Contents();
            Batches.Valid valid = Batches.read(file, found::add);
            if (!valid.isDamaged() && found.hasFooter()) {
                String epoch = file.getFileName().toString().split("[-.]")[1];
                snapshot = new OffsetAndEpoch(offsetOf(file), Integer.parseInt(epoch));
                contents = found;
                files.put(file, valid.bytes());
                return;
            }
        }
    }

    private void readSegments(List<Path> all) throws IOException {
        long first = all.stream().mapToLong(MetadataCopy::offsetOf).filter(base -> base <= snapshot.offset()).max()
            .orElse(snapshot.offset());
        end = new OffsetAndEpoch(first, 0);
        history = snapshot;
        Map<Path, Long> segments = new LinkedHashMap<>();
        for (Path file : all.stream().filter(each -> offsetOf(each) >= first).toList()) {
            if (offsetOf(file) != end.offset()) {
                damage.add("offsets " + end.offset() + " to " + (offsetOf(file) - 1) + " are missing, so segment "
                    + file.getFileName() + " is unusable");
                break;
            }
            Batches.Valid valid = Batches.read(file, this::append);
            if (valid.bytes() > 0) {
                segments.put(file, valid.bytes());
            }
            if (valid.isDamaged()) {
                damage.add("segment " + file.getFileName() + " is unreadable from offset " + end.offset());
                break;
            }
        }
        // A node that stops while it fetches a snapshot can still have the log that the snapshot replaces.
        if (end.offset() > snapshot.offset() && end.epoch() >= snapshot.epoch() || end.equals(snapshot)) {
            files.putAll(segments);
        } else {
            end = snapshot;
        }
    }

    /** The checksum of a batch covers neither its offset nor its epoch. */
    private boolean append(Batch<ApiMessageAndVersion> batch) {
        if (batch.baseOffset() != end.offset() || batch.epoch() < end.epoch()) {
            return false;
        }
        end = new OffsetAndEpoch(batch.lastOffset() + 1, batch.epoch());
        if (end.offset() > snapshot.offset() && end.epoch() >= snapshot.epoch()) {
            contents.addFromLog(batch);
            history = Contents.isOnlyMembership(batch) ? history : end;
        }
        return true;
    }

    String name() {
        return name;
    }

    Optional<String> clusterId() {
        return identity.flatMap(MetaProperties::clusterId);
    }

    boolean hasMetadata() {
        return contents.hasMetadata();
    }

    /** False for the log of controllers that were formatted as a new quorum, whose epoch and end say nothing. */
    boolean hasTopics() {
        return contents.topics() > 0;
    }

    Contents contents() {
        return contents;
    }

    /** The offset after the last usable record, and that record's epoch. */
    OffsetAndEpoch end() {
        return end;
    }

    /** The end without the records of a rescue whose quorum has never run. */
    OffsetAndEpoch history() {
        return history;
    }

    /** The usable files, and the length of the usable part of each. */
    Map<Path, Long> files() {
        return files;
    }

    /** Evidence that the node once had more records than are usable. */
    List<String> damage() {
        return damage;
    }

    /** The last change that the node's metadata guard knows to be committed. */
    Optional<OffsetAndEpoch> committed() {
        return clusterId().flatMap(id -> new CommitFile(log.getParent(), id).read());
    }

    /** False if the copy ends before this record. */
    boolean mayHave(OffsetAndEpoch record) {
        return record.offset() < end.offset() && record.epoch() <= end.epoch();
    }

    /** The highest epoch that the node has seen. Failed elections raise it without writing a record. */
    long highestEpoch() throws IOException {
        Path file = log.resolve(FileQuorumStateStore.DEFAULT_FILE_NAME);
        Matcher known = KNOWN_EPOCH.matcher(
            Files.exists(file) ? new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1) : "");
        return Math.max(end.epoch(), known.find() ? Long.parseLong(known.group(1)) : 0);
    }

    String describe() {
        List<String> lines = new ArrayList<>(List.of(name));
        identity.ifPresent(node -> lines.add("Node:       " + node.nodeId().orElse(-1) + " of cluster "
            + node.clusterId().orElse("unknown")));
        if (hasMetadata()) {
            lines.add("Epoch:      " + end.epoch());
            lines.add("End offset: " + end.offset());
            lines.add("Last write: " + Instant.ofEpochMilli(contents.lastWriteMs()).truncatedTo(ChronoUnit.SECONDS));
            lines.add("Topics:     " + contents.topics());
            lines.add("Voters:     " + contents.voters());
            if (!hasTopics()) {
                lines.add("Warning:    If the cluster had topics, this is the log of a new, empty quorum. Skip it.");
            }
        } else {
            lines.add("It has no usable metadata.");
        }
        damage.forEach(text -> lines.add("Damage:     " + text));
        return String.join(System.lineSeparator() + "  ", lines);
    }
}
