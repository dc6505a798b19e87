// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.network.ChannelBuilder;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListPartitionReassignmentsRequest;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.Time;

import io.rackspan.common.BlockingClient;
import io.rackspan.failover.HeldFailover;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.ClientSettings;
import io.rackspan.tools.racks.connect.Invocation;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;

/** Warnings about disks and failovers, which the state of the partitions does not show. */
public final class NodeWarnings {

    private static final int TIMEOUT_MS = 3000;
    private static final int BROKERS_ASKED = 3;
    private static final String UNKNOWN = "unknown-directories";

    private interface Reporter {
        void report(DiskWarnings disks, HeldFailover held, List<Integer> running);
    }

    private NodeWarnings() {
    }

    /**
     * As {@link #addDisks}, but only warns if their state is unknown, because status has more to report. It also says
     * where failover is held back.
     */
    static ClusterView addKnownDisks(Invocation call, ClusterView view) throws InterruptedException, UsageException {
        try {
            return withDisks(call, view, (disks, held, running) -> {
                disks.addTo(call.output(), view, running);
                FailoverWarnings.addTo(call.output(), view, held);
            });
        } catch (TimeoutException e) {
            call.output().warn(UNKNOWN, Report.capitalized(e.getMessage()));
            return view;
        }
    }

    /** UNKNOWN after {@link #addKnownDisks} has failed. */
    static Verdict areDisksKnown(Output output) {
        return output.warnings().stream().anyMatch(each -> each.kind().equals(UNKNOWN)) ? Verdict.UNKNOWN : Verdict.YES;
    }

    /**
     * Warns of failed, hung, full and slow log directories, and returns the view with the full and hung ones.
     *
     * @throws TimeoutException if their state is unknown
     */
    static ClusterView addDisks(Invocation call, ClusterView view) throws InterruptedException, UsageException {
        return withDisks(call, view, (disks, held, running) -> disks.addTo(call.output(), view, running));
    }

    /** Reads the cluster with its full and hung log directories, as {@link StopCheck} needs it. */
    public static ClusterView readWithDisks(Invocation call)
            throws ExecutionException, InterruptedException, UsageException {
        return withDisks(call, call.read(), (disks, held, running) -> { });
    }

    /** The brokers whose leaders could lose records in a move; empty if that is unknown. */
    public static Optional<HeldFailover> readHeldFailover(Invocation call) throws InterruptedException {
        try {
            return Optional.of(HeldFailover.in(read(call, running(call))));
        } catch (IOException | ExecutionException | UsageException e) {
            return Optional.empty();
        }
    }

    private static Collection<Node> running(Invocation call) throws ExecutionException, InterruptedException {
        return call.admin()
            .describeCluster(new DescribeClusterOptions().timeoutMs(BROKERS_ASKED * TIMEOUT_MS)).nodes().get();
    }

    private static ClusterView withDisks(Invocation call, ClusterView view, Reporter reporter)
            throws InterruptedException, UsageException {
        if (view.level() == 0) {
            return view;
        }
        try {
            Collection<Node> running = running(call);
            ListPartitionReassignmentsResponseData response = read(call, running);
            DiskWarnings disks = DiskWarnings.in(response).withSizes(call.admin());
            reporter.report(disks, HeldFailover.in(response), running.stream().map(Node::id).toList());
            return view.withBlockedDisks(disks.blockedBrokers());
        } catch (IOException | ExecutionException e) {
            throw new TimeoutException("the state of the log directories is unknown: " + e.getMessage(), e);
        }
    }

    /** Asks the controller through any broker, because a broker with a hung disk may not respond. */
    private static ListPartitionReassignmentsResponseData read(Invocation call, Collection<Node> brokers)
            throws IOException, UsageException {
        IOException failure = new IOException("No broker is running");
        Comparator<Node> gatewayFirst = Comparator.comparing(node -> node.id() != call.connection().gateway().id());
        ChannelBuilder channels =
            ClientUtils.createChannelBuilder(ClientSettings.config(call.options()), Time.SYSTEM, new LogContext());
        try (BlockingClient client = new BlockingClient(channels, TIMEOUT_MS)) {
            for (Node broker : brokers.stream().sorted(gatewayFirst).limit(BROKERS_ASKED).toList()) {
                try {
                    var response = (ListPartitionReassignmentsResponseData) client.send(
                        InetSocketAddress.createUnresolved(broker.host(), broker.port()),
                        new ListPartitionReassignmentsRequest.Builder(
                            new ListPartitionReassignmentsRequestData().setTopics(List.of())));
                    if (response.errorCode() == Errors.NONE.code()) {
                        return response;
                    }
                    failure = new IOException(Errors.forCode(response.errorCode()).message());
                } catch (IOException e) {
                    failure = e;
                }
            }
        }
        throw failure;
    }
}
