// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.drain;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Tells autopilots which brokers are drained. Each has an entry among the cluster's default settings, which brokers
 * ignore. The id is in the name, because Kafka does not describe the value of a setting that it does not know.
 */
public final class DrainMarks {

    private static final String PREFIX = "rackspan.drained.";
    private static final Pattern NAME = Pattern.compile(Pattern.quote(PREFIX) + "(\\d{1,10})");
    private static final ConfigResource CLUSTER = new ConfigResource(ConfigResource.Type.BROKER, "");

    private DrainMarks() {
    }

    public static SortedSet<Integer> in(Config clusterDefaults) {
        return clusterDefaults.entries().stream().map(entry -> NAME.matcher(entry.name())).filter(Matcher::matches)
            .map(name -> (int) Long.parseLong(name.group(1))).collect(Collectors.toCollection(TreeSet::new));
    }

    static void set(Admin admin, Set<Integer> brokers, boolean isDrained)
            throws ExecutionException, InterruptedException {
        Set<Integer> marked = in(admin.describeConfigs(List.of(CLUSTER)).all().get().get(CLUSTER));
        List<AlterConfigOp> changes = brokers.stream().filter(id -> marked.contains(id) != isDrained)
            .map(id -> new AlterConfigOp(new ConfigEntry(PREFIX + id, "true"), isDrained ? OpType.SET : OpType.DELETE))
            .toList();
        if (!changes.isEmpty()) {
            admin.incrementalAlterConfigs(Map.of(CLUSTER, changes)).all().get();
        }
    }
}
