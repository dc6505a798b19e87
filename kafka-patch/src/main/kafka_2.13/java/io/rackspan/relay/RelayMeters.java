// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import org.apache.kafka.server.metrics.KafkaMetricsGroup;

import com.yammer.metrics.core.Meter;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** A broker's meters as a follower. Each is registered when it is first needed. Thread-safe. */
final class RelayMeters {

    static final String BYTES_IN = "RackBytesInPerSec";
    static final String COPIED = "RelayBytesInPerSec";
    static final String FALLBACKS = "RelayFallbacksPerSec";

    private record Name(String name, Map<String, String> tags) {
    }

    private final KafkaMetricsGroup group;
    private final Map<Name, Meter> meters = new ConcurrentHashMap<>();

    RelayMeters(KafkaMetricsGroup group) {
        this.group = group;
    }

    Meter bytesIn(String fromRack, String toRack) {
        Map<String, String> tags = new LinkedHashMap<>();
        tags.put("fromRack", fromRack);
        tags.put("toRack", toRack);
        return meters.computeIfAbsent(new Name(BYTES_IN, tags),
            added -> group.newMeter(BYTES_IN, "bytes", TimeUnit.SECONDS, tags));
    }

    Meter copied() {
        return meters.computeIfAbsent(new Name(COPIED, Map.of()),
            added -> group.newMeter(COPIED, "bytes", TimeUnit.SECONDS, added.tags));
    }

    Meter fallbacks(Fallback reason) {
        return meters.computeIfAbsent(new Name(FALLBACKS, Map.of("reason", reason.tag())),
            added -> group.newMeter(FALLBACKS, "fallbacks", TimeUnit.SECONDS, added.tags));
    }

    void remove() {
        meters.keySet().forEach(name -> group.removeMetric(name.name, name.tags));
        meters.clear();
    }
}
