// SPDX-License-Identifier: Apache-2.0
package io.rackspan.contact;

import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.utils.ThreadUtils;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.loader.LoaderManifest;
import org.apache.kafka.image.publisher.MetadataPublisher;
import org.apache.kafka.metadata.BrokerState;

import io.rackspan.common.Rule;
import io.rackspan.config.FailoverSettings;
import io.rackspan.config.FailoverTimes;
import io.rackspan.contact.FetchPartners.Partner;
import io.rackspan.failover.ContactReport;
import io.rackspan.metadata.RackRules;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * Sends frequent heartbeats with a {@link ContactReport} while the cluster is at level 3 and some topic requires racks.
 * Their time-out stays at broker.heartbeat.interval.ms.
 */
public final class ContactReporter implements MetadataPublisher {

    private static final Logger LOG = LoggerFactory.getLogger(ContactReporter.class);

    private static final long PROBE_INTERVAL_MS = 2_000;

    /** The time between heartbeats while a verdict is near. */
    private static final long URGENT_PERIOD_MS = 50;

    /** How long past the timeout a verdict is still expected. It allows for the election of a controller. */
    private static final long URGENT_MS = 1500;

    /** A long request queue is reported until the followers have repeated the handshakes that it made fail. */
    private static final long BUSY_MEMORY_MS = 4000;

    private final Supplier<FailoverSettings> configured;
    private final int extraFetchWaitMs;
    private final FetchPartners partners;
    private final Blackouts blackouts;
    private final Supplier<BrokerState> state;
    private final Runnable heartbeatNow;
    private final Time time;

    /** The broker's shared scheduler is not used, because slow disks can occupy all of its threads. */
    private final ScheduledExecutorService timer;
    private volatile FailoverSettings settings;
    private volatile ScheduledFuture<?> heartbeats;
    private volatile BooleanSupplier isQueueLong = () -> false;
    private volatile long busyUntilMs = Long.MIN_VALUE;

    /**
     * @param configured   the current settings, to which an earlier publisher applies dynamic changes
     * @param fetchWaitMs  this broker's replica.fetch.wait.max.ms
     * @param heartbeatNow sends a heartbeat, or another one as soon as the one in flight is answered
     */
    public ContactReporter(int brokerId, Supplier<FailoverSettings> configured, int fetchWaitMs, PeerContacts contacts,
                           Supplier<BrokerState> state, Runnable heartbeatNow, Time time) {
        this(brokerId, configured, fetchWaitMs, contacts, state, heartbeatNow, time,
            Executors.newSingleThreadScheduledExecutor(ThreadUtils.createThreadFactory("contact-reporter", true)));
    }

    ContactReporter(int brokerId, Supplier<FailoverSettings> configured, int fetchWaitMs, PeerContacts contacts,
                    Supplier<BrokerState> state, Runnable heartbeatNow, Time time, ScheduledExecutorService timer) {
        this.timer = timer;
        this.configured = configured;
        this.settings = configured.get();
        this.extraFetchWaitMs = Math.max(0, fetchWaitMs - (int) FailoverTimes.FETCH_WAIT_MS);
        this.partners = new FetchPartners(brokerId, contacts);
        this.blackouts = new Blackouts(extraFetchWaitMs);
        this.state = state;
        this.heartbeatNow = heartbeatNow;
        this.time = time;
    }

    /** A full request queue blocks the network threads, and new connections can then fill the listen backlog. */
    public void watchRequestQueue(IntSupplier length, int capacity) {
        isQueueLong = () -> length.getAsInt() > capacity / 2;
    }

    @Override
    public String name() {
        return "ContactReporter";
    }

    @Override
    public void onMetadataUpdate(MetadataDelta delta, MetadataImage image, LoaderManifest manifest) {
        partners.update(delta, image, time.hiResClockMs());
        if (delta.featuresDelta() != null || delta.configsDelta() != null) {
            RackRules rules = RackRules.NONE.updated(image.features(), image.configs());
            settings = configured.get();
            setReporting(!settings.isOff() && rules.applies(Rule.CONTACT_REPORTS));
        }
    }

    private void setReporting(boolean isWanted) {
        if (isWanted && heartbeats == null) {
            blackouts.suspend();
            heartbeats = timer.scheduleWithFixedDelay(this::tickOrWarn, 0, ContactReport.PERIOD_MS,
                TimeUnit.MILLISECONDS);
        } else if (!isWanted && heartbeats != null) {
            heartbeats.cancel(false);
            heartbeats = null;
        }
    }

