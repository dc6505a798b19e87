// SPDX-License-Identifier: Apache-2.0

import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Stands for a broker with known costs: two threads spin, flush, and sleep under one lock. */
public final class UnifiedLog {

    private UnifiedLog() {
    }

    public static void main(String[] args) throws Exception {
        Path path = Path.of(args[0], "log");
        FileChannel file = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        for (int i = 0; i < 2; i++) {
            new Thread(() -> serve(file), "handler-" + i).start();
        }
        System.out.println("started");
        System.in.read();
        System.exit(0);
    }

    private static void serve(FileChannel file) {
        try {
            while (true) {
                spin();
                flush(file);
                nap();
            }
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    private static void spin() {
        long end = System.nanoTime() + 3_000_000;
        while (System.nanoTime() < end) {
            continue;
        }
    }

    private static void flush(FileChannel file) throws Exception {
        file.write(ByteBuffer.allocate(1), 0);
        file.force(false);
    }

    private static synchronized void nap() throws InterruptedException {
        Thread.sleep(10);
    }
}
