// SPDX-License-Identifier: Apache-2.0
package io.rackspan.prediction;

import io.rackspan.common.Rule;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;

import java.util.List;

/** Corrects a prediction for full and hung disks. Their replicas stay in sync while idle, but store no next write. */
public final class BlockedDisks {

    private BlockedDisks() {
    }

    /** The prediction is unchanged unless the view {@linkplain ClusterView#withBlockedDisks knows of such disks}. */
    public static Prediction apply(ClusterView view, Topic topic, Partition partition, Prediction predicted) {
        List<Integer> able = view.ableToStore(predicted.isr());
        List<Integer> blocked =
            predicted.isr().stream().filter(replica -> view.isAlive(replica) && !able.contains(replica)).toList();
        if (blocked.isEmpty() || predicted.writable() == Verdict.NO) {
            return predicted;
        }
        // Only early failover replaces a leader whose disk hangs.
        boolean mayKeepLeading = blocked.contains(predicted.leader())
            && !Rule.EARLY_FAILOVER.applies(view.level(), view.declaredMinRacks(topic) > 1, true);
        Verdict leaderStores = able.isEmpty() ? Verdict.NO : mayKeepLeading ? Verdict.UNKNOWN : Verdict.YES;
        Verdict stores = leaderStores.and(Verdict.of(new LeaderRule(view, topic, partition).refusal(able) == null));
        if (stores == Verdict.YES) {
            return predicted;
        }
        return new Prediction(predicted.topic(), predicted.partition(), predicted.leader(), predicted.isr(),
            predicted.writable().and(stores), predicted.writableFew().and(stores),
            predicted.writableOne().and(leaderStores), predicted.readable(), predicted.visible().and(stores),
            predicted.electable(), predicted.safe(), predicted.safeFew(), predicted.refusal(),
            "writes depend on brokers " + blocked + ", which have a full or hung disk"
                + (predicted.reason().isEmpty() ? "" : "; " + predicted.reason()));
    }
}
