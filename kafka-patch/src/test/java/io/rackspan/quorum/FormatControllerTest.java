// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** A controller with an empty disk creates a quorum only if no other controller can have been in one. */
final class FormatControllerTest {

    /** A null epoch stands for a controller that does not respond. */
    private static Optional<Boolean> isNew(Integer... epochs) {
        List<InetSocketAddress> others = new ArrayList<>();
        while (others.size() < epochs.length) {
            others.add(InetSocketAddress.createUnresolved("controller", others.size()));
        }
        return FormatController.isNewCluster(others,
            at -> Optional.ofNullable(epochs[at.getPort()]).orElseThrow(IOException::new));
    }

    @Test
    void everyOtherControllerMustBeUnused() {
        assertEquals(Optional.of(true), isNew());
        assertEquals(Optional.of(true), isNew(0, 0));
        assertEquals(Optional.of(false), isNew(0, 1));
        assertEquals(Optional.of(false), isNew(null, 4));
        assertEquals(Optional.empty(), isNew(0, null));
        assertEquals(Optional.empty(), isNew(0, -1));
    }
}
