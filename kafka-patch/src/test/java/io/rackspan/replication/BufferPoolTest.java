// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.utils.MockTime;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.nio.ByteBuffer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class BufferPoolTest {

    private static final int MIB = 1 << 20;

    private final MockTime time = new MockTime();
    private final BufferPool pool = new BufferPool(4 * MIB, this::allocate, time);
    private boolean isExhausted;
    private int allocations;

    private ByteBuffer allocate(int bytes) {
        allocations++;
        if (isExhausted) {
            throw new OutOfMemoryError("Cannot reserve direct buffer memory");
        }
        return ByteBuffer.allocateDirect(bytes);
    }

    @Test
    void smallAndHugeResponsesGetNoBuffer() {
        assertNull(pool.take(BufferPool.MIN_BYTES - 1));
        assertNull(pool.take(4 * MIB + 1));
        assertNull(pool.take(Integer.MAX_VALUE));
        assertEquals(0, pool.bytes());
    }

    @Test
    void buffersInUseNeverExceedTheBudget() {
        BufferPool.Block first = pool.take(2 * MIB);
        BufferPool.Block second = pool.take(MIB + 1);
        assertNull(pool.take(BufferPool.MIN_BYTES));
        pool.give(first);
        assertSame(first, pool.take(MIB));
        assertNull(pool.take(MIB));
        assertEquals(first.memory().capacity() + second.memory().capacity(), pool.bytes());
    }

    @Test
    void idleBuffersMakeRoomForAnotherSize() {
        pool.give(pool.take(MIB));
        assertEquals(4 * MIB, pool.take(3 * MIB).memory().capacity());
        assertEquals(2, allocations);
    }

    @Test
    void memoryOfABurstIsFreedWhileSmallResponsesContinue() {
        pool.give(pool.take(2 * MIB));
        for (long ms = 0; ms < BufferPool.IDLE_MS; ms += 1000) {
            assertTrue(pool.bytes() >= 2 * MIB);
            pool.give(pool.take(BufferPool.MIN_BYTES));
            time.sleep(1000);
            pool.expire();
        }
        assertEquals(BufferPool.MIN_BYTES, pool.bytes());
        assertEquals(2, allocations);
    }

    @Test
    void lackOfDirectMemoryPausesAllocations() {
        isExhausted = true;
        assertNull(pool.take(MIB));
        isExhausted = false;
        assertNull(pool.take(MIB));
        assertEquals(0, pool.bytes());
        time.sleep(BufferPool.IDLE_MS);
        assertNotNull(pool.take(MIB));
    }

    @Test
    @Timeout(60)
    void lostBufferCountsUntilItIsCollected() throws InterruptedException {
        assertNotNull(pool.take(4 * MIB));
        while (pool.bytes() > 0) {
            System.gc();
            Thread.sleep(10);
        }
        assertNotNull(pool.take(4 * MIB));
    }

    @Test
    void budgetFollowsTheLimitsOfTheJvm() {
        assertEquals(64 * MIB, BufferPool.budget(1024 * MIB, 1024 * MIB));
        assertEquals(4 * MIB, BufferPool.budget(1024 * MIB, 64 * MIB));
        assertEquals(256 * MIB, BufferPool.budget(32L << 30, 32L << 30));
        BufferPool.Block block = BufferPool.shared().take(MIB);
        assertTrue(block.memory().isDirect());
        BufferPool.shared().give(block);
    }
}
