// SPDX-License-Identifier: Apache-2.0
package io.rackspan.durable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Remembers what was flushed in one log directory, and so knows what a power cut would leave. */
final class PowerDisk extends Disk {

    /** The contents of files, by their paths within the log directory. */
    record Image(Map<Path, byte[]> files) {
        Path writeTo(Path directory) throws IOException {
            for (Map.Entry<Path, byte[]> file : files.entrySet()) {
                Path path = directory.resolve(file.getKey());
                Files.createDirectories(path.getParent());
                Files.write(path, file.getValue());
            }
            return directory;
        }
    }

    /** Run before and after each flush. They may block or fail. */
    volatile Workers.Step<Path> before = path -> { };
    volatile Workers.Step<Path> after = path -> { };
    volatile long freeBytes = Long.MAX_VALUE;

    private final Path directory;
    private final Map<Path, byte[]> contents = new HashMap<>();
    private final Map<Path, List<Path>> entries = new HashMap<>();
    private final List<Path> flushes = new ArrayList<>();

    /** All that the directory has now counts as flushed. */
    PowerDisk(Path directory) throws IOException {
        this.directory = directory;
        entries.put(directory, list(directory));
        for (Path entry : list(directory)) {
            entries.put(entry, list(entry));
            for (Path file : Files.isDirectory(entry) ? list(entry) : List.of(entry)) {
                contents.put(file, read(file));
            }
        }
    }

    @Override
    void force(Path file, FileChannel channel) throws IOException {
        before.run(file);
        channel.size(); // It fails if the channel is closed.
        synchronized (this) {
            flushes.add(file);
            contents.put(file, read(file));
        }
        after.run(file);
    }

    @Override
    void forceEntries(Path folder) throws IOException {
        before.run(folder);
        synchronized (this) {
            flushes.add(folder);
            entries.put(folder, list(folder));
        }
        after.run(folder);
    }

    @Override
    long freeBytes(Path folder) {
        return freeBytes;
    }

    /** The names of what was flushed since the last call. */
    synchronized List<String> takeFlushes() {
        List<String> names = flushes.stream().map(path -> directory.relativize(path).toString()).sorted().toList();
        flushes.clear();
        return names;
    }

    /** @param keepsNames true if all changes of directories have reached the disk, and false if only flushed ones */
    synchronized Image cut(boolean keepsNames) {
        Map<Path, byte[]> files = new TreeMap<>();
        for (Path entry : names(directory, keepsNames)) {
            for (Path file : isJournal(entry) ? List.of(entry) : names(entry, keepsNames)) {
                String name = file.getFileName().toString();
                if (isJournal(file) || name.endsWith(".log") || Token.isToken(name)) {
                    files.put(directory.relativize(file), contents.getOrDefault(file, new byte[0]));
                }
            }
            // These files are flushed with each change.
            for (String name : List.of("partition.metadata", "leader-epoch-checkpoint", "rackspan-gap-checkpoint")) {
                if (Files.exists(entry.resolve(name))) {
                    files.put(directory.relativize(entry.resolve(name)), read(entry.resolve(name)));
                }
            }
        }
        return new Image(files);
    }

    boolean isJournal(Path file) {
        return JournalFile.paths(directory).contains(file);
    }

    private List<Path> names(Path folder, boolean current) {
        return current ? list(folder) : entries.getOrDefault(folder, List.of());
    }

    private static List<Path> list(Path folder) {
        String[] names = folder.toFile().list();
        return names == null ? List.of() : Arrays.stream(names).map(folder::resolve).toList();
    }

    /** The unused blocks of a journal would make hundreds of images too large. */
    private static byte[] withoutZeros(byte[] journal) {
        byte[] zeros = new byte[JournalFormat.BLOCK_BYTES];
        int used = journal.length;
        while (used > zeros.length && Arrays.equals(journal, used - zeros.length, used, zeros, 0, zeros.length)) {
            used -= zeros.length;
        }
        return Arrays.copyOf(journal, used);
    }

    private byte[] read(Path file) {
        try {
            byte[] bytes = Files.readAllBytes(file);
            return isJournal(file) ? withoutZeros(bytes) : bytes;
        } catch (NoSuchFileException e) {
            return new byte[0];
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
