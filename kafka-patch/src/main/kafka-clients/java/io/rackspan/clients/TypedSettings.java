// SPDX-License-Identifier: Apache-2.0
package io.rackspan.clients;

import java.util.regex.Pattern;

/** Names a malformed setting of a command line in an error. After a wrong separator, the name includes the value. */
public final class TypedSettings {

    private static final Pattern AFTER_NAME = Pattern.compile("[^\\w.$-].*", Pattern.DOTALL);

    private TypedSettings() {
    }

    /** The text up to the first character that no name has, with {@code ...} in place of the rest. */
    public static String name(String typed) {
        return AFTER_NAME.matcher(typed).replaceFirst("...");
    }
}
