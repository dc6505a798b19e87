// SPDX-License-Identifier: Apache-2.0
package io.rackspan.clients;

import org.apache.kafka.common.security.JaasUtils;

import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.security.auth.login.Configuration;

/** Reports malformed JAAS text without quoting it. After a stray quote, any word of it can be part of a password. */
public final class JaasErrors {

    /** Ends the message of a syntax error. */
    public static final String ADVICE = ". Its text is not shown, because it may contain a password. Put each value "
        + "in double quotes, and escape the quotes and backslashes in it";
    /** The word for "Line" depends on the locale. */
    private static final Pattern LINE = Pattern.compile("\\A.*\\R\\t\\S+ (\\d+):");

    private JaasErrors() {
    }

    /** As {@link Configuration#getConfiguration}, whose exception and its cause quote the file. */
    public static Configuration loadFile() {
        try {
            return Configuration.getConfiguration();
        } catch (SecurityException e) {
            if (!(e.getCause() instanceof IOException)) {
                throw e;
            }
            Matcher line = LINE.matcher(String.valueOf(e.getCause().getMessage()));
            throw new SecurityException("The JAAS file " + System.getProperty(JaasUtils.JAVA_LOGIN_CONFIG_PARAM, "")
                + (line.find() ? " is malformed in line " + line.group(1) : " is missing, unreadable or malformed")
                + ADVICE);
        }
    }
}
