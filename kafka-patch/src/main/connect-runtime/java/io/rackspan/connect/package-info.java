// SPDX-License-Identifier: Apache-2.0

/** Checks that a Kafka Connect worker applies to a connector's settings. */
package io.rackspan.connect;
