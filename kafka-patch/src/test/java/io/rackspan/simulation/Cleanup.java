// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** The steps that delete committed records on purpose, which ends their promise. */
final class Cleanup {

    private Cleanup() { }

    /** The same steps with some of these in between. */
    static List<Step> mixedInto(List<Step> steps, Random random, Setup setup) {
        List<Step.Kind> kinds = List.of(Step.Kind.RETENTION, Step.Kind.DELETE_RECORDS, Step.Kind.COMPACT);
        int first = random.nextInt(kinds.size());
        int distance = List.of(3, 10, 30).get(random.nextInt(3));
        List<Step> mixed = new ArrayList<>();
        for (Step step : steps) {
            mixed.add(step);
            if (random.nextInt(distance) == 0) {
                mixed.add(new Step(kinds.get(random.nextInt(first, kinds.size())), 1 + random.nextInt(setup.brokers()),
                    random.nextInt(1 << 20), step.partition()));
            }
        }
        return mixed;
    }

    /** Moves the log start, with an even choice up to the high watermark. Followers adopt that of their leader. */
    static String deleteStart(HostedReplica replica, int choice) {
        int committed = committed(replica);
        if (committed == 0) {
            return null;
        }
        int start = replica.disk.start + (choice % 2 == 0 ? committed : 1 + (choice >> 1) % committed);
        for (Disk.Entry entry : replica.disk.entries.subList(0, start)) {
            replica.set.promises.deleted(entry);
            replica.set.guarantee.deletions.request(replica, entry);
        }
        replica.partition().memory().deleteBelow(start);
        return replica.id + " deletes its records below " + start;
    }

    /** Removes one record that a later committed one supersedes. */
    static String compact(HostedReplica replica, int choice) {
        int committed = committed(replica);
        if (committed < 2 || !replica.disk.entries.get(replica.disk.start + committed - 1).exists()) {
            return null;
        }
        int offset = replica.disk.start + choice % (committed - 1);
        replica.set.promises.deleted(replica.disk.entries.get(offset));
        replica.disk.delete(offset, offset + 1);
        return replica.id + " compacts offset " + offset;
    }

    private static int committed(HostedReplica replica) {
        return replica == null || replica.partition() == null ? 0
            : (int) replica.partition().memory().highWatermark() - replica.disk.start;
    }
}
