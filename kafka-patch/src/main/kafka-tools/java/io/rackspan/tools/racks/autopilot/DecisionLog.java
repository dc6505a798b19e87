// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.autopilot;

import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Report;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Prints an autopilot's decisions. Topics with the same decision share a line, and a lasting one is printed once. */
final class DecisionLog {

    static final String SELECT = "select";
    static final String BACK_OFF = "back-off";
    static final String FAILED = "failed";

    private record Entry(String action, String reason) { }

    private final Output output;
    private final boolean dryRun;
    private final Map<Entry, Set<String>> unprinted = new LinkedHashMap<>();
    private volatile Set<List<String>> previous = new HashSet<>();
    private Set<List<String>> current = new HashSet<>();

    DecisionLog(Output output, boolean dryRun) {
        this.output = output;
        this.dryRun = dryRun;
    }

    /** @param subject a topic or partition; empty for the autopilot itself */
    void add(String action, String subject, String reason) {
        List<String> key = List.of(action, subject, reason);
        if (current.add(key) && !previous.contains(key)) {
            unprinted.computeIfAbsent(new Entry(action, reason), __ -> new TreeSet<>()).add(subject);
        }
    }

    void flush() {
        unprinted.forEach((entry, all) -> print(entry, all.stream().filter(name -> !name.isEmpty()).toList()));
        unprinted.clear();
    }

    void endPass() {
        flush();
        previous = current;
        current = new HashSet<>();
    }

    /** The number of subjects that had this action in the last pass. Any thread may call it. */
    long subjects(String action) {
        return previous.stream().filter(key -> key.get(0).equals(action)).map(key -> key.get(1)).distinct().count();
    }

    private void print(Entry entry, List<String> subjects) {
        String time = Instant.now().truncatedTo(ChronoUnit.MILLIS).toString();
        if (output.isJson()) {
            Map<String, Object> document = Output.document("autopilot", Verdict.of(!entry.action.equals(FAILED)));
            document.put("time", time);
            document.put("dryRun", dryRun);
            document.put("action", entry.action);
            document.put("subjects", subjects);
            document.put("reason", entry.reason);
            output.jsonLine(document);
        } else {
            boolean namesAll = output.isVerbose() || dryRun && entry.action.equals(SELECT);
            String names = namesAll ? String.join(", ", subjects) : Report.some(subjects);
            output.line(time + (dryRun ? " (dry run) " : " ") + (entry.action + " " + names).strip() + ": "
                + entry.reason);
        }
    }
}
