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

import io.rackspan.common.FailoverConfigs;
import io.rackspan.common.FailoverSettings;
import io.rackspan.common.RackspanVersion;
import io.rackspan.failover.ContactReport;
import io.rackspan.metadata.RackRules;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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

    /** The wait of an idle fetch that the controller's timeout allows for. A longer wait does not count as silence. */
    private static final int USUAL_FETCH_WAIT_MS = FailoverConfigs.MIN_TIMEOUT_MS / 2;

    /** The time between heartbeats while a verdict is near. */
    private static final long URGENT_PERIOD_MS = 50;

    /** How long past the timeout a verdict is still expected. It allows for the election of a controller. */
    private static final long URGENT_MS = 1500;

    /** A long request queue is reported until the followers have repeated the handshakes that it made fail. */
    private static final long BUSY_MEMORY_MS = 4000;

    private final Supplier<FailoverSettings> configured;
    private final int extraFetchWaitMs;
    private final PeerContacts contacts;
    private final FetchPartners partners;
    private final Blackouts blackouts;
    private final Supplier<BrokerState> state;
    private final Runnable heartbeatNow;
    private final Time time;

    /** The broker's shared scheduler is not used, because slow disks can occupy all of its threads. */
    private final ScheduledExecutorService timer;
    private RackRules rules = RackRules.NONE;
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
        this.extraFetchWaitMs = Math.max(0, fetchWaitMs - USUAL_FETCH_WAIT_MS);
        this.contacts = contacts;
        this.partners = new FetchPartners(brokerId);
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
        RackRules before = rules;
        rules = before.updated(image.features(), image.configs());
        if (rules != before || delta.configsDelta() != null) {
            settings = configured.get();
            setReporting(!settings.isOff() && RackspanVersion.hasEarlyFailover(rules.level()) && rules.requiresRacks());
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
            probeLinks();
        }
    }

    private void probeLinks() {
        partners.current().forEach((broker, partner) -> {
            PeerContacts.Peer peer = contacts.peer(broker);
            peer.link().update(waitMs(peer, partner), time.hiResClockMs());
        });
    }

    /** How long a fetch has been unanswered while the partner was silent. */
    private int waitMs(PeerContacts.Peer peer, FetchPartners.Partner partner) {
        return reported(Math.min(peer.unansweredMs(), peer.silentMs(partner.sinceMs())));
    }

    private void updateBlackouts() {
        long heardMs = Long.MIN_VALUE;
        long joinedMs = Long.MIN_VALUE;
        for (Map.Entry<Integer, FetchPartners.Partner> partner : partners.current().entrySet()) {
            heardMs = Math.max(heardMs, contacts.peer(partner.getKey()).heardMs());
            joinedMs = Math.max(joinedMs, partner.getValue().sinceMs());
        }
        blackouts.update(heardMs, joinedMs, time.hiResClockMs());
    }

    /**
     * True if the connection to a leader is lost and its silence is near the timeout. The controller decides only when
     * the last witness reports, and a client that just misses the new leader backs off for up to a second.
     */
    private boolean isVerdictNear() {
        return settings.fencesEarly() && partners.current().entrySet().stream().anyMatch(partner -> {
            PeerContacts.Peer peer = contacts.peer(partner.getKey());
            long overdueMs = reported(peer.silentMs(partner.getValue().sinceMs())) - settings.timeoutMs();
            return peer.hasFailed() && overdueMs > -ContactReport.PERIOD_MS && overdueMs < URGENT_MS;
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
            List<ContactReport.Contact> found = new ArrayList<>();
            partners.current().forEach((broker, partner) -> {
                PeerContacts.Peer peer = contacts.peer(broker);
                boolean isUnreachable = peer.link().confirms(waitMs(peer, partner), time.hiResClockMs());
                found.add(new ContactReport.Contact(broker, partner.brokerEpoch(),
                    reported(peer.silentMs(partner.sinceMs())), isUnreachable ? reported(peer.unansweredMs()) : 0));
            });
            // This comes second, so that a report never shows the end of a blackout without its excuses.
            updateBlackouts();
            boolean isBusy = time.hiResClockMs() < busyUntilMs;
            new ContactReport(settings, found.stream().map(this::withExcuse).toList(), isBusy).into(data);
        }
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
