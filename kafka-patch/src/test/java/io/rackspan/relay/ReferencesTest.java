// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.zip.CRC32;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

/** Whom a leader refers to whom, and what its references say. Brokers 1 and 2 are in rack a, and 3 to 5 in rack b. */
final class ReferencesTest implements References.Followers {

    private static final int DIRECT = -1;
    private static final Offer RACK_B = new Offer(List.of(3, 4, 5), Set.of());

    private final Map<Integer, String> racks = new HashMap<>(Map.of(1, "a", 2, "a", 3, "b", 4, "b", 5, "b", 6, "a"));
    private final Map<Integer, Long> logEnds = new HashMap<>();
    private final List<Integer> lagging = new ArrayList<>();
    private final List<Runnable> pooled = new ArrayList<>();
    private Logs logs;
    private UnifiedLog log;
    private int leader = 1;
    private int sent;

    @Override
    public String rackOf(int broker) {
        return racks.get(broker);
    }

    @Override
    public long logEnd(PartitionId partition, int follower) {
        return logEnds.getOrDefault(follower, 0L);
    }

    @Override
    public long relayLogEnd(PartitionId partition, int follower) {
        return lagging.contains(follower) ? NONE : logEnd(partition, follower);
    }

    @BeforeEach
    void start(@TempDir Path folder) throws IOException {
        logs = new Logs(folder);
        log = logs.open();
        Logs.append(log, 100, 1);
        Logs.append(log, 100, 2);
    }

    @AfterEach
    void stop() {
        logs.close();
    }

    private void refer(Offer offer, int follower, List<FetchResponseData.PartitionData> partitions) {
        FetchResponseData response = new FetchResponseData();
        response.responses().add(
            new FetchResponseData.FetchableTopicResponse().setTopicId(Logs.TOPIC).setPartitions(partitions));
        new References(leader, this, pooled::add).refer(offer, follower, response, () -> sent++);
    }

    private int relayOf(int follower, Offer offer) throws IOException {
        FetchResponseData.PartitionData data = Logs.read(log, 0, Logs.LARGE);
        refer(offer, follower, List.of(data));
        Reference reference = Reference.in(data);
        assertEquals(reference == null ? log.size() : 0, FetchResponse.recordsSize(data));
        return reference == null ? DIRECT : reference.relay();
    }

    private List<Integer> relaysOfRackB() throws IOException {
        return List.of(relayOf(3, RACK_B), relayOf(4, RACK_B), relayOf(5, RACK_B));
    }

    @Test
    void oneOfThreeGetsTheRecordsAndLeadersPreferDifferentOnes() throws IOException {
        assertEquals(List.of(4, DIRECT, 4), relaysOfRackB());
        leader = 2;
        assertEquals(List.of(DIRECT, 3, 3), relaysOfRackB());
    }

    @Test
    void nextInOrderReplacesLaggingRelay() throws IOException {
        lagging.add(4);
        assertEquals(List.of(5, DIRECT, DIRECT), relaysOfRackB());
    }

    @Test
    void followerWaitsOnlyForRelayThatPrecedesIt() throws IOException {
        logEnds.put(3, 2L);
        assertEquals(DIRECT, relayOf(4, RACK_B));
        logEnds.put(3, 4L);
        assertEquals(3, relayOf(4, RACK_B));
        assertEquals(3, relayOf(5, RACK_B));
    }

    @Test
    void onlyOfferedRackMatesRelayAndNotInLeadersRack() throws IOException {
        logEnds.putAll(Map.of(2, 4L, 6, 4L));
        assertEquals(5, relayOf(3, new Offer(List.of(5), Set.of())));
        assertEquals(DIRECT, relayOf(3, new Offer(List.of(1, 2, 3, 99), Set.of())));
        assertEquals(DIRECT, relayOf(3, new Offer(List.of(4), Set.of(new PartitionId(Logs.TOPIC, 0)))));
        assertEquals(DIRECT, relayOf(2, new Offer(List.of(6), Set.of())));
        racks.keySet().removeAll(List.of(3, 4, 5));
        assertEquals(List.of(DIRECT, DIRECT, DIRECT), relaysOfRackB());
    }

