// SPDX-License-Identifier: Apache-2.0
package io.rackspan.readiness;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;

import com.yammer.metrics.core.Gauge;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class NodeReadinessTest {

    @TempDir
    private Path directory;
    private Supplier<Optional<String>> obstacle = () -> Optional.of("it is behind");
    private final NodeReadiness readiness = new NodeReadiness(() -> obstacle.get(), new MockTime());

    private Path file() {
        return directory.resolve("readiness");
    }

    private String state() throws IOException {
        return Files.readAllLines(file()).get(1);
    }

    private String updated() throws IOException {
        readiness.update();
        return state();
    }

    private static List<?> gauge() {
        return KafkaYammerMetrics.defaultRegistry().allMetrics().entrySet().stream()
            .filter(metric -> metric.getKey().getMBeanName().equals("kafka.server:type=Readiness,name=NodeReady"))
            .map(metric -> ((Gauge<?>) metric.getValue()).value()).toList();
    }

    @AfterEach
    void close() {
        readiness.close();
    }

    @Test
    void nodeStaysReadyUntilItShutsDown() throws IOException {
        Files.writeString(file(), "1 2 earlier\nready\n");
        readiness.open(file().toString());
        assertEquals("not ready: the node is starting", state());
        assertTrue(Files.readString(file()).startsWith(ProcessHandle.current().pid() + " "));
        assertEquals("not ready: it is behind", updated());
        assertEquals(List.of(0), gauge());
        obstacle = Optional::empty;
        assertEquals("ready", updated());
        obstacle = () -> Optional.of("a zone is down");
        assertEquals("ready", updated());
        assertEquals(List.of(1), gauge());
        readiness.close();
        obstacle = Optional::empty;
        assertEquals("not ready: the node is shutting down", updated());
        assertEquals(List.of(), gauge());
    }

    @Test
    void gaugeNeedsNoFile() {
        readiness.open(null);
        obstacle = Optional::empty;
        readiness.update();
        assertEquals(List.of(1), gauge());
    }

    @Test
    void failedCheckIsReported() throws IOException {
        readiness.open(file().toString());
        obstacle = () -> {
            throw new IllegalStateException("two\nlines");
        };
        assertEquals("not ready: the check failed with java.lang.IllegalStateException: two lines", updated());
    }

    @Test
    void fileReturnsAfterItsDirectoryWasCleaned() throws IOException {
        readiness.open(file().toString());
        obstacle = Optional::empty;
        Files.delete(file());
        Files.delete(directory);
        readiness.update();
        assertEquals(List.of(1), gauge());
        Files.createDirectory(directory);
        assertEquals("ready", updated());
    }

    @Test
    void unusablePathStopsTheStart() throws IOException {
        Path link = Files.createSymbolicLink(directory.resolve("link"), file());
        for (Path path : List.of(directory, link, directory.resolve("missing/readiness"))) {
            String error = assertThrows(KafkaException.class, () -> readiness.open(path.toString())).getMessage();
            assertTrue(error.contains(path.toString()) && error.contains(NodeReadiness.VARIABLE), error);
        }
        assertTrue(Files.isSymbolicLink(link));
    }
}
