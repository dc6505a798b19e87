// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.level;

import io.rackspan.common.RackspanVersion;
import io.rackspan.metadata.LevelSettings;

import java.util.Collection;
import java.util.regex.Pattern;

/**
 * The two reasons against a lower level that kafka-racks.sh preflight --remove can clear. The controller writes them
 * into its rejection, and the tool takes them out to see whether any other reason is left. Tools and controllers of
 * different builds meet, so the texts must not change.
 */
public final class LevelObstacles {

    /** A reason is a start, a list of names and an end. */
    private record Reason(String start, String end, String lastWords) {

        private String about(Collection<String> names) {
            return start + ": " + LevelSettings.named(names) + ". " + end + lastWords;
        }

        private String removeFrom(String reasons) {
            return reasons.replaceFirst("(?s)" + Pattern.quote(start) + ".*?" + Pattern.quote(lastWords) + " ?", "")
                .trim();
        }
    }

    private static final Reason SETTINGS = new Reason("These settings require the current level",
        "Remove them with kafka-racks.sh preflight --level 0 ",
        "--remove --bootstrap-server HOST:PORT.");
    private static final Reason ELECTABLE_SETS = new Reason(
        "These topics may have records acknowledged with acks=min.insync.replicas that some in-sync replicas lack",
        "Stop the producers that use this mode, start all brokers, and wait until kafka-topics.sh --describe ",
        "shows no electable set.");

    private LevelObstacles() { }

    public static String settings(Collection<String> values) {
        return SETTINGS.about(values);
    }

    public static String electableSets(Collection<String> topics) {
        return ELECTABLE_SETS.about(topics);
    }

    /** The reasons in the message of a rejected UpdateFeatures request, without its introduction. */
    public static String reasonsIn(String message) {
        return message.replaceFirst("^.*?for feature " + Pattern.quote(RackspanVersion.FEATURE_NAME) + "\\. ", "");
    }

    public static String withoutSettings(String reasons) {
        return SETTINGS.removeFrom(reasons);
    }

    public static String withoutElectableSets(String reasons) {
        return ELECTABLE_SETS.removeFrom(reasons);
    }
}
