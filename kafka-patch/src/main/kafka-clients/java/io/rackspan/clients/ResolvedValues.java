// SPDX-License-Identifier: Apache-2.0
package io.rackspan.clients;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.types.Password;

import java.util.BitSet;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Remembers the values that config providers have returned, and removes them from messages. A setting's type does not
 * tell whether its value is secret, because a reference to a password can be put into any setting.
 */
public final class ResolvedValues {

    /** The values of this process. Only servers {@link #watch} them, so an application's clients keep none. */
    public static final ResolvedValues OF_PROCESS = new ResolvedValues();

    private static final int MAX_VALUES = 4096;

    /** A shorter value is only hidden where it is a whole word, or it would be found in the names of classes. */
    private static final int DISTINCTIVE_LENGTH = 8;

    /** Ids, ports and switches, which would match unrelated parts of most messages. */
    private static final Pattern TRIVIAL = Pattern.compile(".{0,2}|\\d{0,5}|true|false", Pattern.CASE_INSENSITIVE);

    /** The most recently resolved value is last. */
    private final Map<String, Pattern> values = new LinkedHashMap<>(16, 0.75f, true);
    private volatile boolean watching;

    public void watch() {
        watching = true;
    }

    /** Also notes the parts of a list, because errors quote them one by one. */
    public void note(String resolved) {
        if (!watching) {
            return;
        }
        synchronized (values) {
            Stream.concat(Stream.of(resolved), Stream.of(resolved.split(","))).map(String::trim)
                .filter(value -> !TRIVIAL.matcher(value).matches())
                .forEach(value -> values.computeIfAbsent(value, ResolvedValues::pattern));
            while (values.size() > MAX_VALUES) {
                values.remove(values.keySet().iterator().next());
            }
        }
    }

    private static Pattern pattern(String value) {
        String quoted = Pattern.quote(value);
        String word = "(?<!\\w|\\w\\.)" + quoted + "(?!\\w|\\.\\w)";
        return Pattern.compile(value.length() < DISTINCTIVE_LENGTH ? word : quoted, Pattern.CASE_INSENSITIVE);
    }

    /** The text, which may be null, with {@code [hidden]} in place of each resolved value. */
    public String hide(String text) {
        if (!watching || text == null) {
            return text;
        }
        BitSet secret = new BitSet();
        synchronized (values) {
            for (Pattern value : values.values()) {
                value.matcher(text).results().forEach(found -> secret.set(found.start(), found.end()));
            }
        }
        StringBuilder shown = new StringBuilder();
        int from = 0;
        for (int start = secret.nextSetBit(0); start >= 0; start = secret.nextSetBit(from)) {
            shown.append(text, from, start).append(Password.HIDDEN);
            from = secret.nextClearBit(start);
        }
        return shown.append(text, from, text.length()).toString();
    }

    /** The error itself if it shows no resolved value, or else a copy that is only good for printing. */
    public Throwable hide(Throwable error) {
        return watching ? hide(error, Collections.newSetFromMap(new IdentityHashMap<>())) : error;
    }

    private Throwable hide(Throwable error, Set<Throwable> seen) {
        if (error == null || !seen.add(error)) {
            return null;
        }
        String text = hide(error.toString());
        Throwable cause = hide(error.getCause(), seen);
        List<Throwable> suppressed = Stream.of(error.getSuppressed()).map(other -> hide(other, seen))
            .filter(Objects::nonNull).collect(Collectors.toList());
        if (text.equals(error.toString()) && cause == error.getCause()
            && suppressed.equals(List.of(error.getSuppressed()))) {
            return error;
        }
        Throwable copy = new KafkaException(text, cause);
        copy.setStackTrace(error.getStackTrace());
        suppressed.forEach(copy::addSuppressed);
        return copy;
    }
}
