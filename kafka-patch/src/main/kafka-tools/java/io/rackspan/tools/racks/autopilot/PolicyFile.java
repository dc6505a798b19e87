// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.autopilot;

import io.rackspan.common.Degrade;
import io.rackspan.tools.racks.common.Periods;
import io.rackspan.tools.racks.common.UsageException;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.IntStream;

/** Reads a {@link Policy} from YAML. An error names the file and the place in it. */
final class PolicyFile {

    /** A lease is renewed after a third, and the rest has to outlast a controller failover. */
    private static final long MIN_LEASE_SECONDS = 15;
    private static final int MAX_MINIMUM = 9_999;
    /** The time to compile a pattern can grow with the square of its length. */
    private static final int MAX_PATTERN_LENGTH = 10_000;

    private final String place;
    private final JsonNode node;

    private PolicyFile(String place, JsonNode node) {
        this.place = place;
        this.node = node;
    }

    static Policy read(String file) throws UsageException {
        String place = "--policy " + file;
        PolicyFile root = new PolicyFile(place, parse(place, file));
        root.requireKeys("degrade", "leaders");
        List<Policy.DegradeRule> degrades = new ArrayList<>();
        for (PolicyFile rule : root.rules("degrade")) {
            rule.requireKeys("topics", "after", "restoreAfter", "site", "to", "minInsyncReplicas", "lease");
            degrades.add(new Policy.DegradeRule(rule.patterns(), rule.period("after", null, 1),
                rule.period("restoreAfter", null, 1), rule.period("lease", "2m", MIN_LEASE_SECONDS),
                rule.node.has("site") ? rule.text("site", rule.node.get("site")) : null, rule.minimum("to").orElse(1),
                rule.minimum("minInsyncReplicas").orElse(null)));
        }
        List<Policy.LeaderRule> leaders = new ArrayList<>();
        for (PolicyFile rule : root.rules("leaders")) {
            rule.requireKeys("topics", "racks", "returnAfter");
            leaders.add(
                new Policy.LeaderRule(rule.patterns(), rule.texts("racks"), rule.period("returnAfter", "1m", 1)));
        }
        if (degrades.isEmpty() && leaders.isEmpty()) {
            throw root.error("it has no rule. Add one under 'degrade' or 'leaders'");
        }
        return new Policy(degrades, leaders);
    }

    private static JsonNode parse(String place, String file) throws UsageException {
        LoaderOptions options = new LoaderOptions();
        options.setAllowDuplicateKeys(false);
        options.setMaxAliasesForCollections(PolicyLimits.MAX_NODES);
        try (InputStream in = Files.newInputStream(Path.of(file))) {
            byte[] bytes = in.readNBytes(PolicyLimits.MAX_BYTES + 1);
            PolicyLimits.check(place, bytes);
            Object document = new Yaml(new SafeConstructor(options)).load(new ByteArrayInputStream(bytes));
            return new ObjectMapper().valueToTree(document == null ? Map.of() : document);
        } catch (NoSuchFileException | InvalidPathException e) {
            throw new UsageException(place + ": the file does not exist.");
        } catch (AccessDeniedException e) {
            throw new UsageException(place + ": permission to read the file is denied.");
        } catch (IOException e) {
            throw new UsageException(place + ": the file cannot be read: " + e.getMessage() + ".");
        } catch (MarkedYAMLException e) {
            throw new UsageException(place + ": line " + (e.getProblemMark().getLine() + 1) + " is not valid YAML: "
                + e.getProblem().strip() + ".");
        } catch (YAMLException | IllegalArgumentException e) {
            throw new UsageException(place + ": it is not a YAML document of plain values in UTF-8 or UTF-16.");
        }
    }

    private void requireKeys(String... known) throws UsageException {
        String keys = String.join(", ", known);
        if (!node.isObject()) {
            throw error("expected a mapping with the keys " + keys);
        }
        for (Map.Entry<String, JsonNode> field : node.properties()) {
            if (!List.of(known).contains(field.getKey())) {
                throw error("unknown key '" + field.getKey() + "'. The keys are " + keys);
            }
        }
    }

    private List<PolicyFile> rules(String key) throws UsageException {
        JsonNode list = node.path(key);
        if (node.has(key) && !list.isArray()) {
            throw error("'" + key + "' must be a list. Start each rule with '- '");
        }
        return IntStream.range(0, list.size())
            .mapToObj(i -> new PolicyFile(place + ": " + key + " rule " + (i + 1), list.get(i))).toList();
    }

    private List<Pattern> patterns() throws UsageException {
        List<String> texts = texts("topics");
        if (texts.stream().anyMatch(text -> text.length() > MAX_PATTERN_LENGTH)) {
            throw error("an entry of 'topics' exceeds the limit of 10,000 characters. Split it into several");
        }
        try {
            return texts.stream().map(Pattern::compile).toList();
        } catch (PatternSyntaxException e) {
            throw error("'" + e.getPattern() + "' is not a regular expression: " + e.getDescription()
                + ". Write '.*' for any text");
        }
    }

    private List<String> texts(String key) throws UsageException {
        if (!node.path(key).isArray() || node.get(key).isEmpty()) {
            throw error("'" + key + "' must be a list with at least one entry, such as [a, b]");
        }
        Set<String> texts = new LinkedHashSet<>();
        for (JsonNode entry : node.get(key)) {
            if (!texts.add(text(key, entry))) {
                throw error("'" + key + "' lists " + entry + " twice");
            }
        }
        return List.copyOf(texts);
    }

    private String text(String key, JsonNode value) throws UsageException {
        if (!value.isTextual()) {
            throw error("'" + key + "' needs text, but YAML reads the value as " + value + ". Put it in quotes");
        }
        return value.textValue();
    }

    /** In milliseconds. The key is required if {@code otherwise} is null. */
    private long period(String key, String otherwise, long minSeconds) throws UsageException {
        if (!node.has(key) && otherwise == null) {
            throw error("'" + key + "' is missing. Give a period, such as 30s or 5m");
        }
        long seconds = Periods.seconds(node.has(key) ? node.get(key).asText() : otherwise);
        if (seconds < minSeconds || seconds > Degrade.MAX_MS / 1000) {
            throw error("'" + key + "' must be a period from " + minSeconds + "s to 7d, but is " + node.get(key));
        }
        return seconds * 1000;
    }

    private Optional<Integer> minimum(String key) throws UsageException {
        JsonNode value = node.get(key);
        if (value != null && (!value.isInt() || value.intValue() < 1 || value.intValue() > MAX_MINIMUM)) {
            throw error("'" + key + "' must be a number from 1 to " + MAX_MINIMUM + ", but is " + value);
        }
        return Optional.ofNullable(value).map(JsonNode::intValue);
    }

    private UsageException error(String problem) {
        return new UsageException(place + ": " + problem + ".");
    }
}
