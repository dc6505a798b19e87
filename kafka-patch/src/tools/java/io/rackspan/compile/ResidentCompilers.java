// SPDX-License-Identifier: Apache-2.0
package io.rackspan.compile;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.spi.ToolProvider;

import scala.tools.nsc.MainClass;

/**
 * Runs one compilation for each line of the standard input. A line holds "javac" or "scalac" and the arguments,
 * separated by NUL. The compiler's text is followed by a line of NUL and the exit code.
 */
public final class ResidentCompilers {

    private ResidentCompilers() { }

    public static void main(String[] unused) throws IOException {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String[] words = line.split("\0");
            int exitCode = compile(words[0], Arrays.copyOfRange(words, 1, words.length));
            System.out.println("\n\0" + exitCode);
        }
    }

    private static int compile(String compiler, String[] arguments) {
        if (compiler.equals("scalac")) {
            return new MainClass().process(arguments) ? 0 : 1;
        }
        return ToolProvider.findFirst(compiler).orElseThrow().run(System.out, System.out, arguments);
    }
}
