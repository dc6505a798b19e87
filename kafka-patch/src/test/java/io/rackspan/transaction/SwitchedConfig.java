// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import kafka.server.KafkaConfig;

import io.rackspan.config.PipeliningConfigs;

import java.util.HashMap;
import java.util.Map;

/** A broker's configuration whose switch of pipelined transactions is a field. */
final class SwitchedConfig extends KafkaConfig {

    volatile boolean isOn = true;

    SwitchedConfig(Map<String, String> overrides) {
        super(settings(overrides), false);
    }

    @Override
    public Boolean getBoolean(String key) {
        return key.equals(PipeliningConfigs.TRANSACTION_PIPELINING_ENABLE) ? isOn : super.getBoolean(key);
    }

    private static Map<String, String> settings(Map<String, String> overrides) {
        Map<String, String> settings = new HashMap<>(Map.of(
            "process.roles", "broker", "node.id", "1", "listeners", "PLAINTEXT://127.0.0.1:0",
            "controller.listener.names", "CONTROLLER", "controller.quorum.voters", "100@127.0.0.1:9093"));
        settings.putAll(overrides);
        return settings;
    }
}
