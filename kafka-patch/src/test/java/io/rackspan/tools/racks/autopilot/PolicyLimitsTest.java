// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.autopilot;

import io.rackspan.tools.racks.common.UsageException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A policy beyond a limit is refused with that limit, before it is expanded. */
class PolicyLimitsTest {

    @TempDir
    Path folder;

    private Policy read(String text) throws Exception {
        return PolicyFile.read(Files.writeString(folder.resolve("policy.yaml"), text).toString());
    }

    private void assertRefused(String limit, String text) {
        String message = assertThrows(UsageException.class, () -> read(text)).getMessage();
        assertTrue(message.contains(limit), message);
    }

    /** Each line refers to the line before it, at every @ of the template. */
    private static String repeated(String first, String template, int lines) {
        StringBuilder text = new StringBuilder("k0: &k0 " + first + "\n");
        for (int i = 1; i <= lines; i++) {
            text.append("k" + i + ": &k" + i + " " + template.replace("@", "*k" + (i - 1)) + "\n");
        }
        return text.toString();
    }

    @Test
    void aliasesCountAsWhatTheyRepeat() {
        assertRefused("10,000 keys and values once", repeated("[x]", "[@, @, @]", 16));
        assertRefused("10,000 keys and values once", repeated("{a: 1}", "{<<: [@, @, @]}", 9));
        assertRefused("256 KiB once", repeated("x".repeat(5_000), "[@, @, @, @, @, @]", 3));
        assertRefused("20 levels of nesting once", repeated("[x]", "[@]", 40));
        assertRefused("no complete value", "a: &x 1\nb: &x [*x]");
    }

    @Test
    void largeAndDeepFilesAreRefused() {
        assertRefused("limit of 256 KiB", "#".repeat(PolicyLimits.MAX_BYTES + 1));
        assertRefused("20 levels", "[".repeat(100_000));
        assertRefused("10,000 keys and values", "- x\n".repeat(PolicyLimits.MAX_NODES));
        assertRefused("10,000 characters", "leaders: [{racks: [a], topics: [" + "x".repeat(200_000) + "]}]");
    }

    @Test
    void manyRulesMayShareAListInAFileWithAByteOrderMark() throws Exception {
        String text = "\ufeffleaders:\n- {topics: [a], racks: &r [a, b]}\n"
            + "- {topics: [b], racks: *r}\n".repeat(200);
        assertDoesNotThrow(() -> read(text));
        Path file = Files.writeString(folder.resolve("wide.yaml"), text, StandardCharsets.UTF_16LE);
        assertDoesNotThrow(() -> PolicyFile.read(file.toString()));
    }
}
