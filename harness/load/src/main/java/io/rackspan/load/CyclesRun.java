// SPDX-License-Identifier: Apache-2.0
package io.rackspan.load;

import net.sourceforge.argparse4j.inf.ArgumentParser;
import net.sourceforge.argparse4j.inf.Namespace;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

import java.io.BufferedReader;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Times exactly-once jobs that never wait for input. A cycle writes a record to each partition, adds the group's
 * offsets and commits. The jobs run only after a line {@code measure SECONDS}, whose response has the mean cycle.
 */
final class CyclesRun {

    private static final int MAX_JOBS = 1000;
    private static final int RECORD_BYTES = 1000;
    private static final String MEASURE = "measure ";

    private final Namespace options;
    private final Caller caller;
    private final List<Job> jobs = new ArrayList<>();

    CyclesRun(Namespace options, Caller caller) {
        this.options = options;
        this.caller = caller;
    }

    static void addOptions(ArgumentParser parser) {
        parser.addArgument("--bootstrap").required(true).metavar("HOST:PORT").help("Bootstrap servers.");
        parser.addArgument("--job").required(true).metavar("NAME").help("Prefix of the transactional ids and groups.");
        parser.addArgument("--topic").required(true).help("Topic to write.");
        parser.addArgument("--jobs").type(OptionTypes.integer(MAX_JOBS)).setDefault(1).metavar("N")
            .help("Number of jobs.");
        OptionTypes.addProperty(parser);
    }

    int run() throws IOException, InterruptedException, ExecutionException {
        int count = options.getInt("jobs");
        ExecutorService threads = Executors.newFixedThreadPool(count);
        try {
            for (int number = 0; number < count; number++) {
                jobs.add(new Job(options, options.getString("job") + "-" + number));
            }
            List<Callable<Integer>> preparations = jobs.stream().<Callable<Integer>>map(job -> job::prepare).toList();
            for (Future<Integer> ready : threads.invokeAll(preparations)) {
                ready.get();
            }
            caller.status(Map.of("event", "started"));
            BufferedReader in = caller.in();
            for (String line = in.readLine(); line != null && !line.equals("stop"); line = in.readLine()) {
                if (line.matches(MEASURE + "\\d+(\\.\\d+)?")) {
                    measure(threads, (long) (Double.parseDouble(line.substring(MEASURE.length())) * 1e9));
                } else {
                    System.err.println("unknown control line: observed '" + line + "'; write measure SECONDS or stop");
                }
            }
            caller.status(Map.of("event", "summary"));
            return LoadMain.OK;
        } finally {
            threads.shutdownNow();
            jobs.forEach(job -> job.producer.close(Duration.ZERO));
        }
    }

    /** The jobs start one after the other during the first quarter, so that they do not commit in step. */
    private void measure(ExecutorService threads, long lengthNs) throws InterruptedException, ExecutionException {
        long endNs = System.nanoTime() + lengthNs;
        long gapNs = lengthNs / 4 / jobs.size();
        List<Callable<LongSummaryStatistics>> tasks = IntStream.range(0, jobs.size())
            .<Callable<LongSummaryStatistics>>mapToObj(n -> () -> jobs.get(n).repeat(n * gapNs, endNs))
            .toList();
        LongSummaryStatistics cycles = new LongSummaryStatistics();
        for (Future<LongSummaryStatistics> ofJob : threads.invokeAll(tasks)) {
            cycles.combine(ofJob.get());
        }
        caller.status(Map.of("event", "measured", "cycles", cycles.getCount(), "cycle_s", cycles.getAverage() / 1e9));
    }

    private static final class Job {

        private final String topic;
        private final ConsumerGroupMetadata group;
        private final KafkaProducer<byte[], byte[]> producer;
        private int partitions;
        private long offset;

        Job(Namespace options, String name) {
            topic = options.getString("topic");
            String bootstrap = options.getString("bootstrap");
            Map<String, Object> reader = Map.of(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap,
                ConsumerConfig.GROUP_ID_CONFIG, name, ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
            try (var consumer = new KafkaConsumer<>(reader, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
                group = consumer.groupMetadata();
            }
            Map<String, Object> writer = new HashMap<>(OptionTypes.properties(options));
            writer.put(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap);
            writer.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, name);
            producer = new KafkaProducer<>(writer, new ByteArraySerializer(), new ByteArraySerializer());
        }

        int prepare() {
            producer.initTransactions();
            partitions = producer.partitionsFor(topic).size();
            return partitions;
        }

        /** Returns the times of at least one cycle. The first is left out, because no earlier markers delay it. */
        LongSummaryStatistics repeat(long delayNs, long endNs) throws InterruptedException {
            TimeUnit.NANOSECONDS.sleep(delayNs);
            cycle();
            LongSummaryStatistics times = new LongSummaryStatistics();
            do {
                long beginNs = System.nanoTime();
                cycle();
                times.accept(System.nanoTime() - beginNs);
            } while (System.nanoTime() - endNs < 0);
            return times;
        }

        private void cycle() {
            producer.beginTransaction();
            for (int partition = 0; partition < partitions; partition++) {
                producer.send(new ProducerRecord<>(topic, partition, null, new byte[RECORD_BYTES]));
            }
            offset++;
            var offsets = Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset));
            producer.sendOffsetsToTransaction(offsets, group);
            producer.commitTransaction();
        }
    }
}
