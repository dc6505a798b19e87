// SPDX-License-Identifier: Apache-2.0
package io.rackspan.config;

import kafka.admin.ConfigCommand;

import org.apache.kafka.common.utils.Exit;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.storage.Formatter;
import org.apache.kafka.metadata.storage.FormatterException;
import org.apache.kafka.tools.ProducerPerformance;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Kafka's tools explain a failure without the passwords of their command line. */
class TypedSettingsTest {

    private static final String SECRET = "hunter2";

    @TempDir
    Path folder;

    /** The first change is well-formed, and fails because the server does not respond. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "SCRAM-SHA-256=[password=hunter2]                 | TimeoutException",
        "SCRAM-SHA-256=[pasword=hunter2]                  | Invalid credential property",
        "SCRAM-SHA-256=[iterations=many,password=hunter2] | Invalid credential property",
        "ssl.key.password:hunter2=                        | config key: ssl.key.password..."})
    void kafkaConfigs(String change, String explanation) throws Exception {
        Path client = Files.writeString(folder.resolve("client"), "request.timeout.ms=50\ndefault.api.timeout.ms=50");
        var printed = new ByteArrayOutputStream();
        PrintStream err = System.err;
        try (var silent = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"))) {
            System.setErr(new PrintStream(printed, true, UTF_8));
            Exit.setExitProcedure((code, message) -> {
                throw new IllegalStateException("exit " + code);
            });
            assertThrows(IllegalStateException.class, () -> ConfigCommand.main(new String[] {
                "--bootstrap-server", "127.0.0.1:" + silent.getLocalPort(), "--command-config", client.toString(),
                "--alter", "--user", "alice", "--add-config", change}));
        } finally {
            Exit.resetExitProcedure();
            System.setErr(err);
        }
        expectOnly(explanation, printed.toString(UTF_8));
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "SCRAM-SHA-256:[name:alice,password:hunter2]",
        "SCRAM-SHA-256:[name:alice,password:hunter2=]",
        "SCRAM-SHA-256=[name=alice,password=a,hunter2]",
        "SCRAM-SHA-256=[name=alice,password=a,hunter2=b]",
        "SCRAM-SHA-256=[name=alice,iterations=8192 password=hunter2]",
        "SCRAM-SHA-256=[name=alice,salt=c2FsdA== password=hunter2]",
        "SCRAM-SHA-256=[name=alice,salt=c2FsdA==,saltedpassword=hunter2!]"})
    void kafkaStorageWithAMalformedCredential(String credential) {
        var error = assertThrows(FormatterException.class, () -> format(credential));
        expectOnly("FormatterException", Utils.stackTrace(error));
    }

    @Test
    void kafkaStoragePrintsNoKeys() throws Exception {
        String printed = format("SCRAM-SHA-256=[name=alice,password=hunter2]");
        expectOnly("name='alice'", printed);
        assertFalse(printed.matches("(?s).*(salt|Key)=\\[.*"), printed);
    }

    @Test
    void kafkaProducerPerfTest() {
        var error = assertThrows(IllegalArgumentException.class, () -> ProducerPerformance.main(new String[] {
            "--topic", "orders", "--num-records", "1", "--throughput", "1", "--record-size", "1",
            "--command-property", "sasl.jaas.config=Module required username=\"alice\" password=\"hunter2\";"}));
        expectOnly("sasl.jaas.config", Utils.stackTrace(error));
    }

    private String format(String credential) throws Exception {
        var printed = new ByteArrayOutputStream();
        new Formatter().setPrintStream(new PrintStream(printed, true, UTF_8)).setNodeId(1)
            .setClusterId("u1f0mCSBTk6UBl3gqAEYdg").setControllerListenerName("CONTROLLER")
            .addDirectory(folder.toString()).setMetadataLogDirectory(folder.toString())
            .setScramArguments(List.of(credential)).run();
        return printed.toString(UTF_8);
    }

    private static void expectOnly(String explanation, String output) {
        assertFalse(output.contains(SECRET), output);
        assertTrue(output.contains(explanation), output);
    }
}
