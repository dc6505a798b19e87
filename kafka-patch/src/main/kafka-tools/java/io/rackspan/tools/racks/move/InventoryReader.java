// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.prediction.ClusterView;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.ClusterReader;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.drain.DrainMarks;
import io.rackspan.tools.racks.move.Inventory.State;
import io.rackspan.tools.racks.move.Inventory.Storage;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeLogDirsOptions;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;

/** Reads an {@link Inventory}. */
public final class InventoryReader {

    private static final int TIMEOUT_MS = 15_000;

    /** Twice the default reserve, below which a broker rejects writes. */
    private static final long RESERVE_BYTES = 2L << 30;
    private static final double RESERVE_SHARE = 0.04;

    /** The rest of the free space is left for the records that are written meanwhile. */
    private static final double USABLE_SHARE = 0.9;

    private InventoryReader() {
    }

    public static Inventory read(Invocation call) throws ExecutionException, InterruptedException, UsageException {
        ClusterReader.Snapshot snapshot = call.snapshot();
        ClusterView view = call.located(snapshot.view());
        return new Inventory(view, snapshot.targets(), DrainMarks.in(snapshot.clusterDefaults()),
            storage(call.admin(), view, snapshot.reach().silent()));
    }

    private static Map<Integer, Storage> storage(Admin admin, ClusterView view, List<Integer> silent)
            throws ExecutionException, InterruptedException {
        Map<Integer, Storage> found = new HashMap<>();
        silent.forEach(broker -> found.put(broker, Storage.SILENT));
        List<Integer> asked = view.brokers().keySet().stream().filter(id -> view.isAlive(id) && !silent.contains(id))
            .toList();
        var responses = admin.describeLogDirs(asked, new DescribeLogDirsOptions().timeoutMs(TIMEOUT_MS)).descriptions();
        for (int broker : asked) {
            try {
                found.put(broker, storage(responses.get(broker).get().values()));
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof RetriableException)) {
                    throw e;
                }
                found.put(broker, Storage.SILENT);
            }
        }
        return found;
    }

    static Storage storage(Collection<LogDirDescription> directories) {
        Map<TopicPartition, Long> sizes = new HashMap<>();
        directories.forEach(directory -> directory.replicaInfos().forEach(
            (id, replica) -> sizes.merge(id, replica.size(), Math::max)));
        List<LogDirDescription> open = directories.stream().filter(each -> each.error() == null && !isCordoned(each))
            .toList();
        long room = (long) (USABLE_SHARE * open.stream().mapToDouble(InventoryReader::room).sum());
        boolean isCordoned = open.isEmpty() && directories.stream().anyMatch(InventoryReader::isCordoned);
        return new Storage(isCordoned ? State.CORDONED : room == 0 ? State.FULL : State.OPEN, sizes, room);
    }

    private static double room(LogDirDescription directory) {
        double reserve = Math.min(RESERVE_BYTES, RESERVE_SHARE * directory.totalBytes().orElse(0));
        return Math.max(0, directory.usableBytes().orElse(Long.MAX_VALUE) - reserve);
    }

    /** Uses reflection, because this class is also built on Kafka 4.2, which has no cordons. */
    private static boolean isCordoned(LogDirDescription directory) {
        try {
            return (Boolean) LogDirDescription.class.getMethod("isCordoned").invoke(directory);
        } catch (NoSuchMethodException e) {
            return false;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }
}
