// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.common;

import io.rackspan.common.RackspanVersion;
import io.rackspan.common.Rule;
import io.rackspan.metadata.Flushing;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Topic;

import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The topics that are acknowledged from the page cache. That is the operator's choice, so it changes no exit code. */
public record UnflushedTopics(short level, List<String> names) {

    public static UnflushedTopics in(ClusterView view, Collection<Topic> topics) {
        Flushing flushing = view.flushing();
        return new UnflushedTopics(view.level(),
            topics.stream().map(Topic::name).filter(name -> !flushing.includes(name)).toList());
    }

    public void addTo(Report report, Output output) {
        if (!names.isEmpty()) {
            report.note("Not flushed, so a power cut of all racks can lose records: "
                + (Rule.DURABLE_ACKS.isAvailable(level) ? listed(names, output)
                : "all topics, below " + RackspanVersion.FEATURE_NAME + " " + Rule.DURABLE_ACKS.firstLevel()) + ".");
        }
    }

    /** Names the topics for which a planned change starts or ends the flushes. */
    public void addChangeTo(Report report, UnflushedTopics before, Output output) {
        List<String> started = before.without(this);
        if (!started.isEmpty()) {
            report.note("Acknowledgements would begin to wait for a flush: " + listed(started, output) + ".");
        }
        List<String> ended = without(before);
        if (!ended.isEmpty()) {
            report.note("No longer flushed, so a power cut of all racks could lose records: " + listed(ended, output)
                + ".");
        }
    }

    public void addTo(Map<String, Object> document) {
        document.put("unflushedTopics", names);
    }

    private List<String> without(UnflushedTopics other) {
        Set<String> left = new LinkedHashSet<>(names);
        other.names.forEach(left::remove);
        return List.copyOf(left);
    }

    private static String listed(List<String> topics, Output output) {
        return output.isVerbose() ? String.join(", ", topics) : Report.some(topics);
    }
}
