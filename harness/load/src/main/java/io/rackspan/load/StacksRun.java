// SPDX-License-Identifier: Apache-2.0
package io.rackspan.load;

import net.sourceforge.argparse4j.inf.ArgumentParser;
import net.sourceforge.argparse4j.inf.Namespace;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import jdk.jfr.consumer.RecordedClass;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordedFrame;
import jdk.jfr.consumer.RecordedMethod;
import jdk.jfr.consumer.RecordedStackTrace;
import jdk.jfr.consumer.RecordedThread;
import jdk.jfr.consumer.RecordingFile;

/** Sums the events of Flight Recorder files by time window, thread and stack. Prints one status line for each file. */
final class StacksRun {

    private static final Set<String> NOT_JAVA = Set.of("Native", "C++", "Kernel");

    private final List<long[]> windows = new ArrayList<>();
    private final Map<String, String> threads = new HashMap<>();
    private final Map<Key, long[]> sums = new HashMap<>();
    // Events with equal stacks share one object.
    private final Map<RecordedStackTrace, String> stacks = new IdentityHashMap<>();

    private record Key(int window, long thread, String type, String parkedOn, String stack) {
    }

    private StacksRun(List<String> given) {
        for (String window : given) {
            String[] ends = window.split("-");
            windows.add(new long[] {Long.parseLong(ends[0]), Long.parseLong(ends[1])});
        }
    }

    static void addOptions(ArgumentParser parser) {
        parser.addArgument("--recordings").nargs("+").required(true).type(OptionTypes.path()).metavar("FILE")
            .help("Files of Flight Recorder.");
        parser.addArgument("--windows").nargs("+").required(true).metavar("FROM-UNTIL")
            .type(OptionTypes.matching("\\d{1,19}-\\d{1,19}", "two times in nanoseconds since the epoch"))
            .help("An event counts for the window in which it began, until the end of that window.");
    }

    static int run(Namespace options, Caller caller) throws IOException {
        for (Path file : options.<Path>getList("recordings")) {
            caller.status(new StacksRun(options.getList("windows")).read(file));
        }
        return LoadMain.OK;
    }

    private Map<String, Object> read(Path file) throws IOException {
        try (RecordingFile recording = new RecordingFile(file)) {
            while (recording.hasMoreEvents()) {
                add(recording.readEvent());
            }
        }
        List<Map<String, Object>> rows = new ArrayList<>();
        sums.forEach((key, sum) -> rows.add(Map.of("window", key.window, "thread", key.thread, "type", key.type,
            "parked_on", key.parkedOn, "stack", key.stack, "events", sum[0], "ns", sum[1])));
        return Map.of("event", "stacks", "threads", threads, "rows", rows);
    }

    private void add(RecordedEvent event) {
        String field = event.hasField("sampledThread") ? "sampledThread"
            : event.hasField("thread") ? "thread" : "eventThread";
        RecordedThread thread = event.hasField(field) ? event.getThread(field) : null;
        if (thread == null) {
            return;
        }
        if (thread.getJavaName() != null && !thread.getJavaName().isEmpty()) {
            threads.put(Long.toString(thread.getOSThreadId()), thread.getJavaName());
        }
        long begun = nanoseconds(event.getStartTime());
        for (int window = 0; window < windows.size(); window++) {
            long[] ends = windows.get(window);
            if (begun >= ends[0] && begun < ends[1] && event.getStackTrace() != null) {
                RecordedClass parkedOn = event.hasField("parkedClass") ? event.getClass("parkedClass") : null;
                Key key = new Key(window, thread.getOSThreadId(), event.getEventType().getName(),
                    parkedOn == null ? "" : parkedOn.getName(),
                    stacks.computeIfAbsent(event.getStackTrace(), StacksRun::text));
                long[] sum = sums.computeIfAbsent(key, absent -> new long[2]);
                sum[0]++;
                sum[1] += Math.min(nanoseconds(event.getEndTime()), ends[1]) - begun;
            }
        }
    }

    /** The Java methods from the outermost to the innermost, separated by semicolons. */
    private static String text(RecordedStackTrace stack) {
        List<String> methods = new ArrayList<>();
        for (RecordedFrame frame : stack.getFrames()) {
            RecordedMethod method = frame.getMethod();
            if (method != null && !method.isHidden() && !NOT_JAVA.contains(frame.getType())
                && !method.getType().getName().contains("$$Lambda")) {
                methods.add(method.getType().getName() + "." + method.getName());
            }
        }
        Collections.reverse(methods);
        return String.join(";", methods);
    }

    private static long nanoseconds(Instant time) {
        return time.getEpochSecond() * 1_000_000_000 + time.getNano();
    }
}
