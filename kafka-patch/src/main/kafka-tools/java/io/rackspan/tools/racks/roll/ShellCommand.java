// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs a command with /bin/sh. Names from the cluster reach it only as the values of environment variables. */
final class ShellCommand implements RestartCommand {

    /**
     * The JVM would replace non-ASCII characters in the C locale, so the values arrive as octal escapes. The standard
     * output is reserved for the report, and commands that run at the same time cannot share the input. A node
     * that the command starts must not inherit the JVM options that kafka-racks.sh exports for itself.
     */
    private static final String LAUNCHER = """
        ROLL_NODE=$1 ROLL_ROLES=$2 ROLL_HOST=$(printf %b "$3") ROLL_RACK=$(printf %b "$4")
        export ROLL_NODE ROLL_ROLES ROLL_HOST ROLL_RACK
        unset KAFKA_HEAP_OPTS KAFKA_JVM_PERFORMANCE_OPTS
        exec /bin/sh -c -- "$(printf %b "$5")" < /dev/null >&2
        """;

    private static final long GRACE_MS = 10_000;
    private static final long STEP_MS = 20;

    private final String text;
    private final List<Process> processes = new ArrayList<>();
    private boolean isClosed;

    ShellCommand(String text) {
        this.text = text;
    }

    @Override
    public synchronized Run start(Target target) throws IOException {
        if (isClosed) {
            throw new IOException("The roll was interrupted");
        }
        String ids = target.ids().stream().map(String::valueOf).collect(Collectors.joining(","));
        String roles = target.members().stream().flatMap(member -> Arrays.stream(member.roles().split(",")))
            .distinct().sorted().collect(Collectors.joining(","));
        Process process = new ProcessBuilder("/bin/sh", "-c", LAUNCHER, "roll", ids, roles, escaped(target.host()),
            escaped(target.rack()), escaped(text)).redirectOutput(Redirect.DISCARD).redirectError(Redirect.INHERIT)
            .start();
        processes.add(process);
        return new Run() {
            @Override
            public OptionalInt exitCode() {
                return process.isAlive() ? OptionalInt.empty() : OptionalInt.of(process.exitValue());
            }

            @Override
            public void terminate() throws InterruptedException {
                end(tree(process));
            }
        };
    }

    /** Ends the commands that are still running, which could otherwise stop a node that nobody watches. */
    synchronized void close() {
        isClosed = true;
        processes.stream().filter(Process::isAlive).forEach(process -> tree(process).forEach(ProcessHandle::destroy));
    }

    private static List<ProcessHandle> tree(Process process) {
        return Stream.concat(Stream.of(process.toHandle()), process.descendants()).toList();
    }

    private static void end(List<ProcessHandle> processes) throws InterruptedException {
        processes.forEach(ProcessHandle::destroy);
        for (long ms = 0; ms < GRACE_MS && processes.stream().anyMatch(ProcessHandle::isAlive); ms += STEP_MS) {
            TimeUnit.MILLISECONDS.sleep(STEP_MS);
        }
        processes.forEach(ProcessHandle::destroyForcibly);
    }

    private static String escaped(String value) {
        StringBuilder escaped = new StringBuilder();
        for (byte each : value.getBytes(StandardCharsets.UTF_8)) {
            escaped.append(each < ' ' || each == '\\' ? "\\0%03o".formatted(each & 0xff) : (char) each);
        }
        return escaped.toString();
    }
}
