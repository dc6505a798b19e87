// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.common;

import org.apache.kafka.common.TopicPartition;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A file in the format of kafka-reassign-partitions.sh, in UTF-8, UTF-16 or UTF-32. */
public final class ReassignmentFile {

    /** The start of a written file. Kafka's tools write no space before a colon. */
    private static final String OWN_LAYOUT = "{%n  \"version\" : 1,%n  \"partitions\" : [".formatted();
    private static final ObjectMapper MAPPER = new ObjectMapper().enable(JsonParser.Feature.STRICT_DUPLICATE_DETECTION);
    private static final int MAX_MEGABYTES = 64;
    private static final int MAX_QUOTED = 60;

    private final String label;
    private JsonNode document;

    private ReassignmentFile(String label) {
        this.label = label;
    }

    /** @param option the option that named the file, for error messages */
    public static ReassignmentFile read(String option, Path path) throws UsageException {
        ReassignmentFile file = new ReassignmentFile(option + " " + path);
        file.document = file.parse(file.bytes(path));
        return file;
    }

    /** Writes a document atomically, unless the file has contents that this tool did not write. */
    public static void write(String option, Path path, Object document) throws UsageException {
        if (Files.isRegularFile(path)) {
            ReassignmentFile existing = new ReassignmentFile(option + " " + path);
            String text = new String(existing.bytes(path), StandardCharsets.UTF_8);
            if (!text.isBlank() && !text.startsWith(OWN_LAYOUT)) {
                throw new UsageException(option + " " + path + ": the file exists, and this tool did not write it. "
                    + "Move it away, or choose another path with " + option + ".");
            }
        }
        replace(option, path, document);
    }

    /** Writes a document atomically, for a caller that has read the file if it exists. */
    public static void replace(String option, Path path, Object document) throws UsageException {
        if (Files.exists(path) && !Files.isRegularFile(path)) {
            throw new UsageException(option + " " + path + ": this is a directory or a device. Name a regular file.");
        }
        try {
            Output.write(Files.exists(path) ? path.toRealPath() : path, document); // Keeps a symbolic link.
        } catch (IOException e) {
            throw new UsageException(option + " " + path + ": the file cannot be written: " +
                (e instanceof NoSuchFileException ? "its directory does not exist" : cause(e))
                + ". Choose another path with " + option + ".");
        }
    }

    public UsageException error(String cause) {
        return new UsageException(label + ": " + cause + ".");
    }

    public JsonNode field(String name) {
        return document.path(name);
    }

    /** The replicas of each partition, in the order of the file. */
    public Map<TopicPartition, List<Integer>> assignments() throws UsageException {
        if (!field("partitions").isArray()) {
            throw error(document.has("topics")
                ? "this is a list of topics to move. Pass it to kafka-reassign-partitions.sh --generate first"
                : "expected a JSON object with a \"partitions\" list, as kafka-reassign-partitions.sh takes it");
        }
        if (field("version").asInt(1) != 1) {
            throw error("version " + quote(field("version")) + " is not supported. Use version 1");
        }
        Map<TopicPartition, List<Integer>> found = new LinkedHashMap<>();
        for (JsonNode entry : field("partitions")) {
            String position = "entry " + (found.size() + 1) + " of \"partitions\"";
            for (String name : List.of("topic", "partition", "replicas")) {
                if (!entry.hasNonNull(name)) {
                    throw error(position + " has no \"" + name + "\"");
                }
            }
            if (!entry.get("topic").isTextual()) {
                throw error(position + ": the topic must be a string, but is " + quote(entry.get("topic")));
            }
            TopicPartition partition = new TopicPartition(entry.get("topic").textValue(),
                integer(position + ": the partition", entry.get("partition")));
            List<Integer> replicas = brokers(partition.toString(), entry.get("replicas"));
            if (replicas.isEmpty()) {
                throw error(partition + ": the list of replicas is empty");
            }
            if (found.put(partition, replicas) != null) {
                throw error(partition + " is listed twice");
            }
        }
        return found;
    }

    /** Reads a list of distinct broker ids. */
    public List<Integer> brokers(String owner, JsonNode list) throws UsageException {
        if (!list.isArray()) {
            throw error(owner + ": expected a list of broker ids such as [1, 2], but found " + quote(list));
        }
        List<Integer> found = new ArrayList<>();
        for (JsonNode item : list) {
            Integer broker = integer(owner + ": a broker id", item);
            if (found.contains(broker)) {
                throw error(owner + ": broker " + broker + " is listed twice");
            }
            found.add(broker);
        }
        return List.copyOf(found);
    }

    private int integer(String subject, JsonNode value) throws UsageException {
        if (!value.isInt()) {
            throw error(subject + " must be an integer, but is " +
                (value.isTextual() ? "the string " + quote(value) + ". Write numbers without quotes" : quote(value)));
        }
        return value.intValue();
    }

    private static String quote(JsonNode value) {
        String text = value.isMissingNode() ? "nothing" : value.toString();
        return text.length() > MAX_QUOTED ? text.substring(0, MAX_QUOTED) + "..." : text;
    }

    private byte[] bytes(Path path) throws UsageException {
        try (InputStream in = Files.newInputStream(path)) {
            byte[] bytes = in.readNBytes(MAX_MEGABYTES << 20);
            if (in.read() >= 0) {
                throw error("the file is larger than " + MAX_MEGABYTES + " MB");
            }
            return bytes;
        } catch (NoSuchFileException e) {
            throw error("the file does not exist");
        } catch (IOException e) {
            throw error(Files.isDirectory(path) ? "this is a directory. Name a file"
                : "the file cannot be read: " + cause(e));
        }
    }

    private static String cause(IOException e) {
        if (e instanceof AccessDeniedException) {
            return "permission denied";
        }
        return e instanceof FileSystemException failure && failure.getReason() != null
            ? failure.getReason() : e.getMessage();
    }

    private JsonNode parse(byte[] bytes) throws UsageException {
        try (JsonParser parser = MAPPER.createParser(bytes)) {
            JsonNode first = MAPPER.readTree(parser);
            if (first == null) {
                throw error("the file is empty");
            }
            if (first.isContainerNode() && parser.nextToken() != null) {
                throw error("the file has more than one JSON document; the second starts on line "
                    + parser.currentTokenLocation().getLineNr() + ". Keep only the proposed reassignment");
            }
            return first;
        } catch (JsonProcessingException e) {
            if (e.getOriginalMessage().matches("Unrecognized token '(Current|Proposed)'.*")) {
                throw error("the file has the headings that kafka-reassign-partitions.sh prints. "
                    + "Keep only the JSON line of the proposed reassignment");
            }
            JsonLocation at = e.getLocation();
            // The parser appends advice about its own features and a second location, which do not help the user.
            String cause = e.getOriginalMessage().replaceFirst(
                "(?s) \\((start marker|for \\w+ starting|not recognized|consider enabling).*|: enable `.*", "");
            throw error("invalid JSON"
                + (at == null ? "" : " at line " + at.getLineNr() + ", column " + at.getColumnNr()) + ": " + cause);
        } catch (IOException e) {
            throw error("the file cannot be read: " + cause(e));
        }
    }
}
