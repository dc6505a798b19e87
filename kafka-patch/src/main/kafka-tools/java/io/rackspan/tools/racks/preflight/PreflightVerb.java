// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.preflight;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ClusterAuthorizationException;

import io.rackspan.common.Rule;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.PlannedSettings;
import io.rackspan.tools.racks.common.Reach;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.ClusterReader;
import io.rackspan.tools.racks.connect.FeatureLevel;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.connect.StockSettings;
import io.rackspan.tools.racks.connect.StockSettings.Own;
import io.rackspan.tools.racks.connect.Verb;
import io.rackspan.tools.racks.preflight.PreflightReport.LevelCheck;

import net.sourceforge.argparse4j.impl.Arguments;
import net.sourceforge.argparse4j.inf.ArgumentParser;

import java.util.List;
import java.util.concurrent.ExecutionException;

/** preflight: checks a change of settings or of the feature level before it is made, and performs a rollback. */
public final class PreflightVerb implements Verb {

    /** An electable set is emptied ten seconds after the last write with acks=min.insync.replicas. */
    private static final long EMPTIED_MS = 30_000;

    private static final short STOCK = 0;

    private record AdminCluster(Admin admin) implements StockRollback.Cluster {

        @Override
        public String reasonsAgainst() throws ExecutionException, InterruptedException {
            return new FeatureLevel(admin).reasonsAgainst(STOCK);
        }

        @Override
        public String lower() throws ExecutionException, InterruptedException {
            return new FeatureLevel(admin).change(STOCK);
        }

        @Override
        public void remove(Own settings) throws ExecutionException, InterruptedException {
            settings.remove(admin);
        }

        @Override
        public void restore(Own settings) throws ExecutionException, InterruptedException {
            settings.restore(admin);
        }
    }

    @Override
    public String name() {
        return "preflight";
    }

    @Override
    public String help() {
        return "Check a change of settings or of rackspan.version before you make it.";
    }

    @Override
    public void addOptions(ArgumentParser parser) {
        Invocation.addSetOption(parser);
        parser.addArgument("--level").metavar("N").type(Integer.class).choices(0, 1, 2, 3, 4)
            .help("Assume this level of rackspan.version, and ask the controller whether it would accept the change.");
        parser.addArgument("--remove").action(Arguments.storeTrue())
            .help("With --level 0: remove the settings that stock Kafka does not know, and lower the level. "
                + "The settings stay if the level cannot be lowered.");
        Invocation.addTopicOption(parser);
    }

    @Override
    public int run(Invocation call) throws ExecutionException, InterruptedException, UsageException {
        Integer level = call.options().getInt("level");
        if (level == null && call.list("set").isEmpty()) {
            throw new UsageException("Give --set, --level, or both.");
        }
        boolean toStock = level != null && level == STOCK;
        if (call.options().getBoolean("remove")) {
            if (!toStock || !call.list("set").isEmpty() || !call.list("topic").isEmpty()) {
                throw new UsageException("--remove applies to the whole cluster. Use it with --level 0 and without "
                    + "--set and --topic.");
            }
            return rollBack(call);
        }
        ClusterReader.Snapshot snapshot = call.snapshot();
        ClusterView view = call.located(snapshot.view());
        if (!toStock) {
            snapshot.warnOfUnenforced(call.output());
        }
        ClusterView planned =
            call.withPlannedSettings(level == null ? view : PlannedSettings.atLevel(view, level.shortValue()));
        PreflightReport report = new PreflightReport(view, planned, call.selectedTopics(view), call.output());
        if (level == null) {
            return report.printSettings();
        }
        LevelCheck check = check(call.admin(), level.shortValue());
        return toStock ? report.printToStock(check, stockSettings(call, view))
            : report.printLevel(check, reserves(call, view, check));
    }

    private static PlannedReserves reserves(Invocation call, ClusterView view, LevelCheck check)
            throws ExecutionException, InterruptedException {
        if (Rule.DISK_RESERVE.isAvailable(check.from()) || !Rule.DISK_RESERVE.isAvailable(check.to())) {
            return PlannedReserves.NONE;
        }
        List<Integer> responding = view.brokers().keySet().stream()
            .filter(id -> view.isAlive(id) && !call.output().reach().silent().contains(id)).toList();
        return PlannedReserves.read(call.admin(), responding).holding(call.list("topic"));
    }

    private static StockSettings stockSettings(Invocation call, ClusterView view)
            throws ExecutionException, InterruptedException {
        Reach reach = call.output().reach();
        if (!reach.silent().isEmpty()) {
            throw new KafkaException(reach.describe() + " A rollback needs the settings of every running broker");
        }
        return StockSettings.read(call.admin(), view);
    }

    private static LevelCheck check(Admin admin, short level) throws ExecutionException, InterruptedException {
        FeatureLevel feature = new FeatureLevel(admin);
        short current = feature.current();
        try {
            String reasons = feature.reasonsAgainst(level);
            return new LevelCheck(current, level, Verdict.of(reasons.isEmpty()), reasons);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof ClusterAuthorizationException) {
                return new LevelCheck(current, level, Verdict.UNKNOWN,
                    "Asking the controller needs the ALTER permission on the cluster.");
            }
            throw e;
        }
    }

    private static int rollBack(Invocation call) throws ExecutionException, InterruptedException, UsageException {
        Invocation.Reading<StockSettings> reading = () -> stockSettings(call, call.read());
        ClusterReader.Snapshot snapshot = call.snapshot();
        if (!call.output().access().isComplete()) {
            throw new KafkaException("Nothing was removed, because a rollback needs the settings of every topic. "
                + call.output().access().describe());
        }
        StockSettings before = stockSettings(call, call.located(snapshot.view()));
        List<String> readOnly = before.set().stream().map(Own::resource)
            .filter(resource -> resource.type() == ConfigResource.Type.TOPIC).map(ConfigResource::name)
            .filter(snapshot.readOnly()::contains).toList();
        if (!readOnly.isEmpty()) {
            throw new KafkaException("Nothing was removed, because this user lacks ALTER_CONFIGS on "
                + Report.some(readOnly));
        }
        StockRollback.Outcome outcome =
            new StockRollback(new AdminCluster(call.admin()), EMPTIED_MS, System.err::println).run(before.set());
        boolean isLowered = outcome.reasons().isEmpty();
        StockSettings after = Invocation.await(Invocation.APPLIED_MS, reading,
            now -> isLowered ? now.isNothing() : now.set().equals(before.set()));
        // A stock controller leaves the settings in place.
        List<Own> removed = outcome.missing().stream().filter(own -> !after.set().contains(own)).toList();
        ClusterView view = call.read();
        return new PreflightReport(view, PlannedSettings.atLevel(view, STOCK), view.topics().values(), call.output())
            .printRollback(new LevelCheck(before.level(), STOCK, Verdict.of(isLowered), outcome.reasons()), after,
                removed, isLowered || after.set().equals(before.set()));
    }
}
