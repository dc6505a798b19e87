// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import org.apache.kafka.common.security.JaasUtils;
import org.apache.kafka.common.security.plain.PlainLoginModule;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.rackspan.tools.racks.common.UsageException;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import javax.security.auth.login.Configuration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class ClientSettingsTest {

    @TempDir
    Path folder;

    private String file(String text, Charset charset) throws Exception {
        return Files.writeString(folder.resolve("client.properties"), text, charset).toString();
    }

    private static void assertRejected(String server, String file, String cause) {
        String message = assertThrows(UsageException.class, () -> ClientSettings.connect(server, file))
            .getMessage();
        assertTrue(message.contains(cause), message);
    }

    private void assertRejected(String text, String cause) throws Exception {
        assertRejected("127.0.0.1:1", file(text, StandardCharsets.UTF_8), cause);
    }

    @Test
    void byteOrderMarkDoesNotHideTheFirstSetting() throws Exception {
        for (Charset charset : List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
            assertEquals(Map.of("security.protocol", "SSL"),
                ClientSettings.read(file("\ufeffsecurity.protocol=SSL\r\n", charset)));
        }
    }

    @Test
    void unusableFileIsAUsageErrorThatNamesTheCause() throws Exception {
        assertRejected("ssl.truststore.location=D:\\uat\\trust.jks", "for each backslash");
        assertRejected("security.protocol=SSL\nssl.truststore.location=D:\\keys\\trust.jks", "for each backslash");
        assertRejected("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN", "sasl.jaas.config");
        assertRejected("security.protocol=\"SSL\"", "security.protocol");
        assertRejected("{\"security.protocol\": \"SSL\"}", "not a properties file");
        assertRejected("KafkaClient {\n  a.Module required;\n};", "not a properties file");
        assertRejected("127.0.0.1:1", folder.resolve("missing").toString(), "does not exist");
        assertRejected("127.0.0.1:1", folder.toString(), "cannot be read");
        assertRejected("127.0.0.1", null, "HOST:PORT");
    }

    private void assertHidden(String text, String cause) throws Exception {
        String file = file(text, StandardCharsets.UTF_8);
        String message = assertThrows(UsageException.class, () -> ClientSettings.connect("127.0.0.1:1", file))
            .getMessage();
        assertTrue(message.contains(cause), message);
        assertFalse(message.toLowerCase(Locale.ROOT).contains("hunter"), message);
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"ab\"hunter\";", "\"ab\";x hunter\";", "'ab'hunter';", "ab hunter;", "ab!hunter=;"})
    void aMalformedJaasPasswordIsNotShown(String password) throws Exception {
        assertHidden("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config="
            + PlainLoginModule.class.getName() + " required username=\"u\" password=" + password, "JAAS config");
    }

    @Test
    void aSecretThatHasSlippedIntoAnotherValueIsNotShown() throws Exception {
        assertHidden("security.protocol=SSL ssl.key.password=hunter", "security.protocol contains another setting");
        assertHidden("security.protocol=SSL\nssl.keystore.location=/keys\\\nssl.keystore.password: hunter",
            "ssl.keystore.location contains another setting");
        assertHidden("security.protocol=SASL_SSL \\\n  sasl.jaas.config=a.Module required token=\"hunter\";",
            "security.protocol contains another setting");
        assertHidden("request.timeout.ms=hunter", "Invalid value for configuration request.timeout.ms");
        assertHidden("sasl.oauthbearer.token.endpoint.url=http://me:hunter@127.0.0.1:1/token", "contains credentials");
    }

    @Test
    void aMalformedJaasFileIsNamedWithoutItsText() throws Exception {
        Path jaas = Files.writeString(folder.resolve("jaas.conf"),
            "KafkaClient {\n  a.Module required\n  password=\"ab\"x=hunter'y hunter\";\n};\n");
        System.setProperty(JaasUtils.JAVA_LOGIN_CONFIG_PARAM, jaas.toString());
        Configuration.setConfiguration(null);
        try {
            assertHidden("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN", jaas.toString());
        } finally {
            System.clearProperty(JaasUtils.JAVA_LOGIN_CONFIG_PARAM);
            Configuration.setConfiguration(null);
        }
    }
}
