// SPDX-License-Identifier: Apache-2.0
package io.rackspan.durable;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.storage.internals.log.LogFileUtils;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;

/**
 * An empty file in a log's folder with a random id in its name. Each journal entry has the id of its log, and is
 * replayed only while that file exists. It goes with a truncation and with the folder. Builds without a journal remove
 * it when they load the log, because of its suffix.
 */
public record Token(Uuid id) {

    private static final String PREFIX = ".rackspan-journal-";
    private static final String SUFFIX = LogFileUtils.DELETED_FILE_SUFFIX;
    private static final Pattern NAME = Pattern.compile(Pattern.quote(PREFIX) + "[\\w-]{22}" + Pattern.quote(SUFFIX));

    /** True for the files that Kafka's loader has to keep for the replay. */
    public static boolean isToken(String fileName) {
        return NAME.matcher(fileName).matches();
    }

    /** Returns null if the file cannot be created, for example on a full disk. The caller flushes the folder. */
    static Token create(Path folder) {
        Token token = new Token(Uuid.randomUuid());
        try {
            Files.createFile(token.file(folder));
            return token;
        } catch (IOException e) {
            return null;
        }
    }

    static List<Token> in(File folder) throws IOException {
        String[] names = folder.list((unused, name) -> isToken(name));
        if (names == null) {
            throw new IOException("Cannot list " + folder);
        }
        return Arrays.stream(names).map(name -> name.substring(PREFIX.length(), name.length() - SUFFIX.length()))
            .map(Uuid::fromString).map(Token::new).toList();
    }

    boolean isMissing(Path folder) {
        return Files.notExists(file(folder));
    }

    void delete(Path folder) throws IOException {
        Files.deleteIfExists(file(folder));
    }

    private Path file(Path folder) {
        return folder.resolve(PREFIX + id + SUFFIX);
    }
}
