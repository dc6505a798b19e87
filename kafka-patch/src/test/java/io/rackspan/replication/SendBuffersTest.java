// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.network.SocketServerConfigs;
import org.apache.kafka.server.ApiVersionManager;
import org.apache.kafka.server.common.FinalizedFeatures;
import org.apache.kafka.server.common.MetadataVersion;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

final class SendBuffersTest {

    @ParameterizedTest
    @CsvSource({"3, broker-2-fetcher-0, true", "2, broker-2-fetcher-0, false", "3, consumer-1, false"})
    void onlyFollowersAtLevel3KeepKernelsSize(short level, String clientId, boolean keeps) throws IOException {
        ApiVersionManager versions = mock(ApiVersionManager.class);
        when(versions.features()).thenReturn(
            new FinalizedFeatures(MetadataVersion.latestProduction(), Map.of("rackspan.version", level), 1));
        try (SocketChannel channel = SocketChannel.open()) {
            int before = channel.socket().getSendBufferSize();
            new SendBuffers(config(Map.of()), true, versions).received(channel, clientId);
            assertEquals(keeps, channel.socket().getSendBufferSize() == before);
        }
    }

    @Test
    void configuredSizeAndOtherListenersAreUnchanged() {
        assertFalse(SendBuffers.isDeferred(config(Map.of("socket.send.buffer.bytes", "102400")), true));
        assertFalse(SendBuffers.isDeferred(config(Map.of()), false));
    }

    private static AbstractConfig config(Map<String, String> settings) {
        return new AbstractConfig(SocketServerConfigs.CONFIG_DEF, settings, false);
    }
}
