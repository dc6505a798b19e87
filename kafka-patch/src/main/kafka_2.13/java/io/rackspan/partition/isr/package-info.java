// SPDX-License-Identifier: Apache-2.0

/**
 * Decides which followers leave the ISR early and when they return: those that are stalled, slow, throttled or short of
 * space.
 *
 * <h2>Early removal</h2>
 * <p>A follower is stalled if it lacks an append and has made no progress for 250 ms plus twice its usual delay. The
 * remaining replicas must meet both minimums, ignoring a degrade, and must have had that append for 250 ms. Pauses of
 * the leader do not count. Once a follower is silent, the leader's other partitions skip the wait.
 *
 * <p>The remaining followers must also have fetched some partition in the last 100 ms of that wait, or afterwards. For
 * example, all links of a leader can fail just after one follower has received an append. The other follower then looks
 * stalled, but both are silent, so it stays. When the first follower returns, the wait for the other one starts again.
 *
 * <p>On a leader without further appends, the next fetch can be {@code replica.fetch.wait.max.ms} away: 500 ms by
 * default. That delays a removal by up to this time. It also hides a cut of less than about 0.8 s, after which the wait
 * does not start again.
 *
 * <p>A leader epoch's first fetch also gets the startup time, as does a partition that stalls while others progress.
 * Replicas being added and hand-over successors are exempt, and so are topics with unclean elections.
 *
 * <p>The follower rejoins when it reaches the high watermark. That target keeps moving under load, so the high
 * watermark waits for the follower in two cases: when it is close, and when it would not catch up within 10 s
 * otherwise. Each further stall doubles its threshold, up to {@code replica.lag.time.max.ms}, and each calm minute
 * halves it.
 *
 * <p>While the ISR is insufficient only because of early removal, writes wait instead of failing. A new leader assumes
 * this for 3 s if unfenced replicas could complete its ISR.
 *
 * <h2>Narrow links</h2>
 * <p>One response can take many seconds, and the leader cannot tell from its socket whether it is read, because both
 * kernels buffer megabytes. A fetcher therefore sends a <em>receipt</em> every 100 ms while it waits for a busy link,
 * and the leader counts that as progress of an ISR member. A link is busy for 2 s after it delivered 512 KiB, or a part
 * of a <em>slow</em> response, which is one that is still incomplete after 50 ms.
 * <ul>
 * <li>The fetcher thread sends the receipts itself. Reason: they must end when the process pauses or an append
 *     hangs.</li>
 * <li>They use a second connection, which is kept open. Reason: a leader reads no request behind a response that it is
 *     still writing.</li>
 * <li>A receipt covers only the partitions that the follower was still fetching. Reason: a failed partition or another
 *     hung fetcher must not stay in the ISR.</li>
 * <li>For 10 s after a slow response in either direction, the usual delay is at least 500 ms. Reason: receipts and
 *     fetches queue behind records. A follower that hangs then leaves after 1.25 to 2.25 s.</li>
 * <li>Receipts and the parts of a slow response count as contact for early failover. Reason: a leader behind a narrow
 *     link would otherwise look isolated.</li>
 * </ul>
 *
 * <h2>Throttles</h2>
 * <p>Kafka throttles only replicas outside the ISR. So that early removal and fencing do not activate a forgotten
 * throttle, a replica stays exempt for {@code replica.lag.time.max.ms} after it leaves, unless it restarts. If it left
 * for its lag, the leader's throttle applies at once. Kafka's high watermark also waits for a new replica that has
 * caught up once, even if a throttle then stops it. Where early removal applies, that wait ends after 1 s without
 * progress.
 */
package io.rackspan.partition.isr;
