// SPDX-License-Identifier: Apache-2.0

/**
 * What a broker knows about its links to other brokers and to the controller, and the heartbeats that report it. The
 * controller's decisions are in {@code io.rackspan.failover}.
 */
package io.rackspan.contact;
