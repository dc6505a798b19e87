// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools;

import org.apache.kafka.clients.admin.Config;

import io.rackspan.metadata.settings.UnenforcedDescriptions;

import java.util.List;

/** Shows the values that a broker has marked as not enforced in a topic's or its own described settings. */
public final class UnenforcedNotes {

    private UnenforcedNotes() { }

    /** One sentence or two for each value, with its cause and remedy. */
    public static List<String> of(Config config) {
        return UnenforcedDescriptions.notesIn(config);
    }

    /** A column for the end of a topic's line in kafka-topics.sh; empty if everything is enforced. */
    public static String column(Config config) {
        List<String> notes = of(config);
        return notes.isEmpty() ? "" : "\tWarning: " + String.join(" ", notes);
    }
}
