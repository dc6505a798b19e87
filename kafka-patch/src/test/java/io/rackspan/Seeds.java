// SPDX-License-Identifier: Apache-2.0
package io.rackspan;

import java.util.stream.IntStream;

/** The seeds of random tests. They start at 0 unless {@code rackspan test} is given --full or --seed. */
public final class Seeds {

    private static final int FIRST = Integer.parseInt(System.getenv().getOrDefault("RACKSPAN_TEST_SEED", "0"));

    private Seeds() {
    }

    public static int[] take(int count) {
        return IntStream.range(FIRST, FIRST + count).toArray();
    }
}
