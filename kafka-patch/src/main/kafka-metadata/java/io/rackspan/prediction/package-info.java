// SPDX-License-Identifier: Apache-2.0

/**
 * Predicts what the loss of brokers or racks does to partitions and to the quorum, for the controller's metrics and for
 * kafka-racks.sh. It changes nothing.
 */
package io.rackspan.prediction;
