// SPDX-License-Identifier: Apache-2.0
package io.rackspan.common;

import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigException;

import java.util.List;
import java.util.Map;

/** Applies Kafka's allowlist of config provider classes to changes of dynamic broker settings. */
public final class AllowedProviders {

    private static final String PROPERTY = AbstractConfig.AUTOMATIC_CONFIG_PROVIDERS_PROPERTY;

    private AllowedProviders() {
    }

    /**
     * Checks the changed values. Stored providers are left to Kafka, which checks them when it applies settings.
     *
     * @throws ConfigException if the system property is set and does not list a new provider class
     */
    public static void check(Map<?, ?> values, Map<?, ?> before) {
        String listed = System.getProperty(PROPERTY);
        if (listed == null) {
            return;
        }
        List<String> allowed = List.of(listed.trim().split("\\s*,\\s*"));
        values.forEach((name, value) -> {
            boolean changed = value != null && !value.equals(before.get(name));
            if (changed && namesProviderClass(name.toString()) && !allowed.contains(value.toString())) {
                throw new ConfigException(name.toString(), value,
                    "Use a class that the node's system property " + PROPERTY + " lists");
            }
        });
    }

    /** Kafka also loads a provider whose settings have a listener prefix. */
    private static boolean namesProviderClass(String name) {
        return name.contains(AbstractConfig.CONFIG_PROVIDERS_CONFIG + ".") && name.endsWith(".class");
    }
}
