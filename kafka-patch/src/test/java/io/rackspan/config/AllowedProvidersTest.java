// SPDX-License-Identifier: Apache-2.0
package io.rackspan.config;

import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.provider.DirectoryConfigProvider;
import org.apache.kafka.common.config.provider.EnvVarConfigProvider;

import io.rackspan.clients.AllowedProviders;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.HashMap;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertThrows;

/** A server whose own file defines a provider that is confined to one folder. */
final class AllowedProvidersTest {

    private static final String PROPERTY = AbstractConfig.AUTOMATIC_CONFIG_PROVIDERS_PROPERTY;
    private static final String TYPE = DirectoryConfigProvider.class.getName();

    private final AllowedProviders providers = new AllowedProviders();

    private static Map<String, String> define(String prefix, String name, String type, String paths) {
        Map<String, String> settings = new HashMap<>();
        settings.put(prefix + "config.providers", name);
        settings.put(prefix + "config.providers." + name + ".class", type);
        settings.put(prefix + "config.providers." + name + ".param.allowed.paths", paths);
        return settings;
    }

    private void assertRejected(Map<String, String> values, Map<String, String> before) {
        assertThrows(ConfigException.class, () -> providers.check(values, before));
    }

    @BeforeEach
    void start() {
        providers.trust(define("", "dir", TYPE, "/tls"));
    }

    @AfterEach
    void reset() {
        System.clearProperty(PROPERTY);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "listener.name.external.", "producer.override.", "transforms.t."})
    void requestCanOnlyRepeatAnOwnProvider(String prefix) {
        providers.check(define(prefix, "other", TYPE, "/tls"), Map.of());
        providers.check(Map.of(prefix + "config.providers", "dir", "any", "${dir:/tls:key}"), Map.of());
        assertRejected(define(prefix, "dir", EnvVarConfigProvider.class.getName(), "/tls"), Map.of());
        assertRejected(define(prefix, "dir", TYPE, "/"), Map.of());
        assertRejected(define(prefix, "dir", TYPE, null), Map.of());
        assertRejected(define(prefix, "dir", null, "/"), Map.of());
        assertRejected(define(prefix, "", TYPE, "/"), Map.of());
    }

    @Test
    void storedProviderCanStayOrGoButNotChange() {
        Map<String, String> stored = define("", "old", TYPE, "/old");
        providers.check(stored, stored);
        providers.check(Map.of(), stored);
        assertRejected(define("", "old", TYPE, null), stored);
    }

    @Test
    void propertyAddsClasses() {
        System.setProperty(PROPERTY, "some.Vault, other.Vault");
        providers.check(define("", "vault", "other.Vault", "/"), Map.of());
        providers.check(define("", "dir", TYPE, "/tls"), Map.of());
        Map<String, String> disguised = define("", "vault", "other.Vault", "/");
        disguised.putAll(define("", "vault.param.x", TYPE, null));
        assertRejected(disguised, Map.of());
    }
}
