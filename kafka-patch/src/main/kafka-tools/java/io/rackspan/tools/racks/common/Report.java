// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.common;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * The text output of a verb: the verdict, its causes, the findings, and the commands to run next. Topics with the same
 * finding are grouped. Without --verbose, lists are cut so that the report has at most {@link #MAX_LINES} lines.
 */
public final class Report {

    public static final int MAX_LINES = 25;

    private static final int NAMES_SHOWN = 3;
    private static final int NAMES_WIDTH = 116;
    private static final List<String> UNITS = List.of("kB", "MB", "GB", "TB", "PB");

    private record Finding(String noun, String text) { }

    private final Output output;
    private final String verdict;
    private final List<String> causes = new ArrayList<>();
    private final Map<Finding, Set<String>> findings = new LinkedHashMap<>();
    private final List<String> notes = new ArrayList<>();
    private final List<String> steps = new ArrayList<>();
    private final List<Runnable> details = new ArrayList<>();
    private List<String> tableHead = List.of();
    private List<List<Object>> tableRows = List.of();

    public Report(Output output, String verdict) {
        this.output = output;
        this.verdict = output.qualified(verdict);
        if (!output.access().isComplete()) {
            causes.add("Warning: The result is incomplete. " + output.access().describe());
        }
        if (!output.reach().silent().isEmpty()) {
            causes.add("Warning: " + output.reach().describe());
        }
        List<Output.Warning> warnings = output.warnings();
        int shown = output.isVerbose() ? warnings.size() : Math.min(NAMES_SHOWN, warnings.size());
        warnings.subList(0, shown).forEach(warning -> causes.add("Warning: " + warning.text()));
        if (shown < warnings.size()) {
            causes.add(count(warnings.size() - shown, "more warning") + "; --verbose shows all.");
        }
    }

    public Report cause(String sentence) {
        causes.add("Cause: " + sentence);
        return this;
    }

    /** Adds a topic to the group with this finding. Add the worst findings first, because the last ones may be cut. */
    public Report finding(String text, String topic) {
        return finding("topic", text, topic);
    }

    /** Adds a finding about something else than a topic; the noun is "partition", for example. */
    public Report finding(String noun, String text, String name) {
        findings.computeIfAbsent(new Finding(noun, text), __ -> new LinkedHashSet<>()).add(name);
        return this;
    }

    /** Adds a line below the findings. */
    public Report note(String sentence) {
        notes.add(sentence);
        return this;
    }

    /** Adds a step that needs no command. */
    public Report next(String sentence) {
        steps.add((steps.isEmpty() ? "Next: " : "") + sentence);
        return this;
    }

    /** Adds a step and its command, as built by {@link Output#command} or {@link Output#kafkaCommand}. */
    public Report next(String sentence, String command) {
        next(sentence);
        steps.add("  " + command);
        return this;
    }

    /** Adds a table that only --verbose prints, after everything else. */
    public Report details(List<String> head, List<List<Object>> rows) {
        if (!rows.isEmpty()) {
            details.add(() -> output.table(head, rows));
        }
        return this;
    }

    /** Adds a table below the findings. Without --verbose it is printed only if all of it fits. */
    public Report table(List<String> head, List<List<Object>> rows) {
        tableHead = head;
        tableRows = rows;
        return this;
    }

    public void print() {
        if (output.isWithheld()) {
            output.line("The result is unknown, because it depends on brokers that do not respond.");
            causes.forEach(output::line);
            section(List.of("Next: The metadata shows no problem, but a cut link appears there only after a write has "
                + "waited for replica.lag.time.max.ms. Check the network, and run this command again."));
            return;
        }
        output.line(verdict);
        causes.forEach(output::line);
        int others = 1 + causes.size() + sectionSize(notes) + sectionSize(steps);
        List<String> grouped = findingLines(MAX_LINES - others - 1 - (tableRows.isEmpty() ? 0 : 2));
        section(grouped);
        printTable(MAX_LINES - others - sectionSize(grouped));
        section(notes);
        section(steps);
        if (output.isVerbose()) {
            for (Runnable table : details) {
                output.line("");
                table.run();
            }
        }
    }

    private void printTable(int room) {
        if (tableRows.isEmpty()) {
            return;
        }
        output.line("");
        if (output.isVerbose() || tableRows.size() + 2 <= room) {
            output.table(tableHead, tableRows);
        } else {
            output.line("--verbose prints the table of " + count(tableRows.size(), "row") + ".");
        }
    }

    private static int sectionSize(List<String> lines) {
        return lines.isEmpty() ? 0 : lines.size() + 1;
    }

    private void section(List<String> lines) {
        if (!lines.isEmpty()) {
            output.line("");
            lines.forEach(output::line);
        }
    }

    private List<String> findingLines(int room) {
        boolean fits = output.isVerbose() || 2 * findings.size() <= room;
        int shown = fits ? findings.size() : Math.min(findings.size(), Math.max(1, (room - 1) / 2));
        List<String> lines = new ArrayList<>();
        findings.entrySet().stream().limit(shown).forEach(group -> {
            lines.add(count(group.getValue().size(), group.getKey().noun) + ": " + group.getKey().text);
            lines.addAll(output.isVerbose() ? wrapped(group.getValue()) : List.of("  " + some(group.getValue())));
        });
        if (shown < findings.size()) {
            lines.add(count(findings.size() - shown, "more finding") + "; --verbose shows all.");
        }
        return lines;
    }

    private static List<String> wrapped(Collection<String> names) {
        List<String> lines = new ArrayList<>();
        for (String name : names) {
            int last = lines.size() - 1;
            if (last >= 0 && lines.get(last).length() + name.length() <= NAMES_WIDTH) {
                lines.set(last, lines.get(last) + ", " + name);
            } else {
                lines.add("  " + name);
            }
        }
        return lines;
    }

    /** The first few names, such as "a, b, c and 197 more". */
    public static String some(Collection<?> names) {
        int shown = names.size() == NAMES_SHOWN + 1 ? names.size() : NAMES_SHOWN;
        String first = String.join(", ", names.stream().limit(shown).map(String::valueOf).toList());
        return names.size() > shown ? first + " and " + (names.size() - shown) + " more" : first;
    }

    public static String capitalized(String text) {
        return Character.toUpperCase(text.charAt(0)) + text.substring(1);
    }

    /** A number with its noun, such as "1 topic" or "2 topics". */
    public static String count(long number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }

    /** A number of bytes, such as "1.5 MB". */
    public static String size(long bytes) {
        return String.format(Locale.ROOT, "%.1f MB", bytes / 1e6);
    }

    /** A number of bytes in the unit that suits it, such as "1.5 GB". */
    public static String scaledSize(long bytes) {
        int unit = Math.min(UNITS.size(), (Long.toString(bytes).length() - 1) / 3);
        return unit == 0 ? bytes + " B"
            : String.format(Locale.ROOT, "%.1f %s", bytes / Math.pow(1000, unit), UNITS.get(unit - 1));
    }
}
