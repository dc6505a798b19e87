// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeLogDirsOptions;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.common.protocol.Message;

import io.rackspan.config.ReserveConfigs;
import io.rackspan.config.ReserveRule;
import io.rackspan.failover.BadDirectory;
import io.rackspan.failover.LowSpace;
import io.rackspan.failover.SlowDirectory;
import io.rackspan.prediction.ClusterView;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.connect.SharedVolumes;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Turns the brokers' reports on their log directories into warnings, the most urgent first.
 *
 * @param stored the size of the logs in each directory with little space, if it is known
 */
record DiskWarnings(List<BadDirectory> bad, List<LowSpace> low, List<SlowDirectory> slow, Map<LowSpace, Long> stored) {

    private static final String STALLED_WRITES = "stalled-writes";
    private static final String FULL = "full-directory";
    private static final String SLOW = "slow-directory";

    /** A directory is slow from this share, if that is {@link #SLOW_FACTOR} times the share of another replica. */
    private static final int SLOW_PERCENT = 10;
    private static final int SLOW_FACTOR = 3;

    private static final int SIZES_TIMEOUT_MS = 3000;

    private static final String DELETE_RECORDS = "Enlarge the volume, or delete records that you no longer need by "
        + "lowering retention.ms or with kafka-delete-records.sh. Do not delete segment files.";
    private static final String SETTINGS = ReserveConfigs.RESERVE_BYTES + " and " + ReserveConfigs.RESERVE_PERCENT
        + " set the reserve, and " + ReserveConfigs.RESERVE_ENABLE + "=false turns it off.";

    DiskWarnings(List<BadDirectory> bad, List<LowSpace> low, List<SlowDirectory> slow) {
        this(bad, low, slow, Map.of());
    }

    static DiskWarnings in(Message response) {
        return new DiskWarnings(BadDirectory.in(response), LowSpace.in(response), SlowDirectory.in(response));
    }

    /** Asks the brokers with little space for the size of their logs. */
    DiskWarnings withSizes(Admin admin) throws InterruptedException {
        List<LowSpace> asked = low.stream().filter(each -> !isUnusable(each.broker(), each.path())).toList();
        var responses = admin.describeLogDirs(asked.stream().map(LowSpace::broker).distinct().toList(),
            new DescribeLogDirsOptions().timeoutMs(SIZES_TIMEOUT_MS)).descriptions();
        Map<LowSpace, Long> sizes = new HashMap<>();
        for (LowSpace space : asked) {
            try {
                LogDirDescription directory = responses.get(space.broker()).get().get(space.path());
                if (directory != null && directory.error() == null) {
                    sizes.put(space, SharedVolumes.storedBytes(directory));
                }
            } catch (ExecutionException e) {
                continue; // The warning is still true without the size, and gives the general advice.
            }
        }
        return new DiskWarnings(bad, low, slow, sizes);
    }

    /** The summary of the first warning about a disk that affects writes, which the metadata does not show. */
    static Optional<String> effectOnWrites(Output output) {
        return output.warnings().stream().flatMap(warning -> Optional.ofNullable(switch (warning.kind()) {
            case STALLED_WRITES -> "A hung disk stalls writes";
            case FULL -> "A full disk accepts no writes";
            case SLOW -> "A slow disk delays writes";
            default -> null;
        }).stream()).findFirst();
    }

    /** The brokers with a directory that is full or hung. */
    List<Integer> blockedBrokers() {
        return Stream.concat(bad.stream().filter(BadDirectory::isHung).map(BadDirectory::broker),
            low.stream().filter(LowSpace::isFull).map(LowSpace::broker)).toList();
    }

    /** @param running the brokers that are not fenced */
    void addTo(Output output, ClusterView view, List<Integer> running) {
        bad.stream().filter(BadDirectory::isHung).forEach(hung -> addHung(output, hung, running));
        bad.stream().filter(BadDirectory::isFailed).forEach(failed -> addFailed(output, failed));
        low.stream().filter(each -> !isUnusable(each.broker(), each.path()))
            .sorted(Comparator.comparing(each -> !each.isFull())).forEach(each -> addLow(output, each));
        slow.stream().filter(each -> running.contains(each.broker()) && !isUnusable(each.broker(), each.path()))
            .forEach(each -> addSlow(output, each, view, running));
    }

