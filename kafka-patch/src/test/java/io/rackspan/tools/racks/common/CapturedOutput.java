// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.common;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The exit code and the output of one command. */
public record CapturedOutput(int exitCode, String text) {

    public interface Command {
        int run(Output output) throws Exception;
    }

    public static CapturedOutput of(boolean json, Command command) throws Exception {
        return of(json, false, command);
    }

    public static CapturedOutput verbose(Command command) throws Exception {
        return of(false, true, command);
    }

    public static CapturedOutput of(boolean json, boolean verbose, Command command) throws Exception {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        int exitCode = command.run(new Output(new PrintStream(bytes, true, StandardCharsets.UTF_8), json, verbose,
            List.of("--bootstrap-server", "kafka:9092"), List.of()));
        return new CapturedOutput(exitCode, bytes.toString(StandardCharsets.UTF_8));
    }

    public JsonNode json() throws JsonProcessingException {
        return new ObjectMapper().readTree(text);
    }

    public String firstLine() {
        return text.lines().findFirst().orElseThrow();
    }

    public void assertContains(String... expected) {
        for (String part : expected) {
            assertTrue(text.contains(part), () -> "'" + part + "' is missing in:\n" + text);
        }
    }

    public void assertOmits(String unexpected) {
        assertFalse(text.contains(unexpected), () -> "'" + unexpected + "' is in:\n" + text);
    }
}
