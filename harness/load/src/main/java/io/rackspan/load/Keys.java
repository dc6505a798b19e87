// SPDX-License-Identifier: Apache-2.0
package io.rackspan.load;

import net.sourceforge.argparse4j.inf.ArgumentParser;
import net.sourceforge.argparse4j.inf.Namespace;

import java.nio.ByteBuffer;
import java.util.SplittableRandom;

/** The keys of one producer, as numbers of eight bytes. Producers with the same seed draw the same keys. */
final class Keys {

    private final String distribution;
    private final boolean isSequence;
    private final int count;
    private final SplittableRandom random;

    Keys(Namespace options) {
        distribution = options.getString("keys");
        isSequence = options.getString("spread").equals("keyed");
        count = options.getInt("key_count");
        random = new SplittableRandom(options.getLong("seed"));
    }

    static void addOptions(ArgumentParser parser) {
        parser.addArgument("--keys").choices("none", "uniform", "skewed", "round-robin", "constant").setDefault("none")
            .help("Distribution of the keys; with skewed, the frequency of the Nth key falls as 1/N.");
        parser.addArgument("--key-count").type(OptionTypes.integer(Integer.MAX_VALUE)).setDefault(10_000).metavar("N")
            .help("Number of different keys.");
    }

    /** Returns null for a record without a key. */
    byte[] next(long seq) {
        return switch (distribution) {
            case "uniform" -> bytes(random.nextInt(count));
            case "skewed" -> bytes((long) Math.pow(count + 1.0, random.nextDouble()) - 1);
            case "round-robin" -> bytes(seq % count);
            case "constant" -> bytes(-1);
            default -> isSequence ? bytes(seq) : null;
        };
    }

    private static byte[] bytes(long key) {
        return ByteBuffer.allocate(Long.BYTES).putLong(key).array();
    }
}
