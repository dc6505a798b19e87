// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import io.rackspan.tools.racks.common.UsageException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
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
}
