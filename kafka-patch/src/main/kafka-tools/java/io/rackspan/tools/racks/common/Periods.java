// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.common;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Converts the value of --for, such as 1h30m or PT2H, to the single number and unit that the controller accepts. */
public final class Periods {

    private static final Pattern PART = Pattern.compile(
        "\\G\\s*(\\d{1,7}(?:\\.\\d+)?)\\s*(d(?:ays?)?|h(?:ours?)?|m(?:in(?:ute)?s?)?|s(?:ec(?:ond)?s?)?)(?![a-z])");
    private static final Map<Character, Long> SECONDS = Map.of('d', 86_400L, 'h', 3_600L, 'm', 60L, 's', 1L);

    private Periods() {
    }

    public static String normalize(String text) throws UsageException {
        long seconds = seconds(text);
        if (seconds < 1) {
            throw new UsageException("--for '" + text + "' is not a period of at least one second. "
                + "Examples: 90m, 1h30m, 2d, PT2H.");
        }
        char unit = List.of('d', 'h', 'm', 's').stream().filter(each -> seconds % SECONDS.get(each) == 0).findFirst()
            .orElseThrow();
        return String.valueOf(seconds / SECONDS.get(unit)) + unit;
    }

    /** The whole seconds of a period; 0 if it is malformed. */
    public static long seconds(String period) {
        String text = period.trim().toLowerCase(Locale.ROOT);
        if (text.startsWith("p")) {
            try {
                return Duration.parse(text).toSeconds();
            } catch (DateTimeParseException e) {
                return 0;
            }
        }
        BigDecimal sum = BigDecimal.ZERO;
        int end = 0;
        Matcher part = PART.matcher(text);
        while (part.find()) {
            BigDecimal unit = BigDecimal.valueOf(SECONDS.get(part.group(2).charAt(0)));
            sum = sum.add(new BigDecimal(part.group(1)).multiply(unit));
            end = part.end();
        }
        return end == text.length() ? sum.setScale(0, RoundingMode.DOWN).longValue() : 0;
    }
}
