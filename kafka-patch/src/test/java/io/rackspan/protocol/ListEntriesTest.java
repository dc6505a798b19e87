// SPDX-License-Identifier: Apache-2.0
package io.rackspan.protocol;

import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** The last entry of a serialized list. */
final class ListEntriesTest {

    @SuppressWarnings("unchecked")
    private final Serde<List<String>> lists = Serdes.ListSerde(ArrayList.class, Serdes.String());

    @Test
    void entryThatIsCutOffIsNotPadded() {
        byte[] whole = lists.serializer().serialize("t", List.of("first", "second"));
        byte[] cut = Arrays.copyOf(whole, whole.length - 2);
        assertThrows(SerializationException.class, () -> lists.deserializer().deserialize("t", cut));
    }

    @Test
    void emptyEntryIsReadable() {
        List<String> list = List.of("first", "");
        assertEquals(list, lists.deserializer().deserialize("t", lists.serializer().serialize("t", list)));
    }
}
