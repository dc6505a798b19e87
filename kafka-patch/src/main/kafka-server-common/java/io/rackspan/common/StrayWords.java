// SPDX-License-Identifier: Apache-2.0
package io.rackspan.common;

import net.sourceforge.argparse4j.inf.ArgumentParserException;

import java.util.regex.Pattern;

/** Keeps the words of a command line that belong to no option out of errors. The shell may have split a password. */
public final class StrayWords {

    public static final String MESSAGE = "Some arguments belong to no option. They are not shown, because they may be "
        + "part of a password. Quote each value that contains a blank.";

    /** The parser quotes all arguments from the first stray one on. The name of an unknown option comes alone. */
    private static final Pattern QUOTES_THEM = Pattern.compile("unrecognized arguments: (?!'--[\\w.-]+'$)");

    private StrayWords() {
    }

    /** The error to print in place of this one. */
    public static ArgumentParserException hide(ArgumentParserException error) {
        return QUOTES_THEM.matcher(String.valueOf(error.getMessage())).lookingAt()
            ? new ArgumentParserException(MESSAGE, error.getParser()) : error;
    }
}
