// SPDX-License-Identifier: Apache-2.0
package io.rackspan.storage;

import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.storage.ValidGaps.Gap;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;

/** Finds the files of an open log that somebody has deleted or cut. */
public final class DeletedFiles {

    private static final Logger LOG = LoggerFactory.getLogger(DeletedFiles.class);

    private final LogDamage damage;
    private long folderModifiedMs = -1;

    DeletedFiles(LogDamage damage) {
        this.damage = damage;
    }

    /** @param always false to look only if the folder has changed, which a deletion does and a cut does not */
    public void check(boolean always) throws IOException {
        long modifiedMs = damage.log.dir().lastModified();
        if (!always && modifiedMs == folderModifiedMs) {
            return;
        }
        folderModifiedMs = modifiedMs;
        for (LogSegment segment : damage.local.segments().values()) {
            // Without the lock, this also sees the files that Kafka is renaming.
            if (isIncomplete(segment)) {
                synchronized (damage.lock) {
                    check(segment);
                }
            }
        }
    }

    private static boolean isIncomplete(LogSegment segment) {
        int size = segment.size();
        File file = segment.log().file();
        return size == 0 ? !file.exists() : file.length() < size;
    }

    /** Call it under the log's lock. */
    void check(LogSegment segment) throws IOException {
        UnifiedLog log = damage.log;
        long base = segment.baseOffset();
        if (!isIncomplete(segment) || damage.isClosed() || damage.local.segments().get(base).orElse(null) != segment) {
            return;
        }
        if (Files.notExists(log.dir().toPath())) {
            // This fails if the whole log directory is gone, which Kafka handles.
            Files.createDirectory(log.dir().toPath());
        }
        SegmentList.createMissingFiles(log.dir(), base);
        if (segment.log().channel().size() < segment.size()) {
            damage.add(new Gap(base, damage.endOf(base)), segment.log().file().getName() + " was cut");
        } else if (damage.unlinked.add(base)) {
            LOG.warn("{} was deleted while the broker has it open. The broker writes it again. To free space, lower "
                + "the topic's retention or use kafka-delete-records.sh.", segment.log().file());
            restoreSmallFiles();
        }
    }

    private void restoreSmallFiles() {
        UnifiedLog log = damage.log;
        log.partitionMetadataFile().filter(file -> !file.exists()).ifPresent(file -> {
            log.topicId().ifPresent(file::record);
            file.maybeFlush();
            // Assigning a known epoch only writes the checkpoint.
            log.leaderEpochCache().latestEntry().ifPresent(entry -> log.leaderEpochCache().assign(List.of(entry)));
        });
        if (!new File(log.dir(), SegmentList.FILE_NAME).exists()) {
            damage.rewriteList();
        }
    }
}
