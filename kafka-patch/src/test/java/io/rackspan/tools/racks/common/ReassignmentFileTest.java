// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.common;

import org.apache.kafka.common.TopicPartition;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class ReassignmentFileTest {

    private static final String VALID =
        "{\"version\":1,\n\"partitions\":[{\"topic\":\"t\",\"partition\":0,\"replicas\":[1,2]}]}\n";

    @TempDir
    Path folder;

    private static void assertError(String cause, Path path) {
        String message = assertThrows(UsageException.class, () -> ReassignmentFile.read("--file", path).assignments())
            .getMessage();
        assertTrue(message.startsWith("--file " + path + ": ") && message.contains(cause), message);
        assertFalse(message.contains("Source:") || message.contains("Feature") || message.contains("\n"), message);
    }

    private void assertError(String cause, String text) throws IOException {
        assertError(cause, Files.writeString(folder.resolve("moves.json"), text));
    }

    @Test
    void everyEncodingAndLineEndIsRead() throws Exception {
        for (String charset : List.of("UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE")) {
            for (String start : List.of("", "\uFEFF", "\n")) {
                for (String end : List.of("\n", "\r\n", "\r")) {
                    byte[] bytes = (start + VALID).replace("\n", end).getBytes(charset);
                    assertEquals(Map.of(new TopicPartition("t", 0), List.of(1, 2)),
                        ReassignmentFile.read("--file", Files.write(folder.resolve("f"), bytes)).assignments(),
                        charset);
                }
            }
        }
    }

    @Test
    void wrongContentIsNamed() throws IOException {
        assertError("is the string \"1\". Write numbers without quotes", VALID.replace("[1,2]", "[\"1\",\"2\"]"));
        assertError("the partition must be an integer", VALID.replace(":0", ":\"0\""));
        assertError("must be an integer, but is 1.5", VALID.replace("[1,2]", "[1.5]"));
        assertError("expected a list of broker ids", VALID.replace("[1,2]", "\"1,2\""));
        assertError("has no \"replicas\"", VALID.replace("replicas", "replica"));
        assertError("version 2 is not supported", VALID.replace(":1,", ":2,"));
        assertError("list of topics to move", "{\"version\":1,\"topics\":[{\"topic\":\"t\"}]}");
        assertError("a \"partitions\" list", "[]");
    }

    @Test
    void pastedToolOutputIsRejectedInsteadOfUsingTheCurrentAssignment() throws IOException {
        assertError("more than one JSON document; the second starts on line 3", VALID + VALID);
        assertError("Keep only the JSON line", "Current partition replica assignment\n" + VALID);
        assertError("Keep only the JSON line", Files.write(folder.resolve("powershell"),
            ("\uFEFF" + VALID + "\nProposed partition reassignment configuration\n" + VALID)
                .getBytes(StandardCharsets.UTF_16LE)));
    }

    @Test
    void syntaxErrorsHaveAPosition() throws IOException {
        assertError("invalid JSON at line 2", VALID.replace("2]", "2,]"));
        assertError("invalid JSON at line 2", VALID.substring(0, 40));
        assertError("invalid JSON at line 2", VALID.replace("2]", "2}"));
        assertError("invalid JSON at line 1", "// moves\n" + VALID);
        assertError("invalid JSON at line 1", VALID.replace('"', '\u201C'));
        assertError("Duplicate field 'partitions'", VALID.replace("\"version\":1", "\"partitions\":[]"));
        assertError("invalid JSON", "[".repeat(5_000));
    }

    @Test
    void unreadableFilesAreNamed() throws IOException {
        assertError("the file is empty", "\uFEFF\r\n");
        assertError("does not exist", folder.resolve("none"));
        assertError("is a directory", folder);
        assertError("Invalid UTF-8", Files.write(folder.resolve("latin"),
            VALID.replace("\"t\"", "\"\u00E9\"").getBytes(StandardCharsets.ISO_8859_1)));
    }
}
