// SPDX-License-Identifier: Apache-2.0
package io.rackspan.readiness;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;

/**
 * The file that docker/readiness.sh reads. Its second line is the state. Its first line identifies the process by its
 * id, its start time and the machine's boot, because a restarted container keeps its files and reuses the process id.
 */
final class ReadinessFile {

    /** The position of the start time in /proc/PID/stat, among the fields after the command's name. */
    private static final int START_TIME = 19;

    private final Path path;
    private final String process;

    /** Fails on a system without Linux's /proc. */
    ReadinessFile(Path path) throws IOException {
        this.path = path;
        String stat = Files.readString(Path.of("/proc/self/stat"), StandardCharsets.ISO_8859_1);
        process = String.join(" ", stat.substring(0, stat.indexOf(' ')),
            stat.substring(stat.lastIndexOf(')') + 2).split(" ")[START_TIME],
            Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip());
    }

    /** Replaces the file atomically unless it has this state. That also restores a file that was deleted. */
    void write(String state) throws IOException {
        byte[] content = (process + "\n" + state + "\n").getBytes(StandardCharsets.UTF_8);
        if (Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
            if (!Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)) {
                throw new IOException(path + " is not a regular file");
            }
            if (Files.isReadable(path) && Files.size(path) == content.length
                    && Arrays.equals(Files.readAllBytes(path), content)) {
                return;
            }
        }
        Path partial = path.resolveSibling(path.getFileName() + ".partial");
        try {
            Files.deleteIfExists(partial);
            Files.write(partial, content, StandardOpenOption.CREATE_NEW);
            Files.move(partial, path, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            // A full disk must not preserve an outdated state.
            Files.deleteIfExists(partial);
            Files.deleteIfExists(path);
            throw e;
        }
    }
}
