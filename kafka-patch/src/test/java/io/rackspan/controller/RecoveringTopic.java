// SPDX-License-Identifier: Apache-2.0
package io.rackspan.controller;

import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.controller.ControllerFixture;

import io.rackspan.metadata.recovery.LogReport;
import io.rackspan.metadata.recovery.LogReports;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Brokers 1 to 4 in racks of their own, by default at level 2, which crash, lose disks and report their logs. */
abstract class RecoveringTopic {

    static final int NOBODY = -1;
    static final String RACKS = "min.insync.racks";
    static final String REPLICAS = "min.insync.replicas";
    static final String DEGRADE = "min.insync.racks.degrade";
    static final ConfigResource TOPIC = new ConfigResource(ConfigResource.Type.TOPIC, "t");

    private static final List<String> RACK_NAMES = List.of("a", "b", "c", "d");

    ControllerFixture controller;

    private final Map<Integer, Long> intactSince = new HashMap<>();

    @BeforeEach
    void start() throws Exception {
        startAt(2);
    }

    void startAt(int level) throws Exception {
        if (controller != null) {
            controller.close();
        }
        controller = ControllerFixture.withBrokers(Map.of(), level, RACK_NAMES.toArray(String[]::new));
        for (int broker = 1; broker <= RACK_NAMES.size(); broker++) {
            intactSince.put(broker, controller.epoch(broker));
        }
    }

    @AfterEach
    void stop() throws Exception {
        controller.close();
    }

    /** Creates the topic on brokers 1 to 3, with min.insync.racks=2. */
    void createTopic(int minReplicas) throws Exception {
        controller.createTopic(List.of(1, 2, 3), Map.of(RACKS, "2", REPLICAS, "" + minReplicas));
    }

    void restart(int broker, boolean afterCleanShutdown) throws Exception {
        controller.start(broker, RACK_NAMES.get(broker - 1), afterCleanShutdown);
        controller.heartbeat(broker, false);
    }

    void returnAfterCrash(int broker) throws Exception {
        restart(broker, false);
    }

    void returnAfterPowerCut(int broker) throws Exception {
        restart(broker, false);
        intactSince.put(broker, controller.epoch(broker));
    }

    void returnWithNewDisk(int broker) throws Exception {
        controller.setDisks(broker, 2);
        returnAfterPowerCut(broker);
        controller.assignDisk(broker, 2);
    }

    /** The broker's log, with records of leader epoch 0 only unless epochs are given. */
    LogReport log(int broker, long endOffset, LogReport.Epoch... epochs) {
        return new LogReport(broker, controller.epoch(broker), intactSince.get(broker), endOffset,
            epochs.length == 0 ? List.of(new LogReport.Epoch(0, 0)) : List.of(epochs));
    }

    void report(int broker, long endOffset, LogReport.Epoch... epochs) throws Exception {
        report(log(broker, endOffset, epochs), controller.partition().leaderEpoch);
    }

    void report(LogReport log, int leaderEpoch) throws Exception {
        controller.send(heartbeatWith(controller, log, leaderEpoch));
    }

    static BrokerHeartbeatRequestData heartbeatWith(ControllerFixture controller, LogReport log, int leaderEpoch) {
        BrokerHeartbeatRequestData heartbeat = controller.heartbeatOf(log.replica());
        LogReports.into(List.of(new LogReports.Entry(controller.topic, 0, leaderEpoch,
            controller.disksOf(log.replica()).get(0), log)), heartbeat);
        return heartbeat;
    }
}
