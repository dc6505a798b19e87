// SPDX-License-Identifier: Apache-2.0

/**
 * Read-ahead: a broker takes the next produce request of a connection while earlier ones wait for replication. Its flow
 * control and quota accounting belong here too.
 */
package io.rackspan.network;
