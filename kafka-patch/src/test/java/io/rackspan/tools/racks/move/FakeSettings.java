// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsResult;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.DescribeConfigsResult;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.server.config.QuotaConfig;
import org.apache.kafka.storage.internals.log.ThrottledReplicaListValidator;

import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

/** The dynamic throttle settings of topics and brokers, behind an admin client. */
final class FakeSettings {

    static final String RATE = QuotaConfig.FOLLOWER_REPLICATION_THROTTLED_RATE_CONFIG;
    static final String FOLLOWERS = QuotaConfig.FOLLOWER_REPLICATION_THROTTLED_REPLICAS_CONFIG;
    static final String LEADERS = QuotaConfig.LEADER_REPLICATION_THROTTLED_REPLICAS_CONFIG;

    private final Map<ConfigResource, Map<String, String>> stored = new HashMap<>();

    Map<String, String> topic(String name) {
        return of(new ConfigResource(ConfigResource.Type.TOPIC, name));
    }

    Map<String, String> broker(int id) {
        return of(new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(id)));
    }

    Admin admin() {
        Admin admin = mock(Admin.class);
        when(admin.describeConfigs(any())).thenAnswer(call -> describe(call.getArgument(0)));
        when(admin.incrementalAlterConfigs(any())).thenAnswer(call -> alter(call.getArgument(0)));
        return admin;
    }

    private Map<String, String> of(ConfigResource resource) {
        return stored.computeIfAbsent(resource, __ -> new HashMap<>());
    }

    private DescribeConfigsResult describe(Collection<ConfigResource> resources) {
        Map<ConfigResource, KafkaFuture<Config>> responses = new HashMap<>();
        for (ConfigResource resource : resources) {
            Map<String, String> values = new HashMap<>(Map.of(FOLLOWERS, "", LEADERS, ""));
            values.putAll(of(resource));
            responses.put(resource, KafkaFuture.completedFuture(new Config(values.entrySet().stream()
                .map(each -> new ConfigEntry(each.getKey(), each.getValue(), ConfigSource.DYNAMIC_BROKER_CONFIG, false,
                    false, List.of(), ConfigEntry.ConfigType.UNKNOWN, null)).toList())));
        }
        return new DescribeConfigsResult(responses) { };
    }

    private AlterConfigsResult alter(Map<ConfigResource, Collection<AlterConfigOp>> request) {
        Map<ConfigResource, KafkaFuture<Void>> responses = new HashMap<>();
        request.forEach((resource, changes) -> {
            changes.forEach(each -> of(resource).compute(each.configEntry().name(), (__, old) -> apply(each, old)));
            ThrottledReplicaListValidator.ensureValidString(FOLLOWERS, of(resource).getOrDefault(FOLLOWERS, ""));
            responses.put(resource, KafkaFuture.completedFuture(null));
        });
        AlterConfigsResult result = mock(AlterConfigsResult.class);
        when(result.values()).thenReturn(responses);
        when(result.all()).thenReturn(KafkaFuture.completedFuture(null));
        return result;
    }

    private static String apply(AlterConfigOp change, String old) {
        String value = change.configEntry().value();
        Set<String> list = new LinkedHashSet<>(old == null ? List.of() : Arrays.asList(old.split(",")));
        switch (change.opType()) {
            case APPEND -> list.addAll(Arrays.asList(value.split(",")));
            case SUBTRACT -> Arrays.asList(value.split(",")).forEach(list::remove);
            default -> {
                return change.opType() == AlterConfigOp.OpType.SET ? value : null;
            }
        }
        return String.join(",", list);
    }
}
