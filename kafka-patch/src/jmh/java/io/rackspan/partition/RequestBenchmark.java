// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition;

import org.apache.kafka.common.requests.ProduceResponse.PartitionResponse;

import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * A produce request with acks=all in the broker, from the append until all followers have fetched it and it is answered.
 * `off`: as on stock. `on`: the broker counts writes that another min.insync.racks would refuse, which this one is not.
 * `level2`: `off` at level 2 of rackspan.version.
 */
@State(Scope.Benchmark)
@Fork(1)
@Warmup(iterations = 45, time = 1)
@Measurement(iterations = 60, time = 25, timeUnit = TimeUnit.MILLISECONDS)
public class RequestBenchmark {

    @Param({"3"})
    public int replicas;

    @Param({"off", "on", "level2"})
    public String feature;

    private LeaderFixture broker;

    @Setup
    public void start() throws Exception {
        broker = new LeaderFixture(Map.of());
        broker.brokers(IntStream.range(0, replicas).mapToObj(i -> "rack" + i % 3).toArray(String[]::new));
        Map<String, String> settings = new HashMap<>(Map.of("min.insync.replicas", "2"));
        if (feature.equals("level2"))
            broker.publish(LeaderFixture.level(2));
        if (feature.equals("on"))
            settings.put("min.insync.racks.shadow", "2");
        broker.lead(IntStream.rangeClosed(1, replicas).boxed().toList(), settings);
    }

    @TearDown
    public void stop() throws Exception {
        broker.close();
    }

    @Benchmark
    public Object request() {
        CompletableFuture<PartitionResponse> answer = broker.produce(-1);
        broker.everyoneFetches();
        if (!answer.isDone())
            throw new IllegalStateException("the request was to be answered");
        return answer;
    }
}
