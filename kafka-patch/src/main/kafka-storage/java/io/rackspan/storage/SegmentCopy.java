// SPDX-License-Identifier: Apache-2.0
package io.rackspan.storage;

import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.storage.internals.log.DirectorySpace;
import org.apache.kafka.storage.internals.log.LocalLog;
import org.apache.kafka.storage.internals.log.LogFileUtils;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.LogSegments;
import org.apache.kafka.storage.internals.log.ProducerStateManager;
import org.apache.kafka.storage.internals.log.RollParams;
import org.apache.kafka.storage.internals.log.SnapshotFile;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.storage.ValidGaps.Gap;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * New segments for a range of offsets below the active segment. They replace the old ones as those of the cleaner do,
 * so a crash leaves either the old or the new ones. The cleaner must not work on the log meanwhile.
 */
public final class SegmentCopy implements AutoCloseable {

    /** Stays free on a disk that has no reserve. */
    private static final long MIN_FREE_BYTES = 64 << 20;
    private static final int SPACE_CHECK_BYTES = 1 << 20;

    private final LogDamage damage;
    private final UnifiedLog log;
    private final Gap range;
    private final int removals;
    private final List<LogSegment> replaced;
    private final List<LogSegment> written = new ArrayList<>();
    private final File snapshots;
    private int uncheckedBytes = SPACE_CHECK_BYTES;
    private boolean hasTransactions;
    private boolean isInstalled;

    /** The segments whose base offsets are in the range are replaced. */
    public SegmentCopy(LogDamage damage, Gap range) throws IOException {
        this.damage = damage;
        this.log = damage.log;
        this.range = range;
        this.snapshots = new File(log.dir(), "rackspan-repair");
        synchronized (damage.lock) {
            this.removals = damage.removals;
            this.replaced = List.copyOf(damage.local.segments()
                .filter(segment -> segment.baseOffset() >= range.from() && segment.baseOffset() < range.to()));
        }
        Utils.delete(snapshots);
        startSegment(range.from());
    }

    public List<LogSegment> replaced() {
        return replaced;
    }

    /** True if this batch would begin another segment. */
    public boolean isFullBefore(RecordBatch batch) throws IOException {
        LogSegment last = last();
        return batch.baseOffset() > last.baseOffset() && last.shouldRoll(new RollParams(Long.MAX_VALUE,
            log.config().segmentSize(), batch.maxTimestamp(), batch.lastOffset(), batch.sizeInBytes(), 0));
    }

    public void add(RecordBatch batch) throws IOException {
        requireSpace(batch.sizeInBytes());
        if (isFullBefore(batch)) {
            startSegment(batch.baseOffset());
        }
        ByteBuffer bytes = ByteBuffer.allocate(batch.sizeInBytes());
        batch.writeTo(bytes);
        last().append(batch.lastOffset(), MemoryRecords.readableRecords(bytes.flip()));
        hasTransactions |= batch.isTransactional();
    }

    /** A copy stops before any client is rejected. */
    private void requireSpace(int bytes) throws IOException {
        uncheckedBytes += bytes;
        if (uncheckedBytes < SPACE_CHECK_BYTES) {
            return;
        }
        uncheckedBytes = 0;
        if (damage.isClosed()) {
            throw new IOException("the log is closed");
        }
        DirectorySpace space = DirectorySpace.of(log.parentDir());
        int needed = bytes + SPACE_CHECK_BYTES;
        if (space != null && space.state().isEnforced()
            ? !space.measure().leavesRoomFor(DirectorySpace.Use.CLIENT, needed)
            : log.dir().getUsableSpace() < MIN_FREE_BYTES + needed) {
            throw new IOException("the disk has no room for the copy; free space or enlarge the volume");
        }
    }

    /** Keeps the old files, from which a person may be able to read more. Returns their folder. */
    public Path setAside() throws IOException {
        Path folder = Files.createDirectories(log.dir().toPath().resolve(Holes.SET_ASIDE));
        for (LogSegment segment : replaced) {
            Path file = segment.log().file().toPath();
            Path kept = Files.createTempDirectory(folder, "corrupt-").resolve(file.getFileName());
            try {
                Files.createLink(kept, file);
            } catch (IOException | UnsupportedOperationException e) {
                Files.copy(file, kept);
            }
        }
        return folder;
    }

