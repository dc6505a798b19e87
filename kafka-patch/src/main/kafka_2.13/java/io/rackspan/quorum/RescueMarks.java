// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.internals.Topic;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The traces by which a node recognizes a rescue of the quorum: a jump of the epoch, and two directories. */
public final class RescueMarks {

    public static final String COMMAND = "kafka-metadata-rescue.sh";
    public static final String PAGE = "docs/operations/controllers.md";
    public static final String LOG = Topic.CLUSTER_METADATA_TOPIC_PARTITION.toString();

    /** The new log while it is written. The old log is still complete. */
    public static final String PARTIAL = LOG + ".partial";

    /** The complete new log. The old log has a backup, and may be partly deleted. */
    public static final String RESCUED = LOG + ".rescued";

    /** A rescue raises the epoch by at least this much. Half of it would take months of failing elections. */
    public static final int EPOCH_JUMP = 20_000_000;

    private RescueMarks() {
    }

    static boolean isRescueBetween(int earlierEpoch, int laterEpoch) {
        return laterEpoch - earlierEpoch >= EPOCH_JUMP / 2;
    }

    static void requireFinished(Path metadataDirectory) {
        for (String name : List.of(PARTIAL, RESCUED)) {
            if (Files.exists(metadataDirectory.resolve(name))) {
                throw new KafkaException("A rescue of the controller quorum was interrupted and has left "
                    + metadataDirectory.resolve(name) + ". Run " + COMMAND + " again with the same arguments.");
            }
        }
    }
}
