// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.TimeoutException;

import io.rackspan.protocol.Racks;
import io.rackspan.tools.racks.common.Outage;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Report;

import java.util.List;
import java.util.concurrent.ExecutionException;

/** Explains why a verb could not determine its result. */
public final class Failures {

    private Failures() {
    }

    /** The cause and the remedy, as sentences. */
    public static String describe(Throwable error) {
        if (error instanceof ExecutionException && error.getCause() != null) {
            return describe(error.getCause());
        }
        String message = error.getMessage() == null ? error.getClass().getSimpleName() : error.getMessage();
        message = message.replaceAll("\\.+$", "") + ".";
        if (error instanceof TimeoutException) {
            return "A broker did not respond in time (" + message + ") Check that the brokers are running, and that "
                + "--bootstrap-server and the security settings in --command-config match their listener.";
        }
        if (error instanceof AuthenticationException) {
            return message + " Check the credentials in --command-config.";
        }
        if (error instanceof AuthorizationException) {
            return message + " Reading needs DESCRIBE and DESCRIBE_CONFIGS on the cluster and the topics.";
        }
        return message;
    }

    /** @param silent the brokers that did not respond */
    public static Report noQuorum(Output output, List<Node> silent) {
        Report report =
            new Report(output, "The controller quorum is not available, so the state of the cluster is unknown.")
                .cause("Brokers respond, but no controller has for " + GatewaySearch.SILENCE_MS / 1000 + " s. A "
                    + "majority of the controllers is down, or the brokers cannot reach it.")
                .note("Without the quorum, no leader is elected, no ISR changes, and no topic can be degraded.");
        if (!silent.isEmpty()) {
            String racks = Outage.racks(silent.stream().map(Racks::of).distinct().sorted().toList());
            report.cause("This host gets no response from " + Outage.nodes("broker", ClusterReader.ids(silent)) + " in "
                + racks + ".");
            report.next("If only a link is cut, the cluster may continue in " + racks + ". Run this command there.");
        }
        return report.next("Start or reconnect the controllers with their existing data, then run:",
            output.command("status"));
    }
}
