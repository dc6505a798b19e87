// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;

import io.rackspan.protocol.TaggedField;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.List;

/** The {@link LogReport}s in a broker heartbeat. A broker repeats a report until it sees it in the metadata. */
public final class LogReports {

    /** The number of reports in one heartbeat at most. The rest follows in the next one. */
    public static final int MAX_PER_HEARTBEAT = 2_000;

    private static final TaggedField FIELD = new TaggedField(10_000);

    /**
     * The report for one partition.
     *
     * @param leaderEpoch the epoch in which the partition has no leader
     * @param directory   the log directory that holds the log
     */
    public record Entry(Uuid topicId, int partition, int leaderEpoch, Uuid directory, LogReport report) {

        private void write(DataOutput out) throws IOException {
            writeUuid(out, topicId);
            out.writeInt(partition);
            out.writeInt(leaderEpoch);
            writeUuid(out, directory);
            report.write(out);
        }

        private static Entry read(DataInput in) throws IOException {
            return new Entry(readUuid(in), in.readInt(), in.readInt(), readUuid(in), LogReport.read(in));
        }
    }

    private LogReports() { }

    /** True if, according to this metadata, the controller needs a report from this broker and would accept it. */
    public static boolean due(MetadataImage image, Uuid topicId, int partitionId, int brokerId, long brokerEpoch) {
        TopicImage topic = image.topics().getTopic(topicId);
        PartitionRegistration partition = topic == null ? null : topic.partitions().get(partitionId);
        return partition != null && !partition.hasLeader()
            && RecoveryRules.of(image, topic.name()).needsReport(partition, brokerId, brokerEpoch);
    }

    /** Adds the reports to a heartbeat. Without reports the heartbeat stays as it is. */
    public static void into(List<Entry> entries, BrokerHeartbeatRequestData heartbeat) {
        if (!entries.isEmpty()) {
            FIELD.write(heartbeat, entries, (list, out) -> TaggedField.writeList(out, list, Entry::write));
        }
    }

    public static List<Entry> in(BrokerHeartbeatRequestData heartbeat) {
        return FIELD.read(heartbeat, List.of(), in -> TaggedField.readList(in, Entry::read));
    }

    static void writeUuid(DataOutput out, Uuid id) throws IOException {
        out.writeLong(id.getMostSignificantBits());
        out.writeLong(id.getLeastSignificantBits());
    }

    static Uuid readUuid(DataInput in) throws IOException {
        return new Uuid(in.readLong(), in.readLong());
    }
}
