// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.isr;

import kafka.cluster.Partition;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.rackspan.contact.FollowerPace;
import io.rackspan.contact.Receipt;
import io.rackspan.partition.StalledFollowerTest;

import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** A leader keeps follower 3 while its receipts say that it is receiving, and no longer. */
final class NarrowLinkTest extends StalledFollowerTest {

    private static final long LONG_MS = 8_000;
    private static final long NARROW_STALL_MS = STALL_MS + 2 * FollowerPace.NARROW_DELAY_MS;

    @BeforeEach
    void lead() {
        lead(TWO_RACKS, 1, 2, 3);
    }

    private void receipt(String fetcher, long fetchedMsAgo, boolean isSlow) {
        broker.replicas.stallWatch().received(3, fetcher, new Receipt((int) fetchedMsAgo, isSlow));
    }

    /** Follower 3 receives one response for that long, and sends a receipt at these intervals. */
    private void receive(long ms, long intervalMs, boolean isSlow) {
        for (long passed = 0; passed < ms; passed += intervalMs) {
            receipt("fetcher-0", passed, isSlow);
            pass(intervalMs, 2);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void receivingFollowerStaysUntilItHangs(boolean isSlow) {
        broker.produce(-1);
        receive(LONG_MS, 100, isSlow);
        assertEquals(List.of(), proposed());
        pass((isSlow ? NARROW_STALL_MS : STALL_MS) - 100, 2);
        assertEquals(List.of(1, 2), proposed());
    }

    @Test
    void receiptsMayBeDelayedOnNarrowLink() {
        broker.produce(-1);
        receive(LONG_MS, 1000, true);
        assertEquals(List.of(), proposed());
    }

    @Test
    void followerThatIsReceivingHasMoreTimeForFirstFetchOfEpoch() {
        broker.publish(broker.electing(1));
        broker.produce(-1);
        receive(LONG_MS, 100, true);
        assertEquals(List.of(), proposed());
    }

    @Test
    void fetchesOfAnotherFetcherDoNotEndTheWait() {
        Partition other = broker.addTopic("other", List.of(1, 2, 3));
        broker.produce(-1);
        for (long passed = 0; passed < LONG_MS; passed += 100) {
            receipt("fetcher-0", passed, true);
            receipt("fetcher-1", 0, true);
            broker.fetch(other, 3, 0);
            pass(100, 2);
        }
        assertEquals(List.of(), proposed());
    }

    @Test
    void receiptsDoNotKeepPartitionThatIsNoLongerFetched() {
        broker.produce(-1);
        for (long passed = 0; passed < 3_000 + NARROW_STALL_MS + 1_000; passed += 100) {
            receipt("fetcher-0", passed % 1000, true);
            pass(100, 2);
        }
        assertEquals(List.of(1, 2), proposed());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void slowResponseFromTheFollowerExtendsTheLimitForSomeTime(boolean isRecent) {
        broker.replicas.stallWatch().foundNarrow(3);
        pass(isRecent ? 1_000 : FollowerPace.NARROW_MS, 2, 3);
        stallAllBut(2);
        assertEquals(isRecent ? List.of() : List.of(1, 2), proposed());
        pass(NARROW_STALL_MS - STALL_MS, 2);
        assertEquals(List.of(1, 2), proposed());
    }

    @Test
    void highWatermarkDoesNotWaitForRemovedFollowerThatOnlyReceives() {
        stallAllBut(2);
        accept(1, 2);
        broker.produce(-1);
        receive(LONG_MS, 100, true);
        broker.produce(-1);
        fetch(2);
        assertEquals(broker.logEnd(), broker.partition().localLogOrException().highWatermark());
    }
}
