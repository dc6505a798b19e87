// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import io.rackspan.tools.racks.common.Shell;

import org.apache.kafka.test.TestUtils;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

class ShellCommandTest {

    @TempDir
    Path folder;

    private RestartCommand.Run start(String command, String host, String rack) throws Exception {
        return new ShellCommand("cd " + Shell.quote(folder.toString()) + "; " + command).start(target(host, rack));
    }

    private static Target target(String host, String rack) {
        return new Target(List.of(new Member(1, host, 9092, rack, true, false),
            new Member(101, host, 9093, "", false, true)), List.of(1, 101));
    }

    private static int exitCode(RestartCommand.Run run) throws Exception {
        TestUtils.waitForCondition(() -> run.exitCode().isPresent(), 60_000, 5, () -> "The command did not end");
        return run.exitCode().getAsInt();
    }

    @Test
    void namesArriveUnchanged() throws Exception {
        for (String name : List.of("-east", "a b; echo c", "$(echo x) `echo y` $HOME '\"*", "50%s \\n\\0101 \\c",
                "Z\u00fcrich\t\u6771\n1", "")) {
            String command = "printf '%s|' \"$ROLL_NODE\" \"$ROLL_ROLES\" \"$ROLL_HOST\" \"$ROLL_RACK\" \u00e9 > seen";
            assertEquals(0, exitCode(start(command, name, name)));
            assertEquals("1,101|broker,controller|" + name + "|" + name + "|\u00e9|",
                Files.readString(folder.resolve("seen")));
        }
    }

    @Test
    void aCommandThatReadsItsInputDoesNotHang() throws Exception {
        assertEquals(7, exitCode(start("cat; exit 7", "host", "a")));
    }

    @Test
    void anInterruptionEndsTheRunningCommandsAndAllowsNoOther() throws Exception {
        ShellCommand command = new ShellCommand("exec sleep 600");
        RestartCommand.Run run = command.start(target("host", "a"));
        command.close();
        assertEquals(143, exitCode(run));
        assertThrows(IOException.class, () -> command.start(target("host", "a")));
    }

    @Test
    void terminationReachesTheChildrenOfTheCommand() throws Exception {
        RestartCommand.Run run = start("sh -c 'trap \"touch ended; exit\" TERM; touch began; "
            + "while :; do sleep 0.05; done'; true", "host", "a");
        TestUtils.waitForCondition(() -> Files.exists(folder.resolve("began")), 60_000, 5, () -> "No child began");
        assertTrue(run.exitCode().isEmpty());
        run.terminate();
        assertEquals(143, exitCode(run));
        assertTrue(Files.exists(folder.resolve("ended")));
    }
}
