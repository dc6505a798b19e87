// SPDX-License-Identifier: Apache-2.0

/**
 * Keeps the Raft quorum of the controllers safe after lost disks and wrong addresses, and shortens its elections. The
 * replicas that acknowledge a write are the subject of {@code io.rackspan.partition.acks}.
 */
package io.rackspan.quorum;