    /**
     * Puts the new segments into the log, unless it has changed.
     *
     * @param remaining the damage that is left in the range
     */
    public boolean install(List<Gap> remaining) throws IOException {
        if (hasTransactions || log.remoteLogEnabled()) {
            deriveProducerState();
        }
        for (LogSegment segment : written) {
            segment.onBecomeInactiveSegment();
            segment.flush();
            if (segment.size() == 0) {
                segment.setLastModified(0);
            }
        }
        synchronized (damage.lock) {
            if (damage.isClosed() || damage.removals != removals) {
                return false;
            }
            // An empty segment is useful only as the start of a tiered log.
            if (!replaced.isEmpty() || last().size() > 0 || log.remoteLogEnabled()) {
                replace();
            }
            damage.unlinked.subSet(range.from(), range.to()).clear();
            damage.set(range, remaining);
            return true;
        }
    }

    private void replace() throws IOException {
        LogSegments segments = damage.local.segments();
        for (LogSegment segment : replaced) {
            SegmentList.createMissingFiles(log.dir(), segment.baseOffset());
        }
        damage.unlist(range.from(), range.to(), true);
        isInstalled = true;
        try {
            LocalLog.replaceSegments(segments, written, replaced, log.dir(), log.topicPartition(), log.config(),
                damage.local.scheduler(), log.logDirFailureChannel(), "", false);
        } catch (IOException e) {
            log.logDirFailureChannel().maybeAddOfflineLogDir(log.parentDir(), "Error while repairing " + log.dir(), e);
            throw e;
        }
        // Kafka drops a new segment that has the base offset of an old one, unless it is the first.
        written.forEach(segments::add);
        ProducerStateManager producers = log.producerStateManager();
        for (SnapshotFile snapshot : ProducerStateManager.listSnapshotFiles(snapshots)) {
            File target = LogFileUtils.producerSnapshotFile(log.dir(), snapshot.offset);
            if (!target.exists()) {
                Files.move(snapshot.file().toPath(), target.toPath());
            }
        }
        producers.removeStraySnapshots(segments.baseOffsets());
        // An open transaction and the high watermark remember positions in the old files.
        if (log.firstUnstableOffset().orElse(Long.MAX_VALUE) < range.to()) {
            producers.takeSnapshot();
            producers.updateMapEndOffset(0);
            UnifiedLog.rebuildProducerState(producers, segments, log.logStartOffset(), log.logEndOffset(),
                damage.local.time(), false, "");
        }
        if (log.highWatermark() <= range.to() || log.firstUnstableOffset().isPresent()) {
            log.updateHighWatermark(log.highWatermark());
        }
    }

    /** Writes the indexes of aborted transactions, and the snapshots that tiered storage uploads with a segment. */
    private void deriveProducerState() throws IOException {
        Files.createDirectories(snapshots.toPath());
        Optional<SnapshotFile> latest = ProducerStateManager.listSnapshotFiles(log.dir()).stream()
            .filter(snapshot -> snapshot.offset <= range.from()).max(Comparator.comparingLong(each -> each.offset));
        if (latest.isPresent()) {
            Files.copy(latest.get().file().toPath(), snapshots.toPath().resolve(latest.get().file().getName()));
        }
        ProducerStateManager current = log.producerStateManager();
        ProducerStateManager producers = new ProducerStateManager(log.topicPartition(), snapshots,
            current.maxTransactionTimeoutMs(), current.producerStateManagerConfig(), damage.local.time());
        LogSegments earlier = new LogSegments(log.topicPartition());
        damage.local.segments().filter(segment -> segment.baseOffset() < range.from()).forEach(earlier::add);
        UnifiedLog.rebuildProducerState(producers, earlier, 0, range.from(), damage.local.time(), false, "");
        for (LogSegment segment : written) {
            producers.updateMapEndOffset(segment.baseOffset());
            producers.takeSnapshot();
            if (segment.recover(producers, log.leaderEpochCache()) > 0) {
                throw new IOException("the copy in " + segment.log().file() + " is not valid");
            }
        }
    }

    private void startSegment(long baseOffset) throws IOException {
        written.add(LocalLog.createNewCleanedSegment(log.dir(), log.config(), baseOffset));
    }

    private LogSegment last() {
        return written.get(written.size() - 1);
    }

    @Override
    public void close() throws IOException {
        Utils.delete(snapshots);
        for (LogSegment segment : isInstalled ? List.<LogSegment>of() : written) {
            segment.deleteIfExists();
        }
    }
}
