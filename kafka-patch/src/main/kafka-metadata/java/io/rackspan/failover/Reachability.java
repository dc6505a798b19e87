// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import io.rackspan.config.FailoverSettings;
import io.rackspan.config.FailoverTimes;
import io.rackspan.failover.ContactReport.Contact;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Who hears whom at one moment, among the brokers that are not fenced.
 *
 * <p>A witness's silence counts only for the time in which the controller received its heartbeats without a gap. A
 * witness that was paused therefore accuses nobody, and neither does anyone after a pause or a failover of the
 * controller.
 *
 * @param settings those of the controller and the brokers together
 */
public record Reachability(FailoverSettings settings, Map<Integer, Broker> brokers) {

    /**
     * @param silentMs the time since its last heartbeat
     * @param steadyMs how long its heartbeats had arrived without a gap or a stalled disk until then
     * @param gapMs    the length of the gap before that; 0 if this controller has seen none
     * @param contacts the report in that heartbeat, by broker
     * @param isBusy   whether that heartbeat reported a long request queue
     */
    public record Broker(long epoch, String rack, long silentMs, long steadyMs, long gapMs,
                         Map<Integer, Contact> contacts, boolean isBusy) {

        /** A broker in whose heartbeats the controller has seen no gap. */
        public Broker(long epoch, String rack, long silentMs, long steadyMs, Map<Integer, Contact> contacts) {
            this(epoch, rack, silentMs, steadyMs, 0, contacts, false);
        }
    }

    public String rack(int broker) {
        return brokers.get(broker).rack;
    }

    /** True if the broker is not fenced and the controller hears it. */
    public boolean isHeard(int broker) {
        Broker known = brokers.get(broker);
        return known != null && known.silentMs <= FailoverTimes.HEARD_MS;
    }

    public List<Integer> heard() {
        return brokers.keySet().stream().filter(this::isHeard).toList();
    }

    /** The brokers that the controller does not hear, although they are not fenced. */
    public List<Integer> suspects() {
        return brokers.keySet().stream().filter(broker -> !isHeard(broker)).toList();
    }

    /** True if the timeout has passed for the controller and for every witness, and there is at least one witness. */
    public boolean isConfirmedSilent(int suspect) {
        List<Integer> witnesses = heard().stream().filter(broker -> contact(broker, suspect) != null).toList();
        return brokers.get(suspect).silentMs >= settings.timeoutMs() && !witnesses.isEmpty()
            && witnesses.stream().allMatch(witness -> silentMs(witness, suspect) >= settings.timeoutMs())
            && (!witnesses.stream().allMatch(witness -> wasCutBefore(witness, suspect)) || isRackSilent(rack(suspect)))
            && isFaultConfined(witnesses, suspect);
    }

    /**
     * False if the silence may be part of a fault of the whole network. A witness disproves that by hearing another
     * broker. Witnesses that exchange fetches only with suspects are judged by their heartbeats.
     */
    private boolean isFaultConfined(List<Integer> witnesses, int suspect) {
        if (witnesses.stream().anyMatch(witness -> heardPartners(witness).anyMatch(other -> hears(witness, other)))) {
            return true;
        }
        return witnesses.stream()
            .allMatch(witness -> heardPartners(witness).findAny().isEmpty() && hasOutlastedGap(witness, suspect));
    }

    /** After a gap in the heartbeats of both, the suspect gets twice that time to return. */
    private boolean hasOutlastedGap(int witness, int suspect) {
        Broker returned = brokers.get(witness);
        long sharedMs = Math.min(returned.gapMs, brokers.get(suspect).silentMs - returned.silentMs - returned.steadyMs);
        return returned.steadyMs >= 2 * Math.max(0, sharedMs);
    }

    /** The brokers with which the witness should be exchanging fetches, and that the controller hears. */
    private Stream<Integer> heardPartners(int witness) {
        return brokers.get(witness).contacts.keySet().stream().filter(this::isHeard);
    }

    /** A witness behind a cut link would confirm every late heartbeat. */
    private boolean wasCutBefore(int witness, int suspect) {
        return contact(witness, suspect).silentMs() - brokers.get(suspect).silentMs >= FailoverTimes.cutMs(settings);
    }

    /**
     * True if every broker of the rack has been silent for one and a half timeouts, while the heartbeats of all other
     * brokers arrived without a gap. An overload rarely divides the brokers that cleanly.
     */
    public boolean isRackSilent(String rack) {
        long limitMs = FailoverTimes.rackSilentMs(settings);
        return brokers.values().stream()
            .allMatch(broker -> (broker.rack.equals(rack) ? broker.silentMs : broker.steadyMs) >= limitMs);
    }

    /**
     * True if a follower's fetches do not get through to a leader that was running all the while. A leader that is
     * merely slow to respond is still heard through its own fetches, accepts the follower's connections, or reports
     * that it is busy.
     */
    public boolean isCutOff(int follower, int leader) {
        return isCutOffEvenIfExcused(follower, leader) && silentMs(follower, leader) > 0
            && (!brokers.get(leader).isBusy || contact(follower, leader).silentMs() >= FailoverTimes.BUSY_LIMIT_MS);
    }

    /**
     * Like {@link #isCutOff}, for an election that somebody has requested. One request that passes a one-way cut looks
     * like the end of a blackout, and its {@linkplain Contact#excused excuse} can last for half a minute.
     */
    public boolean isCutOffEvenIfExcused(int follower, int leader) {
        long limitMs = FailoverTimes.cutMs(settings);
        Contact contact = contact(follower, leader);
        return contact != null && contact.unansweredMs() >= limitMs && contact.silentMs() >= limitMs
            && brokers.get(follower).steadyMs >= limitMs && isHeard(leader) && brokers.get(leader).steadyMs >= limitMs;
    }

    /** True if the witness reports recent fetch traffic from the other broker. */
    public boolean hears(int witness, int other) {
        Contact contact = contact(witness, other);
        return contact != null && contact.silentMs() < settings.timeoutMs();
    }

    /** True if the witness misses the fetches of the other broker, or of all its partners in that broker's rack. */
    public boolean misses(int witness, int other) {
        List<Integer> partners = contact(witness, other) != null ? List.of(other)
            : heardPartners(witness).filter(partner -> rack(partner).equals(rack(other))).toList();
        return !partners.isEmpty() && partners.stream().noneMatch(partner -> hears(witness, partner));
    }

    private Contact contact(int witness, int other) {
        return isHeard(witness) && brokers.containsKey(other) ? brokers.get(witness).contacts.get(other) : null;
    }

    /** A report that is {@linkplain Contact#excused excused} or about another incarnation confirms nothing. */
    private long silentMs(int witness, int other) {
        Contact contact = contact(witness, other);
        return contact.brokerEpoch() == brokers.get(other).epoch
            ? Math.min(contact.silentMs(), brokers.get(witness).steadyMs) : 0;
    }
}
