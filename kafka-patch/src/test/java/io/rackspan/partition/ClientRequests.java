// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition;

import kafka.coordinator.transaction.TransactionCoordinator;
import kafka.network.RequestChannel;
import kafka.server.AutoTopicCreationManager;
import kafka.server.ForwardingManager;
import kafka.server.KafkaApis;
import kafka.server.builders.KafkaApisBuilder;
import kafka.server.share.SharePartitionManager;

import org.apache.kafka.common.memory.MemoryPool;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.coordinator.group.GroupConfigManager;
import org.apache.kafka.coordinator.group.GroupCoordinator;
import org.apache.kafka.coordinator.share.ShareCoordinator;
import org.apache.kafka.network.metrics.RequestChannelMetrics;
import org.apache.kafka.server.ApiVersionManager;
import org.apache.kafka.server.ClientMetricsManager;
import org.apache.kafka.server.FetchManager;
import org.apache.kafka.server.FetchSession.FetchSessionCache;
import org.apache.kafka.server.FetchSessionCacheShard;
import org.apache.kafka.server.common.RequestLocal;

import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import scala.Option;

import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyShort;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

/** Passes requests through the real KafkaApis to the broker of a {@link LeaderFixture}. */
public final class ClientRequests {

    private ClientRequests() {
    }

    public static <T extends AbstractResponse> CompletableFuture<T> send(LeaderFixture broker,
            AbstractRequest request) {
        return send(broker, request, mock(GroupCoordinator.class), mock(ShareCoordinator.class));
    }

    public static <T extends AbstractResponse> CompletableFuture<T> send(LeaderFixture broker, AbstractRequest request,
            GroupCoordinator groups, ShareCoordinator shares) {
        CompletableFuture<T> response = new CompletableFuture<>();
        RequestChannel channel = mock(RequestChannel.class);
        doAnswer(call -> response.complete(call.getArgument(1))).when(channel).sendResponse(any(), any(), any());
        ByteBuffer bytes = request.serializeWithHeader(new RequestHeader(request.apiKey(), request.version(), "c", 0));
        var context = new RequestContext(RequestHeader.parse(bytes), "connection", InetAddress.getLoopbackAddress(),
            KafkaPrincipal.ANONYMOUS, new ListenerName("PLAINTEXT"), SecurityProtocol.PLAINTEXT,
            ClientInformation.EMPTY, false);
        apis(broker, channel, groups, shares).handle(new RequestChannel.Request(0, context, 0, MemoryPool.NONE, bytes,
            mock(RequestChannelMetrics.class), Option.empty()), RequestLocal.noCaching());
        return response;
    }

    private static KafkaApis apis(LeaderFixture broker, RequestChannel channel, GroupCoordinator groups,
                                  ShareCoordinator shares) {
        var sessions = new FetchSessionCache(List.of(new FetchSessionCacheShard(0, 0, Integer.MAX_VALUE, 0)));
        ApiVersionManager versions = mock(ApiVersionManager.class);
        when(versions.isApiEnabled(any(), anyShort())).thenReturn(true);
        return new KafkaApisBuilder()
            .setRequestChannel(channel)
            .setReplicaManager(broker.replicas)
            .setBrokerId(1)
            .setConfig(broker.replicas.config())
            .setConfigRepository(broker.cache)
            .setMetadataCache(broker.cache)
            .setTime(broker.time)
            .setQuotas(broker.quotas())
            .setFetchManager(new FetchManager(broker.time, sessions))
            .setMetrics(mock(Metrics.class))
            .setForwardingManager(mock(ForwardingManager.class))
            .setGroupCoordinator(groups)
            .setTxnCoordinator(mock(TransactionCoordinator.class))
            .setShareCoordinator(shares)
            .setAutoTopicCreationManager(mock(AutoTopicCreationManager.class))
            .setSharePartitionManager(mock(SharePartitionManager.class))
            .setClientMetricsManager(mock(ClientMetricsManager.class))
            .setApiVersionManager(versions)
            .setGroupConfigManager(mock(GroupConfigManager.class))
            .build();
    }
}
