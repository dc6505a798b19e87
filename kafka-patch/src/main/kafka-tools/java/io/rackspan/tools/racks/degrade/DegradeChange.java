// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.degrade;

import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

import io.rackspan.common.Degrade;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.Failures;
import io.rackspan.tools.racks.connect.Invocation;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;

/**
 * The result of starting or ending the degrade of some topics.
 *
 * @param view     the cluster after the change
 * @param topics   the selected topics after the change
 * @param refusals the reason for each topic that was not changed
 * @param answer   NO if the controller rejected a change, UNKNOWN if a request failed in another way
 */
public record DegradeChange(ClusterView view, List<Topic> topics, Map<String, String> refusals, Verdict answer) {

    /** The controller limits the number of records that one request may write. */
    private static final int TOPICS_PER_REQUEST = 1_000;

    /**
     * Changes the topics, and waits until the brokers describe the change.
     *
     * @param requests the new value of the setting for each topic; null deletes it
     * @param skipped  the selected topics that get no request, with the reason
     */
    public static DegradeChange apply(Invocation call, ClusterView before, Map<String, String> requests,
                                      Map<String, String> skipped)
            throws ExecutionException, InterruptedException, UsageException {
        Map<String, String> refusals = new HashMap<>(skipped);
        Verdict answer = Verdict.of(skipped.isEmpty());
        for (Map.Entry<ConfigResource, KafkaFuture<Void>> response : send(call, requests).entrySet()) {
            try {
                response.getValue().get();
            } catch (ExecutionException e) {
                // The other topics have been changed, so this must not end the command.
                if (e.getCause() instanceof InvalidConfigurationException) {
                    answer = answer.and(Verdict.NO);
                } else if (!(e.getCause() instanceof UnknownTopicOrPartitionException)) {
                    answer = answer.and(Verdict.UNKNOWN);
                }
                refusals.put(response.getKey().name(), e.getCause() instanceof AuthorizationException
                    ? "Authorization failed: this needs ALTER_CONFIGS on the topic."
                    : String.valueOf(e.getCause().getMessage()));
            }
        }
        List<String> changed = requests.keySet().stream().filter(name -> !refusals.containsKey(name)).toList();
        ClusterView after = changed.isEmpty() ? before : awaitApplied(call, before, requests, changed);
        return new DegradeChange(after, after.topics().values().stream()
            .filter(topic -> requests.containsKey(topic.name()) || skipped.containsKey(topic.name())).toList(),
            refusals, answer);
    }

    public static Map<ConfigResource, KafkaFuture<Void>> send(Invocation call, Map<String, String> requests) {
        List<String> names = List.copyOf(requests.keySet());
        Map<ConfigResource, KafkaFuture<Void>> responses = new HashMap<>();
        for (int from = 0; from < names.size(); from += TOPICS_PER_REQUEST) {
            Map<ConfigResource, Collection<AlterConfigOp>> batch = new HashMap<>();
            for (String name : names.subList(from, Math.min(names.size(), from + TOPICS_PER_REQUEST))) {
                String value = requests.get(name);
                batch.put(new ConfigResource(ConfigResource.Type.TOPIC, name), List.of(new AlterConfigOp(
                    new ConfigEntry(Degrade.NAME, Objects.requireNonNullElse(value, "")),
                    value == null ? OpType.DELETE : OpType.SET)));
            }
            responses.putAll(call.admin().incrementalAlterConfigs(batch).values());
        }
        return responses;
    }

    private static ClusterView awaitApplied(Invocation call, ClusterView before, Map<String, String> requests,
                                            List<String> changed) throws InterruptedException, UsageException {
        try {
            return Invocation.await(Invocation.APPLIED_MS, call::read, now -> changed.stream().allMatch(
                name -> isApplied(requests.get(name), before.topics().get(name), now.topics().get(name))));
        } catch (ExecutionException | KafkaException e) {
            throw new KafkaException("The controller accepted the change for " + Report.count(changed.size(), "topic")
                + ", but the result could not be read: " + Failures.describe(e), e);
        }
    }

    private static boolean isApplied(String request, Topic before, Topic now) {
        if (now == null) { // It has been deleted.
            return true;
        }
        Degrade degrade = DegradeVerb.of(now);
        return request == null ? degrade == null : degrade != null && !degrade.equals(DegradeVerb.of(before));
    }

    /** The topics that the controller has changed. */
    List<Topic> changed() {
        return topics.stream().filter(topic -> !refusals.containsKey(topic.name())).toList();
    }

    /** For example "2 topics", or "2 of 3 topics" if one was not changed. */
    String changedCount() {
        return (changed().size() == topics.size() ? "" : changed().size() + " of ")
            + Report.count(topics.size(), "topic");
    }

    /** Adds the reasons for the topics that were not changed, without their names so that they are grouped. */
    void addRefusals(Report report) {
        for (Topic topic : topics) {
            String refusal = refusals.get(topic.name());
            if (refusal != null) {
                report.finding("not changed: " + refusal.replaceFirst("^Invalid value .* for configuration \\S+: ", "")
                    .replaceAll("(?i)\\btopic '?" + Pattern.quote(topic.name()) + "'?(?![\\w-])", "the topic"),
                    topic.name());
            }
        }
    }

    /** The JSON fields that degrade and restore have in common, for each topic. */
    List<Map<String, Object>> documents() {
        List<Map<String, Object>> documents = new ArrayList<>();
        for (Topic topic : topics) {
            Map<String, Object> fields = new LinkedHashMap<>();
            fields.put("topic", topic.name());
            fields.put("minInsyncRacks", view.settings(topic).minRacks());
            fields.put("degrade", DegradeVerb.document(DegradeVerb.of(topic)));
            fields.put("refusal", refusals.get(topic.name()));
            documents.add(fields);
        }
        return documents;
    }
}
