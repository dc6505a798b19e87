// SPDX-License-Identifier: Apache-2.0

/**
 * Checks that guard the settings of every Kafka client: config providers, JAAS text and the leader check. These classes
 * ship in the client jar.
 */
package io.rackspan.clients;
