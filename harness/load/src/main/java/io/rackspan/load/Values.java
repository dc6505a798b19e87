// SPDX-License-Identifier: Apache-2.0
package io.rackspan.load;

import net.sourceforge.argparse4j.impl.Arguments;
import net.sourceforge.argparse4j.inf.ArgumentParser;
import net.sourceforge.argparse4j.inf.Namespace;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * The values of one producer: a {@link Payload} header, then new random bytes or the next line of a file. Without
 * either option, all values end in the same bytes, from which the checker computes the expected checksums.
 */
final class Values {

    private final byte[] header;
    private final byte[] template;
    private final byte[] noise;
    private final byte[] lines;
    private final SplittableRandom random;
    private int position;

    Values(Namespace options) throws IOException {
        String producer = options.getString("producer");
        header = Payload.template(producer, Payload.minimumSize(producer));
        int size = Math.max(header.length, options.getInt("size"));
        Double zeros = options.getDouble("compressibility");
        template = zeros == null ? Payload.template(producer, size) : Arrays.copyOf(header, size);
        noise = new byte[zeros == null ? 0 : (int) ((size - header.length) * (1 - zeros))];
        random = new SplittableRandom(options.getLong("seed") ^ producer.hashCode());
        Path file = options.get("payload_file");
        lines = file == null ? null : Files.readAllBytes(file);
        if (lines != null && IntStream.range(0, lines.length).allMatch(this::isLineEnd)) {
            throw new IOException("the payload file " + file + " has only empty lines");
        }
    }

    static void addOptions(ArgumentParser parser) {
        parser.addArgument("--compressibility").type(Double.class).choices(Arguments.range(0.0, 1.0))
            .metavar("SHARE").help("Gives each value its own random bytes, and this share of zeros.");
        parser.addArgument("--payload-file").type(OptionTypes.path()).metavar("FILE")
            .help("Values hold the non-empty lines of this file in turn, whatever --size says.");
    }

    byte[] next(long dueEpochNs, long seq) {
        return Payload.stamp(lines == null ? nextRandom() : nextLine(), dueEpochNs, seq);
    }

    private byte[] nextRandom() {
        byte[] value = template.clone();
        random.nextBytes(noise);
        System.arraycopy(noise, 0, value, header.length, noise.length);
        return value;
    }

    private byte[] nextLine() {
        while (isLineEnd(position)) {
            position = (position + 1) % lines.length;
        }
        int end = position;
        while (end < lines.length && !isLineEnd(end)) {
            end++;
        }
        byte[] value = Arrays.copyOf(header, header.length + end - position);
        System.arraycopy(lines, position, value, header.length, end - position);
        position = end % lines.length;
        return value;
    }

    private boolean isLineEnd(int index) {
        return lines[index] == '\n' || lines[index] == '\r';
    }
}
