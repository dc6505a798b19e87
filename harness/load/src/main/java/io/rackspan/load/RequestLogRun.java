// SPDX-License-Identifier: Apache-2.0
package io.rackspan.load;

import net.sourceforge.argparse4j.inf.ArgumentParser;
import net.sourceforge.argparse4j.inf.Namespace;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;

/** Makes all brokers log the times of each request until they restart. Metrics round these to milliseconds. */
final class RequestLogRun {

    private static final AlterConfigOp DEBUG = new AlterConfigOp(new ConfigEntry("kafka.request.logger", "DEBUG"),
        AlterConfigOp.OpType.SET);

    private RequestLogRun() {
    }

    static void addOptions(ArgumentParser parser) {
        parser.addArgument("--bootstrap").required(true).metavar("HOST:PORT").help("Bootstrap servers.");
    }

    static int run(Namespace options) throws ExecutionException, InterruptedException {
        String bootstrap = options.getString("bootstrap");
        try (Admin admin = Admin.create(Map.of(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap))) {
            for (Node broker : admin.describeCluster().nodes().get()) {
                ConfigResource loggers = new ConfigResource(ConfigResource.Type.BROKER_LOGGER, broker.idString());
                admin.incrementalAlterConfigs(Map.of(loggers, List.of(DEBUG))).all().get();
            }
        }
        return LoadMain.OK;
    }
}
