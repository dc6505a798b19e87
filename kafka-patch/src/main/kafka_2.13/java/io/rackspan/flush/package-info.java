// SPDX-License-Identifier: Apache-2.0

/**
 * The broker's side of durable acknowledgements. {@code io.rackspan.durable} flushes the logs, and two rules make every
 * holder of a flushed topic's record have it on disk:
 *
 * <ol>
 * <li>A fetch leaves a follower only when the log ends that it reports are durable ({@code HeldFetches}).</li>
 * <li>A leader neither advances the high watermark nor completes a quorum beyond its durable end
 *     ({@code FlushGate}).</li>
 * </ol>
 *
 * <p>Everything else that confirms a record or counts a holder rests on a fetch, the high watermark or that quorum.
 */
package io.rackspan.flush;
