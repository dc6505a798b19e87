// SPDX-License-Identifier: Apache-2.0
package io.rackspan.network;

import kafka.network.RequestChannel;

import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.quota.ClientQuotaManager;

/**
 * An amount charged to a client's quota from the append of a request until its response.
 *
 * <p>Kafka charges a request and throttles its connection at the response, which is too late to stop read-ahead. The
 * deposit is returned just before that, so the final charge and the throttle time remain Kafka's.
 */
record QuotaDeposit(ClientQuotaManager quota, RequestChannel.Request request, double amount, boolean exceeds) {

    /** The request quota counts in percent of a second. */
    private static final double NANOS_PER_PERCENT = 1e7;

    static QuotaDeposit chargeBytes(ClientQuotaManager quota, RequestChannel.Request request, Time time) {
        return charge(quota, request, request.sizeInBytes(), time);
    }

    /** Charges the handler's time so far. Kafka's own method for it would stop the request's clock. */
    static QuotaDeposit chargeHandlerTime(ClientQuotaManager quota, RequestChannel.Request request, Time time) {
        long end = request.apiLocalCompleteTimeNanos();
        long nanos = (end == -1 ? time.nanoseconds() : end) - request.requestDequeueTimeNanos();
        return charge(quota, request, Math.max(0, nanos) / NANOS_PER_PERCENT, time);
    }

    private static QuotaDeposit charge(ClientQuotaManager quota, RequestChannel.Request request, double amount,
                                       Time time) {
        if (!quota.quotasEnabled()) {
            return new QuotaDeposit(quota, request, 0, false);
        }
        int throttleMs = quota.recordAndGetThrottleTimeMs(request.session(), request.header().clientId(), amount,
            time.milliseconds());
        return new QuotaDeposit(quota, request, amount, throttleMs > 0);
    }

    void refund(Time time) {
        if (amount > 0) {
            quota.unrecordQuotaSensor(request.session(), request.header().clientId(), amount, time.milliseconds());
        }
    }
}
