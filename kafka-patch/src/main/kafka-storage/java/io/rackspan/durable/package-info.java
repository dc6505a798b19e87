// SPDX-License-Identifier: Apache-2.0

/**
 * Makes appends survive a power cut: the durable end of each log, a group flusher with a journal for each log
 * directory, and the replay of that journal. These classes know neither the cluster's metadata nor other replicas.
 */
package io.rackspan.durable;
