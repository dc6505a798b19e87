// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import io.rackspan.metadata.RackRules;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.MockTime;

import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;

import static org.apache.kafka.common.protocol.Errors.CONCURRENT_TRANSACTIONS;
import static org.apache.kafka.common.protocol.Errors.NONE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

/** Additions to the transaction "job", whose coordinator is busy until the test says otherwise. */
final class QueuedAdditionsTest {

    private static final TopicPartition FIRST = new TopicPartition("orders", 0);
    private static final TopicPartition SECOND = new TopicPartition("orders", 1);

    private final MockTime time = new MockTime();
    private final RackRules rules = mock(RackRules.class);
    private final Queue<Runnable> ready = new ArrayDeque<>();
    private final Queue<Runnable> timeouts = new ArrayDeque<>();
    private final QueuedAdditions additions = new QueuedAdditions(() -> rules, this::wakeFollowers, time,
        mock(ScheduledExecutorService.class, call -> {
            (call.getArguments().length == 1 ? ready : timeouts).add(call.getArgument(0));
            return null;
        }));
    private final List<Set<TopicPartition>> added = new ArrayList<>();
    private final List<Errors> responses = new ArrayList<>();
    private Errors verdict = CONCURRENT_TRANSACTIONS;
    private int replicated;

    private void wakeFollowers() {
        replicated = added.size();
    }

    private void add(TopicPartition partition, long producerId, int epoch) {
        additions.add("job", producerId, (short) epoch, Set.of(partition), responses::add, (partitions, respond) -> {
            if (verdict == NONE) {
                added.add(partitions);
            }
            respond.accept(verdict);
        });
    }

    private void end(Runnable wait, Errors next) {
        verdict = next;
        wait.run();
        while (!ready.isEmpty()) {
            ready.remove().run();
        }
    }

    @Test
    void additionsBehindOneWriteBecomeOne() {
        Runnable written = additions.writing("job");
        add(FIRST, 7, 1);
        add(SECOND, 7, 1);
        assertEquals(List.of(), responses);
        end(written, NONE);
        end(timeouts.remove(), NONE);
        assertEquals(List.of(Set.of(FIRST, SECOND)), added);
        assertEquals(1, replicated);
        assertEquals(List.of(NONE, NONE), responses);
    }

    @Test
    void anotherEpochOrProducerNeverSharesAnAddition() {
        Runnable written = additions.writing("job");
        add(FIRST, 7, 1);
        add(SECOND, 7, 0);
        add(SECOND, 6, 1);
        end(written, NONE);
        assertEquals(List.of(Set.of(FIRST)), added);
        assertEquals(List.of(CONCURRENT_TRANSACTIONS, CONCURRENT_TRANSACTIONS, NONE), responses);
    }

    @Test
    void anAdditionWaitsForOnlyOneWrite() {
        Runnable written = additions.writing("job");
        add(FIRST, 7, 1);
        additions.writing("job");
        end(written, CONCURRENT_TRANSACTIONS);
        assertEquals(List.of(CONCURRENT_TRANSACTIONS), responses);
    }

    @Test
    void aStuckWriteReleasesItsAdditionsAtTheTimeout() {
        Runnable written = additions.writing("job");
        add(FIRST, 7, 1);
        end(timeouts.remove(), CONCURRENT_TRANSACTIONS);
        end(written, NONE);
        assertEquals(List.of(CONCURRENT_TRANSACTIONS), responses);
    }

    @Test
    void nothingWaitsForMarkersOrForAnOldWrite() {
        additions.writing("job").run();
        additions.writing("another job");
        add(FIRST, 7, 1);
        additions.writing("job");
        time.sleep(QueuedAdditions.MAX_WAIT_MS);
        add(FIRST, 7, 1);
        assertEquals(List.of(CONCURRENT_TRANSACTIONS, CONCURRENT_TRANSACTIONS), responses);
    }

    @Test
    void itNeedsLevelThreeAndSeveralRacks() {
        when(rules.level()).thenReturn((short) 3);
        when(rules.minRacks("orders")).thenReturn(2);
        when(rules.minRacks("plain")).thenReturn(1);
        assertTrue(additions.appliesTo(Set.of(FIRST)));
        assertFalse(additions.appliesTo(Set.of(new TopicPartition("plain", 0))));
        when(rules.level()).thenReturn((short) 2);
        assertFalse(additions.appliesTo(Set.of(FIRST)));
    }
}
