// SPDX-License-Identifier: Apache-2.0
package io.rackspan.clients;

import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.AppConfigurationEntry.LoginModuleControlFlag;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Kafka's own validator, with the settings of the listener `outside`. */
final class VerifiedClaimsTest {

    @TempDir
    Path folder;

    /** @param prefix that of the settings, which are separated by spaces */
    private void configure(String prefix, String settings) throws IOException {
        String keys = Files.writeString(folder.resolve("keys.json"), "{\"keys\": []}").toUri().toString();
        System.setProperty(BrokerSecurityConfigs.ALLOWED_SASL_OAUTHBEARER_URLS_CONFIG, keys);
        Map<String, String> file = new HashMap<>(Map.of("sasl.oauthbearer.jwks.endpoint.url", keys));
        for (String setting : settings.split(" ")) {
            file.put(prefix + "sasl.oauthbearer." + setting.split("=", 2)[0], setting.split("=", 2)[1]);
        }
        var login = new AppConfigurationEntry("login", LoginModuleControlFlag.REQUIRED, Map.of());
        try (DefaultJwtValidator validator = new DefaultJwtValidator()) {
            validator.configure(new AbstractConfig(BrokerSecurityConfigs.CONFIG_DEF, file, false)
                .valuesWithPrefixOverride("listener.name.outside."), "OAUTHBEARER", List.of(login));
        }
    }

    @AfterEach
    void forgetTheKeys() {
        System.clearProperty(BrokerSecurityConfigs.ALLOWED_SASL_OAUTHBEARER_URLS_CONFIG);
    }

    @ParameterizedTest
    @CsvSource({
        "expected.audience=kafka, issuer",
        "expected.issuer=us, audience",
        "expected.issuer=us allow.unverified.issuer=true, audience",
        "expected.audience=kafka allow.unverified.issuer=false, issuer"})
    void aListenerThatWouldAcceptForeignTokensDoesNotStart(String settings, String claim) {
        String error = assertThrows(ConfigException.class, () -> configure("", settings)).getMessage();
        assertTrue(error.contains("sasl.oauthbearer.expected." + claim), error);
        assertTrue(error.contains("sasl.oauthbearer.allow.unverified." + claim + "=true"), error);
    }

    @ParameterizedTest
    @CsvSource({
        "'', expected.issuer=us expected.audience=kafka",
        "'', allow.unverified.issuer=true expected.audience=kafka",
        "listener.name.outside., expected.issuer=us allow.unverified.audience=true",
        "listener.name.outside.oauthbearer., allow.unverified.issuer=true allow.unverified.audience=true"})
    void eachClaimIsVerifiedOrExplicitlyLeftOpen(String prefix, String settings) {
        assertDoesNotThrow(() -> configure(prefix, settings));
    }
}
