// SPDX-License-Identifier: Apache-2.0
package io.rackspan.load;

import org.apache.kafka.common.KafkaException;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;

/** The version file of the client library. Kafka's own reader of it is internal, and has moved in 4.4. */
final class ClientVersion {

    private ClientVersion() {
    }

    /** Returns "version" or "commitId", or "unknown" if the library does not state it. */
    static String get(String key) {
        Properties stated = new Properties();
        try (InputStream file = KafkaException.class.getResourceAsStream("/kafka/kafka-version.properties")) {
            if (file != null) {
                stated.load(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return stated.getProperty(key, "unknown").trim();
    }
}
