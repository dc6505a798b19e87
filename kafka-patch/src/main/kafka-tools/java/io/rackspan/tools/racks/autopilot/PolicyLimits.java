// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.autopilot;

import io.rackspan.tools.racks.common.UsageException;

import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.events.AliasEvent;
import org.yaml.snakeyaml.events.CollectionEndEvent;
import org.yaml.snakeyaml.events.Event;
import org.yaml.snakeyaml.events.NodeEvent;
import org.yaml.snakeyaml.events.ScalarEvent;
import org.yaml.snakeyaml.reader.UnicodeReader;

import java.io.ByteArrayInputStream;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;

/** Measures a policy before anything is built from it. An alias counts as the value that it repeats. */
final class PolicyLimits {

    static final int MAX_BYTES = 256 * 1024;
    static final int MAX_NODES = 10_000;
    private static final int MAX_DEPTH = 20;

    private record Size(int nodes, int characters, int depth) {
    }

    private final String place;
    private final Iterator<Event> events;
    private final Map<String, Size> anchors = new HashMap<>();
    private int nodes;
    private int characters;

    private PolicyLimits(String place, Iterator<Event> events) {
        this.place = place;
        this.events = events;
    }

    static void check(String place, byte[] bytes) throws UsageException {
        if (bytes.length > MAX_BYTES) {
            throw new UsageException(place + ": the file exceeds the limit of 256 KiB.");
        }
        Iterator<Event> events = new Yaml().parse(new UnicodeReader(new ByteArrayInputStream(bytes))).iterator();
        PolicyLimits limits = new PolicyLimits(place, events);
        while (events.hasNext()) {
            if (events.next() instanceof NodeEvent root) {
                limits.measure(root, 0);
            }
        }
    }

    /** Counts the value that starts with the event, and returns its own levels of nesting. */
    private int measure(NodeEvent start, int level) throws UsageException {
        if (start instanceof AliasEvent) {
            Size size = anchors.get(start.getAnchor());
            if (size == null) {
                throw error(start, "an alias refers to no complete value above it. Quote a value that starts with *");
            }
            count(start, size, level);
            return size.depth;
        }
        int nodesBefore = nodes;
        int charactersBefore = characters;
        int depth = 0;
        anchors.remove(start.getAnchor());
        if (start instanceof ScalarEvent scalar) {
            count(start, new Size(1, scalar.getValue().length(), 0), level);
        } else {
            depth = 1;
            count(start, new Size(1, 0, 1), level);
            for (Event next = events.next(); !(next instanceof CollectionEndEvent); next = events.next()) {
                depth = Math.max(depth, 1 + measure((NodeEvent) next, level + 1));
            }
        }
        // An inner value with the same anchor is the later one.
        anchors.putIfAbsent(start.getAnchor(), new Size(nodes - nodesBefore, characters - charactersBefore, depth));
        return depth;
    }

    private void count(NodeEvent event, Size size, int level) throws UsageException {
        nodes += size.nodes;
        characters += size.characters;
        String when = event instanceof AliasEvent ? " once aliases are expanded" : "";
        if (nodes > MAX_NODES) {
            throw error(event, "the file exceeds the limit of 10,000 keys and values" + when);
        }
        if (characters > MAX_BYTES) {
            throw error(event, "the file exceeds the limit of 256 KiB" + when);
        }
        if (level + size.depth > MAX_DEPTH) {
            throw error(event, "the file exceeds the limit of " + MAX_DEPTH + " levels of nesting" + when);
        }
    }

    private UsageException error(Event event, String problem) {
        return new UsageException(place + ": line " + (event.getStartMark().getLine() + 1) + ": " + problem + ".");
    }
}
