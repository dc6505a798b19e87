// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.inspect.TransactionCluster.Open;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The result of a {@link TransactionCheck}, and its part of the output of status.
 *
 * @param hanging    open in a partition, but in no coordinator
 * @param overdue    open in both, long after their timeout. They may be committed elsewhere, so no abort is advised.
 * @param isComplete false if readers may be blocked by a transaction that could not be checked
 */
record StuckTransactions(List<Open> hanging, List<Open> overdue, boolean isComplete) {

    static final StuckTransactions NONE = new StuckTransactions(List.of(), List.of(), true);

    private static final String PAGE = "'Readers are blocked' in docs/operations/outage.md";

    Verdict answer() {
        return !hanging.isEmpty() || !overdue.isEmpty() ? Verdict.NO : isComplete ? Verdict.YES : Verdict.UNKNOWN;
    }

    /** A part of the verdict. */
    Optional<String> clause() {
        long blocked = Stream.concat(hanging.stream(), overdue.stream()).map(Open::partition).distinct().count();
        return blocked > 0 ? Optional.of("transactions block the readers of " + Report.count(blocked, "partition"))
            : isComplete ? Optional.empty() : Optional.of("it is unknown whether a transaction hangs");
    }

    void addFindings(Report report) {
        hanging.forEach(open -> report.finding("partition", "a hanging transaction blocks read_committed consumers",
            open.partition().toString()));
        overdue.forEach(open -> report.finding("partition", "a transaction is still open long after its timeout",
            open.partition().toString()));
    }

    void addSteps(Report report, Output output) {
        if (!hanging.isEmpty()) {
            // By default, Kafka's tool ignores a transaction until its last record is 15 minutes old.
            Open first = hanging.get(0);
            report.next("Confirm the transaction that starts at offset " + first.startOffset() + " of "
                + first.partition() + ", and follow " + PAGE + ". An abort discards its records there:",
                output.kafkaCommand("kafka-transactions.sh", "find-hanging", "--topic=" + first.partition().topic(),
                    "--partition", String.valueOf(first.partition().partition()), "--max-transaction-timeout", "0"));
        }
        if (!overdue.isEmpty()) {
            report.next("Find the coordinator of producer " + overdue.get(0).producerId() + ", and read in its log why "
                + "the transaction does not end:", output.kafkaCommand("kafka-transactions.sh", "list"));
        }
        if (!isComplete) {
            report.next("Repeat this command when the cause of the warning is gone. See " + PAGE + ".");
        }
    }

    void addTo(Map<String, Object> document) {
        document.put("hangingTransactions", hanging.stream().map(StuckTransactions::document).toList());
        document.put("overdueTransactions", overdue.stream().map(StuckTransactions::document).toList());
    }

    private static Map<String, Object> document(Open open) {
        Map<String, Object> found = new LinkedHashMap<>();
        found.put("topic", open.partition().topic());
        found.put("partition", open.partition().partition());
        found.put("producerId", open.producerId());
        found.put("startOffset", open.startOffset());
        return found;
    }
}
