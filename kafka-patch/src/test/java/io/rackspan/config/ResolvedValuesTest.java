// SPDX-License-Identifier: Apache-2.0
package io.rackspan.config;

import org.apache.kafka.common.utils.Utils;

import io.rackspan.clients.ResolvedValues;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** What remains of messages after providers have returned some values. */
final class ResolvedValuesTest {

    private final ResolvedValues values = new ResolvedValues();

    @BeforeEach
    void resolve() {
        values.watch();
        List.of("s3cret(*)pw\n", "first-part, tail", "kafka", "9092", "true", "").forEach(values::note);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "Invalid value s3cret(*)pw for x|Invalid value [hidden] for x",
        "No listener xS3CRET(*)PWx|No listener x[hidden]x",
        "[first-part, tail] has 'tail'.|[[hidden]] has '[hidden]'.",
        "User kafka.|User [hidden].",
        "org.apache.kafka.Details on 9092: true|org.apache.kafka.Details on 9092: true"})
    void valuesAreHidden(String text, String shown) {
        assertEquals(shown, values.hide(text));
    }

    @Test
    void causesAndSuppressedErrorsAreHiddenToo() {
        Exception cause = new NumberFormatException("For input string: s3cret(*)pw");
        Exception error = new IllegalStateException("Failed", cause);
        cause.initCause(error);
        error.addSuppressed(new IOException("first-part"));
        String printed = Utils.stackTrace(values.hide(error));
        assertTrue(printed.contains("NumberFormatException: For input string: [hidden]"), printed);
        assertTrue(printed.contains("IOException: [hidden]"), printed);
        assertFalse(printed.contains("s3cret") || printed.contains("first-part"), printed);
    }

    @Test
    void otherErrorsKeepTheirType() {
        Exception error = new IllegalStateException("Failed", new IOException());
        assertSame(error, values.hide(error));
    }

    @Test
    void clientsKeepNoValues() {
        ResolvedValues client = new ResolvedValues();
        client.note("password");
        client.watch();
        assertEquals("password", client.hide("password"));
    }
}
