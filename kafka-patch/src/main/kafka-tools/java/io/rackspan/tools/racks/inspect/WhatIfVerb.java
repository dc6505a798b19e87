// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import net.sourceforge.argparse4j.impl.Arguments;
import net.sourceforge.argparse4j.inf.ArgumentParser;

import io.rackspan.prediction.BlockedDisks;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.Loss;
import io.rackspan.prediction.Prediction;
import io.rackspan.prediction.Predictor;
import io.rackspan.prediction.Quorum;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Impact;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.RackNames;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.Summary;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.connect.Verb;
import io.rackspan.tools.racks.move.PlannedMoves;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;

/** what-if: what is writable, readable, electable and safe when racks or brokers are lost. */
public final class WhatIfVerb implements Verb {

    private record Scenario(Loss loss, Verdict quorum, List<Impact> topics, BlockedCommits commits) {

        Verdict answer() {
            return topics.stream().flatMap(topic -> topic.predictions().stream()).map(Prediction::fine)
                .reduce(quorum, Verdict::and).and(Verdict.of(commits.topics().isEmpty()));
        }
    }

    @Override
    public String name() {
        return "what-if";
    }

    @Override
    public String help() {
        return "Predict the effect of losing racks or brokers.";
    }

    @Override
    public void addOptions(ArgumentParser parser) {
        parser.addArgument("--lose").metavar("RACK|BROKER[,...]").action(Arguments.append())
            .help("The racks or brokers to lose. Write rack:NAME or broker:ID if a name could be either. "
                + "Can be repeated.");
        parser.addArgument("--all-racks").type(Integer.class).choices(1, 2)
            .help("Instead of --lose, try every rack (1) or every pair of racks (2).");
        parser.addArgument("--unclean").action(Arguments.storeTrue())
            .help("Assume that their data is lost too: with the disks, or in a power cut if a topic is not flushed.");
        parser.addArgument("--reassignment").metavar("FILE")
            .help("Assume that this file for kafka-reassign-partitions.sh has been executed.");
        Invocation.addSetOption(parser);
        Invocation.addTopicOption(parser);
    }

    @Override
    public int run(Invocation call) throws ExecutionException, InterruptedException, UsageException {
        Integer each = call.options().getInt("all_racks");
        List<String> lose = call.list("lose");
        if ((each == null) == lose.isEmpty()) {
            throw new UsageException("Give either --lose or --all-racks.");
        }
        ClusterView view = NodeWarnings.addDisks(call, call.read());
        String file = call.options().getString("reassignment");
        if (file != null) {
            view = PlannedMoves.apply(view, PlannedMoves.read(Path.of(file), view));
        }
        view = call.withPlannedSettings(view);
        boolean unclean = call.options().getBoolean("unclean");
        List<Loss> losses = each == null ? List.of(RackNames.loss(view, lose, unclean))
            : Loss.ofEach(view, each, unclean);
        if (losses.isEmpty()) {
            throw new UsageException("--all-racks " + each + ": the cluster has only "
                + Report.count(view.racks().size(), "rack") + ": " + RackNames.list(view.racks()) + ".");
        }
        return run(view, call.selectedTopics(view), losses, call.output());
    }

    public static int run(ClusterView view, Collection<Topic> topics, List<Loss> losses, Output output) {
        boolean brief = losses.size() > 1;
        Verdict answer = Verdict.YES;
        List<Object> documents = new ArrayList<>();
        WhatIfReport report = new WhatIfReport(view, output);
        for (Loss loss : losses) { // One after the other: each has a prediction for every partition
            Scenario scenario = scenario(view, topics, loss);
            answer = answer.and(scenario.answer());
            if (output.isJson())
                documents.add(document(view, scenario, output.restricted(output.confirm(scenario.answer(), loss.brokers())), brief));
            else
                report.add(loss, scenario.answer(), scenario.quorum, scenario.topics, scenario.commits);
        }
        answer = output.confirm(answer, brief ? List.of() : losses.get(0).brokers());
        if (output.isJson()) {
            Map<String, Object> document = Output.document("what-if", answer);
            document.put("cluster", Summary.ofCluster(view));
            document.put("scenarios", documents);
            document.put("warnings", output.warnings());
            output.json(document);
        } else {
            report.print();
        }
        return answer.exitCode();
    }

    private static Scenario scenario(ClusterView view, Collection<Topic> topics, Loss loss) {
        Verdict quorum = Quorum.after(view, loss);
        List<Impact> impacts = topics.stream().map(topic -> new Impact(view, topic,
            topic.partitions().stream().map(partition -> BlockedDisks.apply(view, topic, partition,
                Predictor.predict(view, topic, partition, loss, quorum))).toList())).toList();
        return new Scenario(loss, quorum, impacts, BlockedCommits.after(view, loss, impacts));
    }

    /** With `brief` only partitions that suffer, as for many scenarios. */
    private static Map<String, Object> document(ClusterView view, Scenario scenario, Verdict answer, boolean brief) {
        Map<String, Object> found = new LinkedHashMap<>();
        found.put("lost", Map.of("racks", scenario.loss.racks(), "brokers", scenario.loss.brokers(), "unclean", scenario.loss.unclean()));
        found.put("answer", answer);
        found.put("quorum", scenario.quorum);
        List<Object> topics = new ArrayList<>();
        List<Object> partitions = new ArrayList<>();
        for (Impact predicted : scenario.topics) {
            topics.add(Summary.ofTopic(predicted.topic(), predicted.predictions()));
            predicted.predictions().stream().filter(prediction -> !brief || prediction.fine() != Verdict.YES)
                .forEach(prediction -> partitions.add(Summary.ofPartition(view, prediction)));
        }
        found.put("topics", topics);
        found.put("partitions", partitions);
        found.put("blockedCommits", scenario.commits.names());
        return found;
    }
}
