// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.recover;

import io.rackspan.prediction.Verdict;
import io.rackspan.protocol.RecoveryStatus.Conflict;
import io.rackspan.protocol.RecoveryStatus.Replica;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.recover.RecoveryClient.Snapshot;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** The JSON output of the recover command. A value that is not known is null. */
final class RecoverDocument {

    private RecoverDocument() {
    }

    static Map<String, Object> of(Verdict answer, Snapshot snapshot, List<ElectionOutcome> outcomes,
                                  RecoverOptions options) {
        Map<String, Object> document = Output.document("recover", answer);
        document.put("dryRun", options.elect() && !options.changesCluster());
        document.put("warning", snapshot.warning());
        document.put("partitionsChecked", snapshot.partitions());
        document.put("partitions", outcomes.stream().map(RecoverDocument::partition).toList());
        return document;
    }

    private static Map<String, Object> partition(ElectionOutcome outcome) {
        LeaderlessPartition partition = outcome.partition();
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("topic", partition.id().topic());
        fields.put("partition", partition.id().partition());
        fields.put("finding", partition.finding());
        fields.put("replicas", partition.replicas().stream().map(broker -> replica(partition, broker)).toList());
        fields.put("awaited", partition.awaited());
        fields.put("complete", partition.complete());
        fields.put("candidate", partition.candidate() < 0 ? null : partition.candidate());
        fields.put("conflicts", partition.conflicts().stream().map(RecoverDocument::conflict).toList());
        fields.put("action", outcome.action());
        fields.put("leader", outcome.leader() < 0 ? null : outcome.leader());
        fields.put("emptyDisk", outcome.isEmptyDisk());
        fields.put("error", outcome.error());
        return fields;
    }

    private static Map<String, Object> conflict(Conflict conflict) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("broker", conflict.replica());
        fields.put("fromOffset", conflict.offset());
        return fields;
    }

    /** The fields of one replica, which are also the columns of the text output. */
    static Map<String, Object> replica(LeaderlessPartition partition, int broker) {
        Optional<Replica> replica = partition.replica(broker);
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("broker", broker);
        fields.put("running", replica.map(Replica::isAlive).orElse(partition.running().contains(broker)));
        fields.put("disk", replica.map(found -> found.disk().name().toLowerCase(Locale.ROOT)).orElse(null));
        fields.put("lastEpoch", replica.map(Replica::lastEpoch).filter(epoch -> epoch >= 0).orElse(null));
        fields.put("logEnd", replica.map(Replica::endOffset).filter(offset -> offset >= 0).orElse(null));
        return fields;
    }
}
