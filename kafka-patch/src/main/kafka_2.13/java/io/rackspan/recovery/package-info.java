// SPDX-License-Identifier: Apache-2.0

/**
 * Finds out at a broker's start whether its logs have lost records, and reports them to the controller. The
 * controller's side is {@code io.rackspan.metadata.recovery}.
 *
 * <h2>Proof of an intact disk</h2>
 * <p>Each log directory has a file {@code .rackspan_disk_state} with the kernel boot id, device, inode and directory
 * ids. After each append, the broker also writes the log end to the file {@code .rackspan_log_ends-*}. If the ids are
 * unchanged after a crash and no log is shorter than that or than its checkpointed high watermark, the page cache
 * survived. The broker reports the broker epochs for which that is true. A reboot, a hole, a missing log, a failed
 * write of a log end or a log directory failure ends the proof, and {@code chown} does not. A suspect is intact if
 * those epochs include that of its departure. A clean shutdown counts as unclean if a log was cut or removed afterwards
 * or lost its {@code partition.metadata}, or if a log directory was removed.
 *
 * <p>Volumes that go back in time. A snapshot, a copied backup or a forced detach takes those files back too.
 * <ul>
 * <li>A running or crashed broker. Evidence: each process also keeps its log ends and their leader epochs in
 *     {@code /dev/shm/rackspan-*}. After a crash, the proof needs that file. It has a random name, and must belong to
 *     the broker's user.</li>
 * <li>An earlier clean shutdown. Evidence: Kafka's marker has an old broker epoch, and the proof lacks that of the
 *     departure.</li>
 * <li>Older files beside the latest marker. Evidence: {@code .rackspan_clean_stop} has a checksum of the recovery
 *     points at the shutdown. If it differs, the broker deletes the marker.</li>
 * </ul>
 */
package io.rackspan.recovery;
