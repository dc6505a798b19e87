// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Late answers of a near leader start no stream. */
final class LeaderDistanceTest {

    private final LeaderDistance distance = new LeaderDistance();

    @Test
    void aNewLeaderIsFarAtOnce() {
        assertTrue(distance.foundFar());
    }

    @Test
    void aNearLeaderMustLookFarWithoutInterruption() {
        distance.foundNear();
        assertEquals(List.of(false, false, false), Stream.generate(distance::foundFar).limit(3).toList());
        distance.foundNear();
        assertEquals(List.of(false, false, false, true, true), Stream.generate(distance::foundFar).limit(5).toList());
    }
}
