// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.server.common.ApiMessageAndVersion;

import io.rackspan.metadata.level.BrokerUsage;

import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/** Inputs to a {@link ControllerFixture} that bear on changes of the feature level. */
public final class LevelRequests {

    private LevelRequests() { }

    /** Stores a setting without any check, as a controller of the release without rackspan.version did. */
    public static void store(ControllerFixture fixture, ConfigResource resource, String name, String value)
            throws Exception {
        ConfigRecord record = new ConfigRecord().setResourceType(resource.type().id()).setResourceName(resource.name())
            .setName(name).setValue(value);
        fixture.controller.appendWriteEvent("store", OptionalLong.empty(),
            () -> ControllerResult.of(List.of(new ApiMessageAndVersion(record, (short) 0)), null))
            .get(60, TimeUnit.SECONDS);
    }

    /** Sends a heartbeat with this usage. */
    public static void report(ControllerFixture fixture, int broker, BrokerUsage usage) throws Exception {
        BrokerHeartbeatRequestData heartbeat = new BrokerHeartbeatRequestData().setBrokerId(broker)
            .setBrokerEpoch(fixture.epoch(broker)).setCurrentMetadataOffset(Long.MAX_VALUE).setWantFence(false);
        usage.into(heartbeat);
        fixture.controller.processBrokerHeartbeat(
            ControllerRequestContextUtil.anonymousContextFor(ApiKeys.BROKER_HEARTBEAT), heartbeat)
            .get(60, TimeUnit.SECONDS);
    }
}
