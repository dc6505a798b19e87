// SPDX-License-Identifier: Apache-2.0

/**
 * Checks and bookkeeping for the files of one log: damage, gaps, purges and the log start. They know neither the
 * cluster's metadata nor other replicas.
 */
package io.rackspan.storage;
