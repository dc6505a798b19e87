// SPDX-License-Identifier: Apache-2.0
package io.rackspan.config;

/**
 * The size of the reserve of a volume, for brokers and tools alike. By default it is at most the size of the broker's
 * own logs on that volume, so that a disk that other files have nearly filled still takes writes.
 *
 * @param bytes   the value of log.dir.reserve.bytes
 * @param percent the value of log.dir.reserve.percent
 * @param isFixed true if the operator has set either of them, so that the size does not depend on the logs
 */
public record ReserveRule(long bytes, int percent, boolean isFixed) {

    /** Several batches of the default maximum size must fit into a reserve. */
    public static final long MIN_BYTES = 16L << 20;

    public static final ReserveRule DEFAULT = new ReserveRule(
        (Long) ReserveConfigs.CONFIG_DEF.defaultValues().get(ReserveConfigs.RESERVE_BYTES),
        (Integer) ReserveConfigs.CONFIG_DEF.defaultValues().get(ReserveConfigs.RESERVE_PERCENT), false);

    /** The size that the reserve of a volume cannot exceed. */
    public long maxBytes(long totalBytes) {
        return Math.min(bytes, totalBytes / 100 * percent);
    }

    /**
     * The free space below which clients' writes are rejected.
     *
     * @param storedBytes the size of the broker's logs in all its directories on the volume
     */
    public long reserveBytes(long totalBytes, long storedBytes) {
        return Math.min(maxBytes(totalBytes), isFixed ? Long.MAX_VALUE : Math.max(MIN_BYTES, storedBytes));
    }

    /** The bytes that clients can add before they are rejected. It allows for the reserve growing with them. */
    public long writableBytes(long totalBytes, long freeBytes, long storedBytes) {
        long whileGrowing = isFixed ? 0 : Math.min(freeBytes - MIN_BYTES, (freeBytes - storedBytes) / 2);
        return Math.max(0, Math.max(freeBytes - maxBytes(totalBytes), whileGrowing));
    }
}
