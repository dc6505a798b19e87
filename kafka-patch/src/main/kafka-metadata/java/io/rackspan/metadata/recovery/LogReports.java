// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.recovery;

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

/** The {@link LogReport}s in a broker heartbeat. A broker repeats a report until the metadata has it or a leader. */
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

    /** Adds the reports to a heartbeat, as a broker before 4.3.1-6 does. */
    public static void into(List<Entry> entries, BrokerHeartbeatRequestData heartbeat) {
        into(entries, List.of(), heartbeat);
    }

    /**
     * Adds the reports to a heartbeat. Without reports the heartbeat stays as it is.
     *
     * @param provenEpochs the broker epochs of the processes whose data the broker provably still has
     */
    public static void into(List<Entry> entries, List<Long> provenEpochs, BrokerHeartbeatRequestData heartbeat) {
        if (!entries.isEmpty()) {
            FIELD.write(heartbeat, entries, (list, out) -> {
                TaggedField.writeList(out, list, Entry::write);
                TaggedField.writeList(out, provenEpochs, (epoch, epochs) -> epochs.writeLong(epoch));
            });
        }
    }

    /** The broker epochs that the proof in a heartbeat's reports covers. Empty if the broker does not list them. */
    public static List<Long> provenEpochs(BrokerHeartbeatRequestData heartbeat) {
        return FIELD.read(heartbeat, List.of(), in -> {
            TaggedField.readList(in, Entry::read);
            return TaggedField.readList(in, DataInput::readLong);
        });
    }

    /**
     * The report as it counts for a partition. A volume that went back to an earlier process has a valid proof for that
     * process, so the proof counts only if it includes the one in which the replica was last complete.
     */
    public static LogReport checked(LogReport report, List<Long> provenEpochs, PartitionRegistration partition) {
        Departure departure = partition.recovery.departure(report.replica());
        return departure == null || provenEpochs.isEmpty() || provenEpochs.contains(departure.brokerEpoch()) ? report
            : report.withoutProof();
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
