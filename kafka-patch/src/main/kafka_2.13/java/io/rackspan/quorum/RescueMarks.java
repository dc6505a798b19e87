// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.internals.Topic;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** The traces by which a node recognizes a rescue of the quorum: a jump of the epoch, directories and a file. */
public final class RescueMarks {

    public static final String COMMAND = "kafka-metadata-rescue.sh";
    public static final String PAGE = "docs/operations/controllers.md";
    static final String TWO_QUORUMS = "'Two quorums' in " + PAGE;
    public static final String LOG = Topic.CLUSTER_METADATA_TOPIC_PARTITION.toString();

    /** The new log while it is written. The old log is still complete. */
    public static final String PARTIAL = LOG + ".partial";

    /** The complete new log. The old log has a backup, and may be partly deleted. */
    public static final String RESCUED = LOG + ".rescued";

    /** A file in the new log, whose name has the voter and the epoch of the rescue. */
    private static final String VOTER = "rackspan-rescue-%d-%d";

    /** A rescue raises the epoch by at least this much. Half of it would take months of failing elections. */
    public static final int EPOCH_JUMP = 20_000_000;

    private RescueMarks() {
    }

    public static String voterFile(int nodeId, int epoch) {
        return String.format(Locale.ROOT, VOTER, nodeId, epoch);
    }

    /** True if this node was rebuilt and has not led since, which would have added a later epoch to its log. */
    static boolean isNewVoter(Path metadataDirectory, int nodeId, int lastEpoch) {
        return Files.exists(metadataDirectory.resolve(LOG).resolve(voterFile(nodeId, lastEpoch)));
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
