// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** A broker crashes between an append and its flush. */
final class DueFlushTest extends LogOnDisk {

    @ParameterizedTest
    @CsvSource({"1, , 3", "100, 1, 3", "100, , 0", "100, 50, 0"})
    void theNextStartFlushesOnlyIfThatWasDue(long loaded, String dynamicDefault, long flushed) throws IOException {
        start();
        append(0, 0, 3);
        crash();
        flushMessages = loaded;
        dynamicFlushMessages = dynamicDefault;
        start();
        assertEquals(flushed, log.recoveryPoint());
    }
}
