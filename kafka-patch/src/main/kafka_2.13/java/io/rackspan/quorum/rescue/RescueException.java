// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum.rescue;

/** Rejects a rescue before it has changed anything. The message says what was found and what to do. */
final class RescueException extends Exception {

    private static final long serialVersionUID = 1L;

    RescueException(String message) {
        super(message);
    }
}
