// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.common.Uuid;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** A broker with two log directories first starts with broker epoch 10, and then again with 20. */
final class DiskStateTest {

    @TempDir
    private Path root;

    private final Map<String, Uuid> directories = new HashMap<>();
    private Path bootId;

    @BeforeEach
    void startForTheFirstTime() throws IOException {
        bootId = Files.writeString(root.resolve("boot_id"), "first\n");
        for (String name : new String[] {"one", "two"}) {
            Path directory = Files.createDirectory(root.resolve(name));
            Files.writeString(directory.resolve("meta.properties"), name);
            directories.put(directory.toString(), Uuid.randomUuid());
        }
        assertEquals(10, start(10));
    }

    private long start(long brokerEpoch) {
        return new DiskState(directories, bootId).begin(brokerEpoch, "").get(0);
    }

    private void assertProofStartsAnew() {
        assertEquals(20, start(20));
        assertEquals(20, start(30));
    }

    @Test
    void theProofContinuesOverAnyNumberOfCrashes() {
        assertEquals(10, start(20));
        assertEquals(10, start(30));
    }

    @Test
    void theProofContinuesAfterChown() throws Exception {
        Path properties = root.resolve("one/meta.properties");
        Object changed = Files.getAttribute(properties, "unix:ctime");
        while (changed.equals(Files.getAttribute(properties, "unix:ctime"))) {
            Files.setOwner(properties, Files.getOwner(properties));
        }
        assertEquals(10, start(20));
    }

    @Test
    void aRebootEndsIt() throws IOException {
        Files.writeString(bootId, "second\n");
        assertProofStartsAnew();
    }

    @Test
    void aRemovedDirectoryEndsIt() {
        directories.remove(root.resolve("two").toString());
        assertProofStartsAnew();
    }

    @Test
    void aDirectoryRestoredFromACopyEndsIt() throws IOException {
        Path properties = root.resolve("one/meta.properties");
        Files.move(Files.copy(properties, root.resolve("copy")), properties, StandardCopyOption.REPLACE_EXISTING);
        assertProofStartsAnew();
    }

    @Test
    void aDirectoryFailureEndsIt() {
        DiskState.invalidate(directories.keySet());
        assertProofStartsAnew();
    }

    @Test
    void aDamagedFileEndsIt() throws IOException {
        Files.write(root.resolve("two").resolve(DiskState.FILE_NAME), new byte[] {0, -1, 0});
        assertProofStartsAnew();
    }

    @Test
    void withoutABootIdNothingIsProven() throws IOException {
        Files.delete(bootId);
        assertEquals(20, start(20));
        assertEquals(30, start(30));
    }
}
