// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.drain;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;

import io.rackspan.failover.DrainMark;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Reads and writes the {@link DrainMark}s, which tell autopilots and the controller which brokers are drained. */
public final class DrainMarks {

    private static final Pattern NAME = Pattern.compile(Pattern.quote(DrainMark.PREFIX) + "(\\d{1,10})");
    private static final ConfigResource CLUSTER = new ConfigResource(ConfigResource.Type.BROKER, "");

    private DrainMarks() {
    }

    public static SortedSet<Integer> in(Config clusterDefaults) {
        return clusterDefaults.entries().stream().map(entry -> NAME.matcher(entry.name())).filter(Matcher::matches)
            .map(name -> (int) Long.parseLong(name.group(1))).collect(Collectors.toCollection(TreeSet::new));
    }

    static void set(Admin admin, Set<Integer> brokers, boolean isDrained, boolean isForced)
            throws ExecutionException, InterruptedException {
        Set<Integer> marked = in(admin.describeConfigs(List.of(CLUSTER)).all().get().get(CLUSTER));
        List<AlterConfigOp> changes = brokers.stream().filter(id -> isDrained || marked.contains(id))
            .map(id -> new AlterConfigOp(new ConfigEntry(DrainMark.PREFIX + id, isForced ? DrainMark.FORCED : "true"),
                isDrained ? OpType.SET : OpType.DELETE))
            .toList();
        if (!changes.isEmpty()) {
            admin.incrementalAlterConfigs(Map.of(CLUSTER, changes)).all().get();
        }
    }
}
