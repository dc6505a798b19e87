// SPDX-License-Identifier: Apache-2.0

import org.jacoco.core.analysis.Analyzer;
import org.jacoco.core.analysis.IClassCoverage;
import org.jacoco.core.analysis.ICounter;
import org.jacoco.core.analysis.ICoverageVisitor;
import org.jacoco.core.analysis.IMethodCoverage;
import org.jacoco.core.data.ExecutionData;
import org.jacoco.core.data.ExecutionDataStore;
import org.jacoco.core.runtime.RemoteControlReader;
import org.jacoco.core.runtime.RemoteControlWriter;

import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Collects what JaCoCo's agents have seen of the class files in a folder. It prints its port on the loopback address.
 * For each line of input, it prints a row for each method, and then an empty line. A row has the source, the class, the
 * method, and for each line with code its number, its instructions, and those that ran since the previous input.
 */
public final class Collector {

    /** A JVM that is killed takes along what it has not reported. */
    private static final long REPORT_MS = 250;
    private static final long REPLY_SECONDS = 20;

    private final Set<Agent> agents = ConcurrentHashMap.newKeySet();
    private ExecutionDataStore store = new ExecutionDataStore();

    private Collector() {
    }

    public static void main(String[] args) throws IOException, InterruptedException {
        Collector collector = new Collector();
        ServerSocket server = new ServerSocket(0, 0, InetAddress.getByName("127.0.0.1"));
        new Thread(() -> collector.accept(server)).start();
        Executors.newSingleThreadScheduledExecutor().scheduleWithFixedDelay(
            () -> collector.agents.forEach(Agent::ask), REPORT_MS, REPORT_MS, TimeUnit.MILLISECONDS);
        System.out.println(server.getLocalPort());
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try {
            while (input.readLine() != null) {
                analyze(collector.take(), Path.of(args[0]), Collector::print);
                System.out.println();
            }
        } catch (IOException | RuntimeException e) {
            e.printStackTrace();
        }
        System.exit(0);
    }

    private void accept(ServerSocket server) {
        try {
            while (true) {
                Socket socket = server.accept();
                new Thread(() -> serve(socket)).start();
            }
        } catch (IOException e) {
            e.printStackTrace();
            System.exit(1);
        }
    }

    private void serve(Socket socket) {
        try (socket) {
            new Agent(socket).read();
        } catch (IOException e) {
            System.err.println("A JVM has ended without its last report: " + e);
        }
    }

    private ExecutionDataStore take() throws InterruptedException {
        for (Agent agent : List.copyOf(agents)) {
            agent.awaitReport();
        }
        synchronized (this) {
            ExecutionDataStore taken = store;
            store = new ExecutionDataStore();
            return taken;
        }
    }

    private synchronized void add(ExecutionData data) {
        store.put(data);
    }

    /** JaCoCo identifies a class by its checksum, so the same class of another build does not count. */
    private static void analyze(ExecutionDataStore data, Path folder, ICoverageVisitor visitor) throws IOException {
        Analyzer analyzer = new Analyzer(data, visitor);
        try (var files = Files.list(folder)) {
            for (Path file : files.toList()) {
                analyzer.analyzeAll(file.toFile());
            }
        }
    }

    private static void print(IClassCoverage type) {
        String source = type.getPackageName() + "/" + type.getSourceFileName();
        for (IMethodCoverage method : type.getMethods()) {
            StringJoiner row = new StringJoiner("\t").add(source).add(type.getName()).add(method.getName());
            for (int line = method.getFirstLine(); line <= method.getLastLine(); line++) {
                ICounter instructions = method.getLine(line).getInstructionCounter();
                if (instructions.getTotalCount() > 0) {
                    row.add(line + " " + instructions.getTotalCount() + " " + instructions.getCoveredCount());
                }
            }
            System.out.println(row);
        }
    }

    private final class Agent {

        private final RemoteControlWriter writer;
        private final RemoteControlReader reader;
        private final Semaphore reports = new Semaphore(0);
        private volatile boolean isAsked;

        Agent(Socket socket) throws IOException {
            writer = new RemoteControlWriter(socket.getOutputStream());
            reader = new RemoteControlReader(new BufferedInputStream(socket.getInputStream()));
            reader.setSessionInfoVisitor(info -> { });
            reader.setExecutionDataVisitor(Collector.this::add);
        }

        void read() throws IOException {
            agents.add(this);
            try {
                while (reader.read()) {
                    isAsked = false;
                    reports.release();
                }
            } finally {
                agents.remove(this);
                reports.release(Short.MAX_VALUE);
            }
        }

        void ask() {
            try {
                if (!isAsked) {
                    isAsked = true;
                    writer.visitDumpCommand(true, true);
                }
            } catch (IOException e) {
                agents.remove(this);
            }
        }

        /** The first report may have been made before this call. */
        void awaitReport() throws InterruptedException {
            reports.drainPermits();
            if (agents.contains(this) && !reports.tryAcquire(2, REPLY_SECONDS, TimeUnit.SECONDS)) {
                System.err.println("A JVM does not report");
            }
        }
    }
}