    @Test
    void referenceLeavesOutPartialBatch() throws IOException {
        int batch = (int) log.size() / 2;
        CRC32 first = new CRC32();
        first.update(Logs.bytes(Logs.read(log, 0, batch)));
        for (int maxBytes = 1; maxBytes < 2 * batch; maxBytes++) {
            FetchResponseData.PartitionData data = Logs.read(log, 0, maxBytes);
            refer(RACK_B, 3, List.of(data));
            assertEquals(maxBytes < batch ? null : new Reference(4, new Range(1, 2, batch), (int) first.getValue()),
                Reference.in(data));
        }
    }

    @Test
    void checksumOfFileEqualsThatOfMemoryWhereverChunksEnd() throws IOException {
        for (int batch = 0; batch < 6000; batch++) {
            Logs.append(log, batch % 7, batch);
        }
        for (int offset = 0; offset < 60; offset += 2) {
            FetchResponseData.PartitionData file = Logs.read(log, offset, Logs.LARGE);
            CRC32 crc = new CRC32();
            crc.update(Logs.bytes(file));
            Range range = new Range(offset + 1, log.logEndOffset(), FetchResponse.recordsSize(file));
            assertEquals(new Digest(range, (int) crc.getValue()), Digest.of(file));
        }
    }

    @Test
    void damagedOldAndTruncatedRecordsAreNotReferred() throws IOException {
        int second = (int) log.size() / 2;
        for (int[] change : new int[][] {{second + 16, 1}, {second + 8, 0x80}, {second + 11, 0}, {second + 7, 0}}) {
            FetchResponseData.PartitionData data = Logs.read(log, 0, Logs.LARGE);
            ByteBuffer bytes = Logs.bytes(data).put(change[0], (byte) change[1]);
            RecordBytes.set(data, bytes);
            assertNull(Digest.of(data));
        }
        FetchResponseData.PartitionData data = Logs.read(log, 0, Logs.LARGE);
        log.truncateTo(2);
        refer(RACK_B, 3, List.of(data));
        assertNull(Reference.in(data));
        assertEquals(1, sent);
    }

    @Test
    void largeResponseIsReadOnThePool() throws IOException {
        Logs.append(log, References.INLINE_BYTES, 3);
        FetchResponseData.PartitionData data = Logs.read(log, 0, Logs.LARGE);
        refer(RACK_B, 3, List.of(data));
        assertEquals(0, sent);
        assertNull(Reference.in(data));
        pooled.remove(0).run();
        assertEquals(1, sent);
        assertNotNull(Reference.in(data));
        refer(RACK_B, 4, List.of(Logs.read(log, 0, Logs.LARGE)));
        assertEquals(2, sent, "the relay's own response is not read at all");
    }

    @Test
    void responseRefersNoMoreThanRelayAccepts() throws IOException {
        var records = Logs.read(log, 0, Logs.LARGE).records();
        List<FetchResponseData.PartitionData> partitions = IntStream.rangeClosed(0, Range.MAX_COUNT)
            .mapToObj(index -> new FetchResponseData.PartitionData().setPartitionIndex(index).setRecords(records))
            .toList();
        refer(RACK_B, 3, partitions);
        pooled.remove(0).run();
        assertEquals(Range.MAX_COUNT, partitions.stream().filter(data -> Reference.in(data) != null).count());
    }

    @Test
    void oversizedOfferIsIgnored() {
        FetchRequest request = Mates.emptyFetch(3);
        new Offer(Collections.nCopies(Offer.MAX_RELAYS + 1, 4), Set.of()).into(request.data());
        assertNull(Offer.in(request.data()));
    }
}
