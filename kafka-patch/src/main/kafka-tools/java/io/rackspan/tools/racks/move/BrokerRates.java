// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.server.config.QuotaConfig;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Sets and restores the follower throttle of brokers.
 *
 * <p>With each rate it stores a mark, {@code rackspan.throttle.RATE.FORMER}, which brokers ignore. A later run can
 * thereby tell its own throttle from that of others, and restore the former one. The numbers are in the name, because
 * Kafka does not describe the value of a setting that it does not know.
 */
record BrokerRates(Admin admin) {

    private static final String RATE = QuotaConfig.FOLLOWER_REPLICATION_THROTTLED_RATE_CONFIG;
    private static final String PREFIX = "rackspan.throttle.";
    private static final String NONE = "none";
    private static final Pattern MARK = Pattern.compile(Pattern.quote(PREFIX) + "(\\d+|none)\\.(\\d+|none)");

    /**
     * The throttle of one broker.
     *
     * @param value     the broker's own rate, or "none"
     * @param isLimited true if it has a rate, which may be the cluster's default
     */
    record Rate(int broker, String value, boolean isLimited, List<String> marks) {

        boolean isMarked() {
            return !marks.isEmpty();
        }

        /** The rate before this tool changed it. That is the present one if somebody else has set it since. */
        String former() {
            return marks.stream().map(MARK::matcher).filter(mark -> mark.matches() && mark.group(1).equals(value))
                .map(mark -> mark.group(2)).findFirst().orElse(value);
        }

        /** True if the present rate is one that this tool has set in place of another. */
        boolean isReplaced() {
            return !former().equals(value);
        }

        boolean isForeign() {
            return isLimited && !isReplaced();
        }

        /** The change that sets a rate and its mark. */
        List<AlterConfigOp> set(String rate) {
            String mark = PREFIX + rate + "." + former();
            List<AlterConfigOp> changes = new ArrayList<>(List.of(change(RATE, rate), change(mark, "true")));
            marks.stream().filter(each -> !each.equals(mark)).forEach(each -> changes.add(change(each, NONE)));
            return changes;
        }

        /** The change that sets the former rate and removes the marks. */
        List<AlterConfigOp> restore() {
            return Stream.concat(Stream.of(change(RATE, former())), marks.stream().map(each -> change(each, NONE)))
                .toList();
        }
    }

    List<Rate> read(Collection<Integer> brokers) throws ExecutionException, InterruptedException {
        var configs = admin.describeConfigs(brokers.stream().map(BrokerRates::resource).toList()).all().get();
        return brokers.stream().map(broker -> rate(broker, configs.get(resource(broker)))).toList();
    }

    static Rate rate(int broker, Config config) {
        ConfigEntry entry = config.get(RATE);
        boolean isLimited = entry != null && entry.value() != null && entry.source() != ConfigSource.DEFAULT_CONFIG;
        boolean isOwn = isLimited && entry.source() == ConfigSource.DYNAMIC_BROKER_CONFIG;
        return new Rate(broker, isOwn ? Long.valueOf(entry.value().trim()).toString() : NONE, isLimited,
            config.entries().stream().map(ConfigEntry::name).filter(name -> MARK.matcher(name).matches()).toList());
    }

    void change(Map<Integer, List<AlterConfigOp>> changes) throws ExecutionException, InterruptedException {
        Map<ConfigResource, Collection<AlterConfigOp>> request = new HashMap<>();
        changes.forEach((broker, own) -> request.put(resource(broker), own));
        admin.incrementalAlterConfigs(request).all().get();
    }

    private static AlterConfigOp change(String name, String value) {
        return value.equals(NONE) ? new AlterConfigOp(new ConfigEntry(name, ""), OpType.DELETE)
            : new AlterConfigOp(new ConfigEntry(name, value), OpType.SET);
    }

    private static ConfigResource resource(int broker) {
        return new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(broker));
    }
}
