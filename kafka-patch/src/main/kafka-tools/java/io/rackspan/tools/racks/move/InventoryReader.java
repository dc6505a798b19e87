// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.config.ReserveRule;
import io.rackspan.prediction.ClusterView;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.BrokerReserve;
import io.rackspan.tools.racks.connect.ClusterReader;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.drain.DrainMarks;
import io.rackspan.tools.racks.move.Inventory.State;
import io.rackspan.tools.racks.move.Inventory.Storage;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.DescribeLogDirsOptions;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.RetriableException;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;

/** Reads an {@link Inventory}. */
public final class InventoryReader {

    private static final int TIMEOUT_MS = 15_000;

    private InventoryReader() {
    }

    public static Inventory read(Invocation call) throws ExecutionException, InterruptedException, UsageException {
        ClusterReader.Snapshot snapshot = call.snapshot();
        ClusterView view = call.located(snapshot.view());
        Admin admin = call.admin();
        List<Integer> silent = snapshot.reach().silent();
        Map<Integer, Config> settings = new HashMap<>();
        Map<Integer, Storage> found = new HashMap<>();
        silent.forEach(broker -> found.put(broker, Storage.SILENT));
        List<Integer> asked = view.brokers().keySet().stream().filter(id -> view.isAlive(id) && !silent.contains(id))
            .toList();
        var responses = admin.describeLogDirs(asked, new DescribeLogDirsOptions().timeoutMs(TIMEOUT_MS)).descriptions();
        var configs = admin.describeConfigs(asked.stream().map(InventoryReader::resource).toList(),
            new DescribeConfigsOptions().timeoutMs(TIMEOUT_MS)).values();
        for (int broker : asked) {
            try {
                Config config = configs.get(resource(broker)).get();
                settings.put(broker, config);
                found.put(broker, storage(responses.get(broker).get(), BrokerReserve.rule(config)));
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof RetriableException)) {
                    throw e;
                }
                found.put(broker, Storage.SILENT);
            }
        }
        return new Inventory(view, snapshot.targets(), DrainMarks.in(snapshot.clusterDefaults()), found,
            Relays.of(settings, snapshot.compacted()));
    }

    static Storage storage(Map<String, LogDirDescription> directories, ReserveRule rule) {
        Map<TopicPartition, Long> sizes = new HashMap<>();
        directories.values().forEach(directory -> directory.replicaInfos().forEach(
            (id, replica) -> sizes.merge(id, replica.size(), Math::max)));
        List<Volume> volumes = Volume.of(directories, sizes, rule);
        boolean isCordoned = !volumes.isEmpty() && volumes.stream().allMatch(Volume::isCordoned);
        boolean hasRoom = volumes.stream().anyMatch(volume -> !volume.isCordoned() && volume.room() > 0);
        return new Storage(isCordoned ? State.CORDONED : hasRoom ? State.OPEN : State.FULL, sizes, volumes,
            directories.values().stream().anyMatch(directory -> directory.error() != null));
    }

    private static ConfigResource resource(int broker) {
        return new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(broker));
    }
}
