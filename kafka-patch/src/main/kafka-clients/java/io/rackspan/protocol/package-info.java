// SPDX-License-Identifier: Apache-2.0

/**
 * The tagged fields and error codes that clients, brokers and controllers share, and the limits on what a client may
 * send. These classes ship in the client jar, so they cannot use a server's classes.
 */
package io.rackspan.protocol;
