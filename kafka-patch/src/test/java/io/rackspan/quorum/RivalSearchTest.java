// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import org.apache.kafka.common.utils.MockTime;

import org.junit.jupiter.api.Test;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class RivalSearchTest {

    private static final InetSocketAddress OTHER = InetSocketAddress.createUnresolved("other", 9093);

    private final MockTime time = new MockTime();
    private final Survey survey = new Survey();
    private int surveys;
    private final RivalSearch search = new RivalSearch(time, others -> {
        surveys++;
        return CompletableFuture.completedFuture(survey);
    });

    private List<String> foundAfter(long ms) {
        for (long passed = 0; passed < ms; passed += RivalSearch.FIRST_PAUSE_MS) {
            time.sleep(RivalSearch.FIRST_PAUSE_MS);
            search.update(List.of(OTHER), List.of(1, 3));
        }
        return search.found();
    }

    @Test
    void leaderOutsideTheVotersIsReportedWhileItLeads() {
        survey.epochs().put(OTHER, 9);
        assertEquals(List.of(), foundAfter(4_000), "an observer");
        survey.leaders().put(OTHER, 3);
        assertEquals(List.of(), foundAfter(600_000), "a voter under another name");
        survey.leaders().put(OTHER, 2);
        assertEquals(List.of("Controller 2 at other:9093 leads another quorum of this cluster."),
            foundAfter(AddressFaults.RECHECK_MS));
        survey.leaders().clear();
        assertEquals(List.of(), foundAfter(RivalSearch.FIRST_PAUSE_MS));
    }

    @Test
    void searchesBecomeRareAndNeedAnAddress() {
        search.update(List.of(), List.of(1));
        assertEquals(0, surveys);
        foundAfter(64_000);
        assertEquals(6, surveys);
        foundAfter(600_000);
        assertEquals(16, surveys);
    }
}
