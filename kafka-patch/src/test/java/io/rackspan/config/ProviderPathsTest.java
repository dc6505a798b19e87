// SPDX-License-Identifier: Apache-2.0
package io.rackspan.config;

import org.apache.kafka.common.config.provider.DirectoryConfigProvider;
import org.apache.kafka.common.config.provider.FileConfigProvider;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class ProviderPathsTest {

    private final FileConfigProvider files = new FileConfigProvider();
    private final DirectoryConfigProvider directories = new DirectoryConfigProvider();

    @TempDir
    private Path root;

    private Path folder(String name) throws IOException {
        return Files.writeString(Files.createDirectory(root.resolve(name)).resolve("file"), "key=" + name).getParent();
    }

    private void allow(Path path) {
        files.configure(Map.of("allowed.paths", path.toString()));
        directories.configure(Map.of("allowed.paths", path.toString()));
    }

    @Test
    void linksCannotLeaveTheAllowedPaths() throws IOException {
        Path inside = folder("inside");
        Path outside = folder("outside");
        allow(inside);
        Path fileLink = Files.createSymbolicLink(inside.resolve("to-file"), outside.resolve("file"));
        Path folderLink = Files.createSymbolicLink(inside.resolve("to-folder"), outside);
        assertEquals(Map.of(), files.get(fileLink.toString()).data());
        assertEquals(Map.of(), files.get(folderLink + "/file").data());
        assertEquals(Map.of(), directories.get(folderLink.toString()).data());
        assertEquals(Map.of("file", "key=inside"), directories.get(inside.toString()).data());
    }

    @Test
    void secretsCanBeRotatedByReplacingALink() throws IOException {
        Path current = Files.createSymbolicLink(root.resolve("current"), folder("first"));
        allow(current);
        for (String version : List.of("second", "third")) {
            Files.delete(current);
            Files.createSymbolicLink(current, folder(version));
            Files.createSymbolicLink(current.resolve("alias"), Path.of("file"));
            assertEquals(Map.of("key", version), files.get(current + "/alias").data());
            assertEquals("key=" + version, directories.get(current.toString()).data().get("alias"));
        }
    }
}
