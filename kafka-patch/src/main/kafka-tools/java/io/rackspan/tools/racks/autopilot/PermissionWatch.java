// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.autopilot;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.utils.KafkaThread;

import io.rackspan.tools.racks.common.Access;
import io.rackspan.tools.racks.connect.AccessCheck;
import io.rackspan.tools.racks.connect.ClusterReader.Snapshot;

import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** Checks the user's permissions in the background, because that can wait for a broker and must not delay a degrade. */
final class PermissionWatch {

    private static final long INTERVAL_MS = 30_000;

    record Granted(Access access, boolean mayMoveLeaders) {
        static final Granted ALL = new Granted(Access.FULL, true);
    }

    private final Admin admin;
    private volatile Granted latest = Granted.ALL;
    private FutureTask<Granted> check;
    private long startedMs;

    PermissionWatch(Admin admin) {
        this.admin = admin;
    }

    /**
     * Returns the result of the latest check that succeeded, and starts another if it is due.
     *
     * @param waits true to wait for the running check, and to fail if it does
     */
    Granted recent(Snapshot snapshot, long nowMs, boolean waits) throws ExecutionException, InterruptedException {
        if (check == null || check.isDone() && nowMs - startedMs >= INTERVAL_MS) {
            startedMs = nowMs;
            check = new FutureTask<>(() -> {
                latest = new Granted(
                    new AccessCheck(admin, snapshot.view().topics().keySet(), snapshot.denied()).of(List.of()),
                    AccessCheck.isAllowedOnCluster(admin, AclOperation.ALTER));
                return latest;
            });
            KafkaThread.daemon("permission-check", check).start();
        }
        return waits ? check.get() : latest;
    }
}
