// SPDX-License-Identifier: Apache-2.0
package io.rackspan.config;

import kafka.Kafka;
import kafka.admin.ConfigCommand;
import kafka.tools.StorageTool;

import org.apache.kafka.common.utils.Exit;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.storage.Formatter;
import org.apache.kafka.metadata.storage.FormatterException;
import org.apache.kafka.tools.OAuthCompatibilityTool;
import org.apache.kafka.tools.ProducerPerformance;

import io.rackspan.tools.racks.RacksCommand;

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
import java.util.stream.Stream;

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

    @ParameterizedTest
    @ValueSource(strings = {"sasl.jaas.config=Module required username=\"alice\" password=\"hunter2\";", "hunter2"})
    void kafkaProducerPerfTest(String second) {
        var error = assertThrows(IllegalArgumentException.class, () -> ProducerPerformance.main(new String[] {
            "--topic", "orders", "--num-records", "1", "--throughput", "1", "--record-size", "1",
            "--command-property", "ssl.key.password=my", second}));
        expectOnly("Invalid property at position 2", Utils.stackTrace(error));
    }

    /** The shell has split the password "my hunter2", or the tool takes no settings on its command line. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "storage | format -c f -t id --add-scram SCRAM-SHA-256=[name=a,password=my hunter2] | belong to no option",
        "storage | format -c f -t id --add-scram SCRAM-SHA-256=[name=a,password=my -xhunter2] | belong to no option",
        "storage | format -c f -t id stray --add-scram SCRAM-SHA-256=[password=hunter2]     | belong to no option",
        "server  | --override ssl.key.password=my hunter2                                   | belong to no option",
        "oauth   | --clientSecret my hunter2                                                | belong to no option",
        "perf    | --topic my orders --command-property ssl.key.password=hunter2            | belong to no option",
        "racks   | status --command-config ssl.key.password=my hunter2                      | belong to no option",
        "racks   | status --command-property ssl.key.password=my hunter2                    | '--command-property'",
        "racks   | status --verbsoe                                                         | Did you mean"})
    void strayWords(String tool, String line, String explanation) throws Exception {
        String[] words = line.split(" ");
        String settings = Files.createFile(folder.resolve("server.properties")).toString();
        var printed = new ByteArrayOutputStream();
        PrintStream err = System.err;
        try {
            System.setErr(new PrintStream(printed, true, UTF_8));
            Exit.setExitProcedure((code, message) -> {
                throw new IllegalStateException("exit " + code);
            });
            assertThrows(IllegalStateException.class, () -> {
                switch (tool) {
                    case "storage" -> StorageTool.main(words);
                    case "server" -> Kafka.getPropsFromArgs(
                        Stream.concat(Stream.of(settings), Stream.of(words)).toArray(String[]::new));
                    case "oauth" -> OAuthCompatibilityTool.main(words);
                    case "perf" -> ProducerPerformance.main(words);
                    default -> Exit.exit(RacksCommand.run(words));
                }
            });
        } finally {
            Exit.resetExitProcedure();
            System.setErr(err);
        }
        // The parser wraps and justifies its lines.
        expectOnly(explanation, printed.toString(UTF_8).replaceAll("\\s+", " "));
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
