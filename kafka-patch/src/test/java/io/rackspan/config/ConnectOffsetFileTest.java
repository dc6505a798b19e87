// SPDX-License-Identifier: Apache-2.0
package io.rackspan.config;

import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.runtime.standalone.StandaloneConfig;
import org.apache.kafka.connect.storage.Converter;
import org.apache.kafka.connect.storage.FileOffsetBackingStore;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.InvalidClassException;
import java.io.ObjectOutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

/** The file in which a standalone Connect worker keeps its offsets. */
final class ConnectOffsetFileTest {

    private static final ByteBuffer KEY = ByteBuffer.wrap(new byte[] {1});

    @TempDir
    Path directory;

    private FileOffsetBackingStore open(Object value) throws IOException {
        Path file = directory.resolve("offsets");
        try (var out = new ObjectOutputStream(Files.newOutputStream(file))) {
            out.writeObject(new HashMap<>(Map.of(KEY.array(), value)));
        }
        StandaloneConfig config = mock(StandaloneConfig.class);
        when(config.getString(StandaloneConfig.OFFSET_STORAGE_FILE_FILENAME_CONFIG)).thenReturn(file.toString());
        Converter keys = mock(Converter.class);
        when(keys.toConnectData(any(), any())).thenReturn(SchemaAndValue.NULL);
        FileOffsetBackingStore store = new FileOffsetBackingStore(keys);
        store.configure(config);
        store.start();
        return store;
    }

    @Test
    void offsetsAreRead() throws Exception {
        FileOffsetBackingStore store = open(new byte[] {2});
        assertEquals(Map.of(KEY, ByteBuffer.wrap(new byte[] {2})), store.get(List.of(KEY)).get());
        store.stop();
    }

    @Test
    void otherClassesAreNotInstantiated() {
        Exception error = assertThrows(ConnectException.class, () -> open(new ArrayList<>()));
        assertEquals(InvalidClassException.class, error.getCause().getClass());
    }
}
