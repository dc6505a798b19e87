// SPDX-License-Identifier: Apache-2.0
package io.rackspan.common;

import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;

import java.time.DateTimeException;
import java.time.Instant;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A lower min.insync.racks that a topic has for a time: the value of its setting {@link #NAME} as the controller keeps it.
 *
 * @param to     min.insync.racks while it lasts
 * @param from   the topic's own value before and afterwards; empty if it goes by the cluster default
 * @param since  when it began, by the controller's clock
 * @param until  when the controller ends it
 * @param by     the principal that requested it
 * @param reason the reason given
 * @param replicas an upper limit of min.insync.replicas while it lasts; 0 for none. The setting itself is not changed,
 *                 so nothing has to be restored, and a node of an older build keeps enforcing the higher value
 */
public record Degrade(int to, String from, Instant since, Instant until, String by, String reason, int replicas) {

    /** A degrade that leaves min.insync.replicas as it is. */
    public Degrade(int to, String from, Instant since, Instant until, String by, String reason) {
        this(to, from, since, until, by, reason, 0);
    }

    public static final String NAME = "min.insync.racks.degrade";

    /** The longest one. */
    public static final long MAX_MS = 7 * 24 * 3_600_000L;

    /** Accepts what the controller writes, and no value. */
    public static final ConfigDef.Validator VALIDATOR = new ConfigDef.Validator() {

        @Override
        public void ensureValid(String name, Object value) {
            if (value != null && !value.equals("") && of((String) value) == null)
                throw new ConfigException(name, value, "It must be " + REQUESTED_FORM);
        }

        @Override
        public String toString() {
            return REQUESTED_FORM;
        }
    };

    private static final String REQUESTED_FORM = "to=RACKS[,replicas=N],for=DURATION,reason=TEXT (DURATION is a number followed by s, m, h or d; TEXT has 1 to 200 characters)";
    private static final String REASON = "reason=(\\P{Cntrl}{1,200})";
    private static final String REPLICAS = "(?:,replicas=([1-9]\\d{0,3}))?";

    // Older builds read the replicas as the end of the principal, so they can still parse the value.
    private static final Pattern STORED = Pattern.compile("to=([1-9]\\d{0,3}),from=(\\d{0,9}),since=([^,]+),until=([^,]+),by=(.*?)" + REPLICAS + "," + REASON);
    private static final Pattern REQUESTED = Pattern.compile("to=([1-9]\\d{0,3})" + REPLICAS + ",for=([1-9]\\d{0,6})([smhd])," + REASON);
    private static final Map<String, Long> UNIT_MS = Map.of("s", 1_000L, "m", 60_000L, "h", 3_600_000L, "d", 86_400_000L);

    /** Reads a value that the controller wrote; null for null and for what it did not write. */
    public static Degrade of(String text) {
        Matcher match = text == null ? null : STORED.matcher(text);
        if (match == null || !match.matches())
            return null;
        try {
            return new Degrade(Integer.parseInt(match.group(1)), match.group(2), Instant.parse(match.group(3)), Instant.parse(match.group(4)),
                match.group(5), match.group(7), replicas(match.group(6)));
        } catch (DateTimeException e) {
            return null;
        }
    }

    /**
     * Reads a request, such as to=1,for=2h,reason=rack b is down.
     *
     * @param from the topic's own min.insync.racks; empty if it has none
     * @throws ConfigException if it is no request, or one for more than {@link #MAX_MS}
     */
    public static Degrade requested(String text, String from, Instant now, String by) {
        Matcher match = REQUESTED.matcher(text);
        if (!match.matches())
            throw new ConfigException(NAME, text, "It must be " + REQUESTED_FORM);
        long ms = Long.parseLong(match.group(3)) * UNIT_MS.get(match.group(4));
        if (ms > MAX_MS)
            throw new ConfigException(NAME, text, "A degrade can last 7 days at most. For a longer period, lower min.insync.racks instead");
        return new Degrade(Integer.parseInt(match.group(1)), from, now, now.plusMillis(ms), by, match.group(5), replicas(match.group(2)));
    }

    private static int replicas(String number) {
        return number == null ? 0 : Integer.parseInt(number);
    }

    /** The min.insync.replicas in force under this degrade, given the configured value. */
    public int minReplicas(int configured) {
        return replicas == 0 ? configured : Math.min(configured, replicas);
    }

    /** The min.insync.replicas in force for a topic with these settings of its own, given the configured value. */
    public static int minReplicas(Map<String, String> topicConfig, int configured) {
        Degrade degrade = of(topicConfig.get(NAME));
        return degrade == null ? configured : degrade.minReplicas(configured);
    }

    /** This degrade of a topic that has another own value of min.insync.racks afterwards; empty for none. */
    public Degrade withFrom(String own) {
        return new Degrade(to, own, since, until, by, reason, replicas);
    }

    /** True if this degrade has the minimums and the reason of an earlier one, which may be null. The period and the principal can differ. */
    public boolean renews(Degrade earlier) {
        return earlier != null && to == earlier.to && replicas == earlier.replicas && reason.equals(earlier.reason);
    }

    /** The form that is stored. */
    @Override
    public String toString() {
        return "to=" + to + ",from=" + from + ",since=" + since + ",until=" + until + ",by=" + by +
            (replicas == 0 ? "" : ",replicas=" + replicas) + ",reason=" + reason;
    }
}
