// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.utils.KafkaThread;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Keeps checking the way to the controller while a reading takes longer than usual. Brokers hold forwarded requests
 * until they reach an active controller, so the reading would otherwise run into the client's timeout.
 */
public final class QuorumWatch {

    private static final long CHECK_MS = 700;
    private static final int RETRIES = 3;

    /** See {@link Connection#route}. */
    public interface Router {
        Node route() throws InterruptedException;
    }

    public interface Reading<T> {
        T through(Node gateway) throws ExecutionException, InterruptedException;
    }

    private QuorumWatch() {
    }

    /**
     * Runs the reading. It is repeated if a controller resigns, a broker goes down or the gateway changes meanwhile.
     *
     * @throws NoQuorumException if brokers respond, but no controller does
     */
    public static <T> T run(Router router, Reading<T> reading) throws ExecutionException, InterruptedException {
        for (int retry = 0; true; retry++) {
            Node gateway = router.route();
            FutureTask<T> result = new FutureTask<>(() -> reading.through(gateway));
            KafkaThread.daemon("cluster-reader", result).start();
            try {
                if (awaitDone(result, router, gateway, retry < RETRIES)) {
                    return result.get();
                }
            } catch (ExecutionException e) {
                Throwable cause = e.getCause() instanceof ExecutionException inner ? inner.getCause() : e.getCause();
                if (retry >= RETRIES || !isRetriable(cause)) {
                    rethrow(cause);
                }
            } finally {
                result.cancel(true);
            }
        }
    }

    /** Returns false if the reading has to start again with another gateway. */
    private static boolean awaitDone(Future<?> result, Router router, Node gateway, boolean mayRestart)
            throws ExecutionException, InterruptedException {
        while (true) {
            try {
                result.get(CHECK_MS, TimeUnit.MILLISECONDS);
                return true;
            } catch (TimeoutException slow) {
                try {
                    if (!router.route().equals(gateway) && mayRestart && !result.isDone()) {
                        return false;
                    }
                } catch (NoQuorumException e) {
                    if (!result.isDone()) {
                        throw e;
                    }
                }
            }
        }
    }

    private static void rethrow(Throwable cause) throws ExecutionException {
        if (cause instanceof Error error) {
            throw error;
        }
        if (cause instanceof RuntimeException unchecked) {
            throw unchecked;
        }
        throw new ExecutionException(cause);
    }

    /** A timeout has used up the time that the user allows. */
    private static boolean isRetriable(Throwable error) {
        return error instanceof RetriableException
            && !(error instanceof org.apache.kafka.common.errors.TimeoutException);
    }
}
