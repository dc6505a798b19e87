// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.errors.TimeoutException;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

final class QuorumWatchTest {

    private static final Node ONE = new Node(1, "one", 9092);
    private static final Node TWO = new Node(2, "two", 9092);

    private final AtomicInteger calls = new AtomicInteger();

    private static int hangAtOne(Node gateway) throws InterruptedException {
        new CountDownLatch(gateway.equals(ONE) ? 1 : 0).await();
        return gateway.id();
    }

    @Test
    void silentControllersEndTheReading() {
        assertThrows(NoQuorumException.class, () -> QuorumWatch.run(() -> {
            if (calls.incrementAndGet() > 1) {
                throw new NoQuorumException(List.of());
            }
            return ONE;
        }, QuorumWatchTest::hangAtOne));
    }

    @Test
    void readingMovesToANewGateway() throws Exception {
        assertEquals(2, QuorumWatch.run(() -> calls.incrementAndGet() > 1 ? TWO : ONE, QuorumWatchTest::hangAtOne));
    }

    @Test
    void readingIsRepeatedAfterAFailover() throws Exception {
        assertEquals("view", QuorumWatch.run(() -> ONE, gateway -> {
            if (calls.incrementAndGet() == 1) {
                throw new ExecutionException(new NotLeaderOrFollowerException());
            }
            return "view";
        }));
    }

    @Test
    void timeoutIsNotRepeated() {
        assertThrows(TimeoutException.class, () -> QuorumWatch.run(() -> ONE, gateway -> {
            calls.incrementAndGet();
            throw new ExecutionException(new TimeoutException());
        }));
        assertEquals(1, calls.get());
    }
}
