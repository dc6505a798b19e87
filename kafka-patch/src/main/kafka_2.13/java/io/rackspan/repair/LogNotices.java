// SPDX-License-Identifier: Apache-2.0
package io.rackspan.repair;

import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.common.LogNotice;
import io.rackspan.storage.Gaps;
import io.rackspan.storage.Purges;
import io.rackspan.storage.ValidGaps.Gap;

import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Tells tools of damaged logs, of records that are gone, and of kept tombstones. */
public final class LogNotices {

    private static final int MAX_RANGES = 10;

    private LogNotices() { }

    /** Adds the notices if the request asks for them, and returns the directories. */
    public static List<DescribeLogDirsResult> into(List<DescribeLogDirsResult> directories,
                                                   DescribeLogDirsRequestData request,
                                                   Supplier<Collection<UnifiedLog>> logs) {
        if (request.topics() != null && request.topics().isEmpty()) {
            directories.forEach(directory -> LogNotice.into(directory, logs.get().stream()
                .filter(log -> log.damage() != null && log.parentDir().equals(directory.logDir()))
                .flatMap(LogNotices::of).toList()));
        }
        return directories;
    }

    private static Stream<LogNotice> of(UnifiedLog log) {
        String absent = Purges.of(log).keptFor().stream().map(String::valueOf).collect(Collectors.joining(", "));
        return Stream.of(notice(log, LogNotice.DAMAGED, describe(log.damage().gaps())),
                notice(log, LogNotice.GONE, describe(log.damage().gone())), notice(log, LogNotice.KEPT, absent))
            .filter(notice -> !notice.detail().isEmpty());
    }

    private static LogNotice notice(UnifiedLog log, String kind, String detail) {
        return new LogNotice(log.topicPartition().topic(), log.topicPartition().partition(), kind, detail);
    }

    private static String describe(List<Gap> gaps) {
        return gaps.size() <= MAX_RANGES ? Gaps.describe(gaps)
            : Gaps.describe(gaps.subList(0, MAX_RANGES)) + " and more";
    }
}