    private boolean isUnusable(int broker, String path) {
        return bad.stream().filter(each -> each.isHung() || each.isFailed())
            .anyMatch(each -> each.broker() == broker && each.path().equals(path));
    }

    private static void addHung(Output output, BadDirectory hung, List<Integer> running) {
        boolean isRunning = running.contains(hung.broker());
        output.warn(isRunning ? STALLED_WRITES : "hung-directory",
            name(hung.broker(), hung.path()) + " has been hung for " + hung.stalledMs() / 1000 + " s. "
            + (isRunning ? "Writes to its partitions stall until the disk responds. If only this broker's disk hangs "
                + "and ok-to-stop allows it, kill the broker." : "The broker is fenced until the disk responds."));
    }

    private void addFailed(Output output, BadDirectory failed) {
        boolean lacksSpace =
            low.stream().anyMatch(each -> each.broker() == failed.broker() && each.path().equals(failed.path()));
        output.warn("failed-directory", name(failed.broker(), failed.path()) + (lacksSpace
            ? " has failed, and its disk is full. Enlarge the volume or remove other programs' files, and restart the "
                + "broker with its data."
            : " has failed. Correct the error in the broker's log and restart the broker with its data. Replace the "
                + "disk only if it is broken."));
    }

    private void addLow(Output output, LowSpace space) {
        String sizes = Report.size(space.freeBytes()) + " are free, and the reserve is "
            + Report.size(space.reserveBytes()) + ". ";
        output.warn(space.isFull() ? FULL : "filling-directory", name(space.broker(), space.path())
            + (space.isFull() ? " is full: " + sizes + "Its partitions reject writes unless replicas with room can "
                + "take over. " : " is nearly full: " + sizes) + remedy(space) + " " + SETTINGS
            + " To move its replicas to brokers with room, add brokers if needed, and start with: "
            + output.command("rebalance", "--dry-run"));
    }

    /** Deleting records is no remedy if there are next to none, or if deleting all would not free the reserve. */
    private String remedy(LowSpace space) {
        Long bytes = stored.get(space);
        if (bytes == null || bytes >= Math.min(ReserveRule.MIN_BYTES, space.reserveBytes())
                && bytes + space.freeBytes() >= space.reserveBytes()) {
            return DELETE_RECORDS;
        }
        return "It holds only " + Report.size(bytes) + " of records, so remove other files or enlarge the volume.";
    }

    private void addSlow(Output output, SlowDirectory directory, ClusterView view, List<Integer> running) {
        if (directory.percent() < SLOW_PERCENT) {
            return;
        }
        peers(directory.broker(), view).stream().filter(running::contains).min(Comparator.comparing(this::slowPercent))
            .filter(best -> directory.percent() >= SLOW_FACTOR * slowPercent(best))
            .ifPresent(best -> output.warn(SLOW, name(directory.broker(), directory.path()) + " is slow: appends "
                + "waited during " + directory.percent() + " % of the last " + SlowDirectory.WINDOW_MS / 1000
                + " s, compared with " + slowPercent(best) + " % on broker " + best + ". Check the disk. To move "
                + "leadership off the broker meanwhile, run: "
                + output.command("drain", String.valueOf(directory.broker()))));
    }

    /** The other brokers that replicate a partition of this one. */
    private static Set<Integer> peers(int broker, ClusterView view) {
        return view.topics().values().stream().flatMap(topic -> topic.partitions().stream())
            .map(ClusterView.Partition::replicas).filter(replicas -> replicas.contains(broker)).flatMap(List::stream)
            .filter(replica -> replica != broker).collect(Collectors.toSet());
    }

    private int slowPercent(int broker) {
        return slow.stream().filter(each -> each.broker() == broker).mapToInt(SlowDirectory::percent).max().orElse(0);
    }

    private static String name(int broker, String path) {
        return "Log directory " + path + " of broker " + broker;
    }
}
