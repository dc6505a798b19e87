// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.streams;

import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.streams.kstream.internals.Change;
import org.apache.kafka.streams.processor.TaskId;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.processor.internals.InternalProcessorContext;
import org.apache.kafka.streams.processor.internals.ProcessorRecordContext;
import org.apache.kafka.streams.state.internals.InMemoryTimeOrderedKeyValueChangeBuffer;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.mockito.Mockito.RETURNS_DEEP_STUBS;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

/** The buffer of suppress(), with a serde that takes the schema of its bytes from a header. */
final class SuppressedHeadersTest {

    private static final Serde<String> SERDE = Serdes.serdeFrom(Serdes.String().serializer(), new Deserializer<>() {
        @Override
        public String deserialize(String topic, byte[] bytes) {
            throw new AssertionError("The headers are missing");
        }

        @Override
        public String deserialize(String topic, Headers headers, byte[] bytes) {
            return Utils.utf8(bytes) + " as " + Utils.utf8(headers.lastHeader("schema").value());
        }
    });

    private static Headers schema(String name) {
        return new RecordHeaders().add("schema", Utils.utf8(name));
    }

    @Test
    void aBufferedRecordIsReadWithItsOwnHeaders() {
        InternalProcessorContext<?, ?> context = mock(InternalProcessorContext.class, RETURNS_DEEP_STUBS);
        when(context.taskId()).thenReturn(new TaskId(0, 0));
        when(context.headers()).thenReturn(schema("that of a later record"));
        var buffer =
            new InMemoryTimeOrderedKeyValueChangeBuffer.Builder<>("buffer", SERDE, SERDE).withLoggingDisabled().build();
        buffer.init(context, buffer);
        buffer.put(0, new Record<>("key", new Change<>("new", "old"), 0),
            new ProcessorRecordContext(0, 0, 0, "topic", schema("own")));

        List<String> read = new ArrayList<>(List.of(buffer.priorValueForBuffered("key").getNullableValue().value()));
        buffer.evictWhile(() -> true, evicted -> read.addAll(List.of(evicted.key(), evicted.value().newValue)));
        assertEquals(List.of("old as own", "key as own", "new as own"), read);
    }
}
