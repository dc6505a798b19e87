// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.raft.RaftUtil;
import org.apache.kafka.raft.ReplicaKey;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** The probes are fakes, so nothing is sent to these addresses. */
final class VoterAddressesTest {

    private static final ReplicaKey LEADER = ReplicaKey.of(1, Uuid.randomUuid());
    private static final ReplicaKey FOLLOWER = ReplicaKey.of(2, Uuid.randomUuid());
    private static final VoterAddresses.Probe RIGHT = (address, voter) -> Errors.NONE;
    private static final VoterAddresses.Probe SILENT = (address, voter) -> {
        throw new IOException("refused");
    };

    private final MockTime time = new MockTime();
    private final AddressFaults faults = new AddressFaults(time);

    private static InetSocketAddress at(String host) {
        return InetSocketAddress.createUnresolved(host, 9093);
    }

    private static VoterAddresses quorum(String advertised, String configured, String follower) {
        return new VoterAddresses(1, Map.of(LEADER, at(advertised), FOLLOWER, at(follower)),
            Map.of(1, at(configured), 2, at(follower)));
    }

    @Test
    void controllerThatKnowsNoPreVoteHasNoFault() {
        VoterAddresses.Probe old = (address, voter) -> {
            var vote = RaftUtil.singletonVoteRequest(new TopicPartition("t", 0), "id", 1, LEADER, voter, 0, 0, true);
            throw new IOException(assertThrows(UnsupportedVersionException.class,
                () -> MessageUtil.toByteBufferAccessor(vote, (short) 1)));
        };
        assertEquals(Optional.empty(), quorum("192.0.2.1", "192.0.2.1", "192.0.2.2").check(FOLLOWER, old));
    }

    @Test
    void faultNamesTheVoterAndItsAddress() {
        VoterAddresses addresses = quorum("192.0.2.1", "192.0.2.1", "192.0.2.2");
        assertEquals(Optional.empty(), addresses.check(FOLLOWER, RIGHT));
        assertEquals(Optional.of("Controller 2 advertises 192.0.2.2:9093, where controller 1 gets no response from a "
            + "controller."), addresses.check(FOLLOWER, SILENT));
        assertEquals(Optional.of("Controller 2 advertises 192.0.2.2:9093, which belongs to another controller."),
            addresses.check(FOLLOWER, (address, voter) -> Errors.INVALID_VOTER_KEY));
    }

    @Test
    void leaderMayAdvertiseLoopbackOnlyIfAllVotersShareItsHost() {
        for (String host : List.of("localhost", "127.0.1.1", "::1")) {
            assertEquals(Optional.of(true), quorum(host, "192.0.2.1", "192.0.2.2").check(LEADER, RIGHT)
                .map(text -> text.endsWith("which other hosts cannot reach.")), host);
            assertEquals(Optional.empty(), quorum(host, "127.0.0.1", "127.0.0.2").check(LEADER, RIGHT), host);
        }
    }

    @Test
    void leaderNeedNotReachTheAddressThatTheOthersUse() {
        assertEquals(Optional.empty(), quorum("192.0.2.1", "192.0.2.1", "192.0.2.2").check(LEADER, SILENT));
        assertEquals(true, quorum("192.0.2.9", "192.0.2.1", "192.0.2.2").check(LEADER, SILENT).isPresent());
    }

    private Map<Integer, String> after(long ms, String host, String fault) {
        time.sleep(ms);
        faults.update(host == null ? Map.of() : Map.of(FOLLOWER, at(host)), voter -> Optional.ofNullable(fault));
        return faults.confirmed();
    }

    @Test
    void faultCountsWhileItLastsAndTheVoterRuns() {
        assertEquals(Map.of(), after(0, "b", "wrong"));
        assertEquals(Map.of(), after(AddressFaults.CONFIRM_MS - 1, "b", "wrong"), "the voter may have just stopped");
        assertEquals(Map.of(2, "wrong"), after(1, "b", "wrong"));
        assertEquals(Map.of(), after(0, null, "wrong"));
        assertEquals(Map.of(), after(AddressFaults.CONFIRM_MS, "b", "wrong"), "it has just started");
        assertEquals(Map.of(2, "wrong"), after(AddressFaults.CONFIRM_MS, "b", "wrong"));
        assertEquals(Map.of(), after(0, "b", null));
    }

    @Test
    void workingAddressIsCheckedAgainLaterOrWhenItChanges() {
        after(0, "b", null);
        after(1, "b", "wrong");
        assertEquals(Map.of(), after(AddressFaults.CONFIRM_MS, "b", "wrong"));
        after(AddressFaults.RECHECK_MS, "b", "wrong");
        assertEquals(Map.of(2, "wrong"), after(AddressFaults.CONFIRM_MS, "b", "wrong"));
        after(0, "b", null);
        after(0, "c", "wrong");
        assertEquals(Map.of(2, "wrong"), after(AddressFaults.CONFIRM_MS, "c", "wrong"));
    }
}
