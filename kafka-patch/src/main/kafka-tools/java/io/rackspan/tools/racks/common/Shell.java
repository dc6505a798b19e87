// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.common;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Reads the words of a command line, and writes commands that can be pasted into a POSIX shell. */
public final class Shell {

    public static final String SCRIPT = "kafka-racks.sh";

    private static final Set<String> RACK_OPTIONS = Set.of("--rack", "--lose", "--empty", "--with");
    private static final char UNDECODABLE = 0xFFFD;

    private Shell() {
    }

    public static String quote(String word) {
        return word.matches("[\\w.,:/@=+-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
    }

    public static String join(List<String> words) {
        return words.stream().map(Shell::quote).collect(Collectors.joining(" "));
    }

    /** Prepares arguments for the parser, which would take a rack name such as "-east" for an option. */
    public static String[] arguments(String[] given) {
        List<String> words = new ArrayList<>();
        for (String word : given) {
            int last = words.size() - 1;
            boolean isOption = word.matches("--[a-z].*|-o(json|table)?|-h");
            if (last >= 0 && RACK_OPTIONS.contains(words.get(last)) && word.startsWith("-") && !isOption) {
                words.set(last, words.get(last) + "=" + word);
            } else {
                words.add(word);
            }
        }
        return words.toArray(String[]::new);
    }

    /**
     * Decodes the arguments of this process as UTF-8 if the JVM could not decode them. That happens to all non-ASCII
     * characters in the C locale, which is the default in containers and cron jobs.
     */
    public static String[] decoded(String[] given) {
        if (Arrays.stream(given).allMatch(word -> word.indexOf(UNDECODABLE) < 0)) {
            return given;
        }
        try {
            byte[] raw = Files.readAllBytes(Path.of("/proc/self/cmdline"));
            String[] all = new String(raw, StandardCharsets.UTF_8).split("\0", -1);
            int end = all.length - 1; // Every argument ends with a zero byte.
            return end < given.length ? given : Arrays.copyOfRange(all, end - given.length, end);
        } catch (IOException e) {
            return given; // Without /proc the name is reported as unknown.
        }
    }
}
