// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.common;

/** Arguments that cannot be meant: a broker that is not registered, a setting that is not known. */
public final class UsageException extends Exception {

    private static final long serialVersionUID = 1L;

    public UsageException(String message) {
        super(message);
    }
}
