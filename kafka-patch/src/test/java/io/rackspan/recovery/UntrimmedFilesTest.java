// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.storage.internals.checkpoint.CleanShutdownFileHandler;
import org.apache.kafka.storage.internals.log.LogSegment;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Files;
import java.nio.file.StandardOpenOption;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** Kafka shortens a segment's files without a flush, so a power cut after a roll or a clean stop can undo that. */
final class UntrimmedFilesTest extends LogOnDisk {

    @ParameterizedTest
    @CsvSource({"3,.timeindex,true", "6,.timeindex,true", "3,.timeindex,false", "3,.index,true", "6,.index,true",
        "6,.log,true"})
    void recordsStayReadableAndDoNotExpire(long segment, String suffix, boolean clean) throws Exception {
        writeThreeSegments();
        log.close();
        if (clean) {
            new CleanShutdownFileHandler(directory.toString()).write(1);
        }
        recoveryPoint = clean ? 9 : 6;
        Files.write(file(segment, suffix), new byte[240], StandardOpenOption.APPEND);
        start(clean);
        append(0, 9, 10);
        log.updateHighWatermark(10);
        for (LogSegment each : log.logSegments()) {
            assertEquals(time.milliseconds(), each.largestTimestamp());
        }
        for (long offset = 0; offset < 10; offset++) {
            assertEquals(offset,
                log.read(offset, 1, FetchIsolation.LOG_END, true).records.batchIterator().next().baseOffset());
        }
    }
}
