// SPDX-License-Identifier: Apache-2.0

/**
 * Rejections of writes apart from the minimums, such as the disk reserve, and what a leader remembers, counts and logs
 * about rejected batches.
 */
package io.rackspan.partition.rejection;
