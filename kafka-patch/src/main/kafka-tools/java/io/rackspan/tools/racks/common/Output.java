// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.common;

import io.rackspan.prediction.Verdict;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;

import net.sourceforge.argparse4j.inf.Namespace;

import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** What a verb prints: a document for programs, or tables for people. */
public final class Output {

    /** It grows when a field changes its meaning or goes; docs/reference/kafka-racks.md describes the fields. */
    public static final int SCHEMA_VERSION = 1;

    private static final ObjectMapper MAPPER = new ObjectMapper().enable(SerializationFeature.INDENT_OUTPUT)
        .enable(SerializationFeature.WRITE_ENUMS_USING_TO_STRING).disable(JsonGenerator.Feature.AUTO_CLOSE_TARGET);

    /** A problem of a node, which the report or document of the verb includes. */
    public record Warning(String kind, String text) { }

    private final List<Warning> warnings = new ArrayList<>();
    private final PrintStream stream;
    private final boolean json;
    private final boolean verbose;
    private final List<String> connection;
    private final List<String> controllerRacks;
    private Reach reach = Reach.ALL;
    private Access access = Access.FULL;
    private boolean isWithheld;

    public Output(PrintStream stream, boolean json) {
        this(stream, json, false, List.of(), List.of());
    }

    /**
     * @param connection      the options that connect to the cluster, which suggested commands repeat
     * @param controllerRacks the values of --controller-racks, which suggested commands of this tool repeat
     */
    public Output(PrintStream stream, boolean json, boolean verbose, List<String> connection, List<String> controllerRacks) {
        this.stream = stream;
        this.json = json;
        this.verbose = verbose;
        this.connection = connection;
        this.controllerRacks = controllerRacks;
    }

    public static Output of(PrintStream stream, Namespace options) {
        List<String> connection = new ArrayList<>(List.of("--bootstrap-server", options.getString("bootstrap_server")));
        if (options.getString("command_config") != null) {
            connection.addAll(List.of("--command-config", options.getString("command_config")));
        }
        List<String> racks = options.getList("controller_racks");
        return new Output(stream, "json".equals(options.getString("output")), options.getBoolean("verbose"), connection,
            racks == null ? List.of() : racks);
    }

    public void warn(String kind, String text) {
        warnings.add(new Warning(kind, text));
    }

    public List<Warning> warnings() {
        return List.copyOf(warnings);
    }

    public void reached(Reach latest) {
        reach = latest;
    }

    public Reach reach() {
        return reach;
    }

    /** Notes the topics that the verb depends on and may not read. Reports, documents and the exit code then say so. */
    public void restrict(Access latest) {
        access = latest;
    }

    public Access access() {
        return access;
    }

    /** Turns a yes into unknown if the verb may not read all topics that it depends on. */
    public Verdict restricted(Verdict answer) {
        return answer == Verdict.YES && !access.isComplete() ? Verdict.UNKNOWN : answer;
    }

    /** The first line of a report, which must not claim anything about topics that were not read. */
    public String qualified(String verdict) {
        return access.isComplete() ? verdict : "Only for the topics that can be read: " + verdict;
    }

    /**
     * Turns a yes into unknown if it counts on a broker that did not respond. The report then omits its verdict.
     *
     * @param unneeded the brokers on which the answer does not count
     */
    public Verdict confirm(Verdict answer, Collection<Integer> unneeded) {
        isWithheld = answer == Verdict.YES && !unneeded.containsAll(reach.silent());
        return isWithheld ? Verdict.UNKNOWN : answer;
    }

    public boolean isWithheld() {
        return isWithheld;
    }

    public boolean isVerbose() {
        return verbose;
    }

    /** A command of this tool for the same cluster, quoted for a shell. The first word is the verb. */
    public String command(String... words) {
        return command(List.of(words));
    }

    /** A command that ends with names of topics, which may start with a dash. */
    public String command(String verb, List<String> options, List<String> topics) {
        List<String> words = new ArrayList<>(List.of(verb));
        words.addAll(options);
        if (topics.stream().anyMatch(topic -> topic.startsWith("-"))) {
            words.add("--");
        }
        words.addAll(topics);
        return command(words);
    }

    public String command(List<String> words) {
        List<String> all = new ArrayList<>();
        controllerRacks.forEach(value -> all.addAll(List.of("--controller-racks", value)));
        all.addAll(words);
        return kafkaCommand(Shell.SCRIPT, all.toArray(String[]::new));
    }

    /** A command of one of Kafka's scripts for the same cluster, quoted for a shell. */
    public String kafkaCommand(String script, String... words) {
        List<String> all = new ArrayList<>(List.of(script));
        all.addAll(connection);
        all.addAll(List.of(words));
        return Shell.join(all);
    }

    public boolean isJson() {
        return json;
    }

    /** The beginning of a document; entries keep their order. */
    public static Map<String, Object> document(String verb, Verdict answer) {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("schemaVersion", SCHEMA_VERSION);
        document.put("verb", verb);
        document.put("answer", answer);
        return document;
    }

    public void json(Map<String, Object> document) {
        if (!reach.silent().isEmpty()) {
            document.put("unreachableBrokers", reach.silent());
        }
        if (!access.isComplete()) {
            document.computeIfPresent("answer", (__, answer) -> restricted((Verdict) answer));
            document.put("unreadableTopics", access.unreadable());
            document.put("mayHideTopics", access.mayHideTopics());
        }
        try {
            MAPPER.writeValue(stream, document);
        } catch (IOException e) { // A PrintStream throws none
            throw new UncheckedIOException(e);
        }
        stream.println();
    }

    /** Prints a document on one line, as an entry of a log. */
    public void jsonLine(Map<String, Object> document) {
        line(MAPPER.valueToTree(document).toString());
    }

    /** Writes a document to a file, which is there complete or not at all. */
    public static void write(Path file, Object document) throws IOException {
        Path aside = file.resolveSibling("." + file.getFileName() + "." + ProcessHandle.current().pid());
        Files.writeString(aside, MAPPER.writeValueAsString(document) + "\n");
        Files.move(aside, file, StandardCopyOption.ATOMIC_MOVE);
    }

    public void line(String text) {
        stream.println(text);
    }

    /** Columns as wide as their widest cell; the last one has no padding. */
    public void table(List<String> head, List<List<Object>> rows) {
        int[] widths = new int[head.size()];
        for (int column = 0; column < widths.length; column++) {
            widths[column] = head.get(column).length();
            for (List<Object> row : rows)
                widths[column] = Math.max(widths[column], String.valueOf(row.get(column)).length());
        }
        row(head, widths);
        rows.forEach(row -> row(row, widths));
    }

    private void row(List<?> cells, int[] widths) {
        StringBuilder text = new StringBuilder();
        for (int column = 0; column < widths.length; column++) {
            String cell = String.valueOf(cells.get(column));
            text.append(cell);
            if (column < widths.length - 1)
                text.append(" ".repeat(widths[column] - cell.length() + 2));
        }
        stream.println(text.toString().stripTrailing());
    }
}