    /** An exception would cancel the timer's task. */
    private void tickOrWarn() {
        Utils.swallow(LOG, Level.WARN, "Failed to check the contacts with other brokers", this::tick);
    }

    private void tick() {
        if (isQueueLong.getAsBoolean()) {
            busyUntilMs = time.hiResClockMs() + BUSY_MEMORY_MS;
        }
        updateBlackouts();
        beat();
        if (isVerdictNear()) {
            for (long delayMs = URGENT_PERIOD_MS; delayMs < ContactReport.PERIOD_MS; delayMs += URGENT_PERIOD_MS) {
                timer.schedule(this::beat, delayMs, TimeUnit.MILLISECONDS);
            }
        }
        if (settings.handsOver()) {
            partners.current().forEach(this::probeLink);
        }
    }

    /**
     * Tells a leader that is cut off from one that is too busy to respond, whose kernel still answers TCP handshakes. A
     * proxy answers them too, so they excuse a leader only for a limited time.
     */
    private void probeLink(Partner partner) {
        int waitMs = waitMs(partner);
        if (waitMs >= FailoverTimes.OVERDUE_MS && waitMs < FailoverTimes.BUSY_LIMIT_MS) {
            partner.peer().probeUnlessWithin(Math.min(waitMs, PROBE_INTERVAL_MS));
        }
    }

    private int silentMs(Partner partner) {
        return reported(time.hiResClockMs() - Math.max(partner.peer().heardMs(), partner.sinceMs()));
    }

    /** How long a fetch has been unanswered while the partner was silent. */
    private int waitMs(Partner partner) {
        return Math.min(reported(partner.peer().unansweredMs()), silentMs(partner));
    }

    private void updateBlackouts() {
        Collection<Partner> all = partners.current();
        blackouts.update(all.stream().mapToLong(partner -> partner.peer().heardMs()).max().orElse(Long.MIN_VALUE),
            all.stream().mapToLong(Partner::sinceMs).max().orElse(Long.MIN_VALUE), time.hiResClockMs());
    }

    /**
     * True if the connection to a leader is lost and its silence is near the timeout. The controller decides only when
     * the last witness reports, and a client that just misses the new leader backs off for up to a second.
     */
    private boolean isVerdictNear() {
        return settings.fencesEarly() && partners.current().stream().anyMatch(partner -> {
            long overdueMs = silentMs(partner) - settings.timeoutMs();
            return partner.peer().hasFailed() && overdueMs > -ContactReport.PERIOD_MS && overdueMs < URGENT_MS;
        });
    }

    private void beat() {
        BrokerState now = state.get();
        if (now == BrokerState.RUNNING || now == BrokerState.PENDING_CONTROLLED_SHUTDOWN) {
            heartbeatNow.run();
        }
    }

    /** Adds the report if the request is a heartbeat. */
    public void addTo(ApiMessage request) {
        if (heartbeats != null && request instanceof BrokerHeartbeatRequestData data) {
            List<ContactReport.Contact> found = partners.current().stream().map(this::contact).toList();
            // This comes second, so that a report never shows the end of a blackout without its excuses.
            updateBlackouts();
            boolean isBusy = time.hiResClockMs() < busyUntilMs;
            new ContactReport(settings, found.stream().map(this::withExcuse).toList(), isBusy).into(data);
        }
    }

    /** A handshake from before this wait proves nothing. */
    private ContactReport.Contact contact(Partner partner) {
        int waitMs = waitMs(partner);
        boolean isUnreachable = waitMs >= FailoverTimes.BUSY_LIMIT_MS || partner.peer().wasUnreachableWithin(waitMs);
        return new ContactReport.Contact(partner.broker(), partner.brokerEpoch(), silentMs(partner),
            isUnreachable ? reported(partner.peer().unansweredMs()) : 0);
    }

    private ContactReport.Contact withExcuse(ContactReport.Contact contact) {
        long nowMs = time.hiResClockMs();
        boolean isExcused =
            contact.silentMs() > 0 && blackouts.excuses(nowMs - contact.silentMs() - extraFetchWaitMs, nowMs);
        return isExcused ? contact.excused() : contact;
    }

    private int reported(long elapsedMs) {
        return (int) Math.max(0, Math.min(Integer.MAX_VALUE, elapsedMs - extraFetchWaitMs));
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
