// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.common;

import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;

/**
 * The topics that a reading lacks because of the user's permissions.
 *
 * @param unreadable    the topics that exist or were named, and that the user may not describe with their settings
 * @param mayHideTopics true if there may be further topics of which the user cannot learn the names
 */
public record Access(Set<String> unreadable, boolean mayHideTopics) {

    public static final Access FULL = new Access(Set.of(), false);

    public Access {
        unreadable = Collections.unmodifiableSet(new TreeSet<>(unreadable));
    }

    /** True if the reading has every topic that the verb depends on. Nothing irreversible may be done otherwise. */
    public boolean isComplete() {
        return unreadable.isEmpty() && !mayHideTopics;
    }

    /** The missing topics and the permissions that they need, as sentences. */
    public String describe() {
        String missing = unreadable.isEmpty() ? "The ACLs can hide topics from this user."
            : "This user may not read " + (unreadable.size() == 1 ? "topic " : "topics ") + Report.some(unreadable)
                + (mayHideTopics ? ", and the ACLs can hide others." : ".");
        return missing + " Allow it DESCRIBE and DESCRIBE_CONFIGS on all topics.";
    }
}
