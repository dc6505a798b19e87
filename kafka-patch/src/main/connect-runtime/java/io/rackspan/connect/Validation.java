// SPDX-License-Identifier: Apache-2.0
package io.rackspan.connect;

import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.ConfigTransformer;
import org.apache.kafka.connect.runtime.ConnectorConfig;
import org.apache.kafka.connect.runtime.rest.entities.ConfigInfo;
import org.apache.kafka.connect.runtime.rest.entities.ConfigInfos;
import org.apache.kafka.connect.runtime.rest.entities.ConfigValueInfo;
import org.apache.kafka.connect.runtime.rest.errors.BadRequestException;

import io.rackspan.clients.AllowedProviders;
import io.rackspan.clients.ResolvedValues;

import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/** Surrounds the validation that every new or changed connector passes, which resolves references to secrets. */
public final class Validation {

    private Validation() {
    }

    /**
     * Checks the providers that the settings define, and returns a result that shows references as they were sent.
     *
     * @param stored the current settings of a connector by its name, or null
     */
    public static ConfigInfos guard(Map<String, String> settings, Function<String, Map<String, String>> stored,
                                    Supplier<ConfigInfos> validation) {
        boolean definesProviders = settings.keySet().stream()
            .anyMatch(name -> name.contains(AbstractConfig.CONFIG_PROVIDERS_CONFIG));
        if (definesProviders) {
            try {
                AllowedProviders.OF_PROCESS.check(settings,
                    Optional.ofNullable(settings.get(ConnectorConfig.NAME_CONFIG)).map(stored).orElse(Map.of()));
            } catch (ConfigException e) {
                throw new BadRequestException(e.getMessage());
            }
        }
        ConfigInfos result = validation.get();
        return new ConfigInfos(result.name(), result.errorCount(), result.groups(), result.configs().stream()
            .map(info -> new ConfigInfo(info.configKey(), unresolved(info.configValue(), settings))).toList());
    }

    private static ConfigValueInfo unresolved(ConfigValueInfo info, Map<String, String> settings) {
        if (info == null) {
            return null;
        }
        String sent = settings.get(info.name());
        boolean isReference = sent != null && ConfigTransformer.DEFAULT_PATTERN.matcher(sent).find();
        return new ConfigValueInfo(info.name(), isReference ? sent : info.value(), info.recommendedValues(),
            info.errors().stream().map(ResolvedValues.OF_PROCESS::hide).toList(), info.visible());
    }
}
