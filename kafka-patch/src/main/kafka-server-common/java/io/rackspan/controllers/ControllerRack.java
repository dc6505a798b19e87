// SPDX-License-Identifier: Apache-2.0
package io.rackspan.controllers;

import org.apache.kafka.common.message.FetchRequestData;

import io.rackspan.protocol.TaggedField;

import java.util.Optional;

/** Marks a fetch of the metadata log as that of a controller, and carries its broker.rack, which may be empty. */
public final class ControllerRack {

    private static final TaggedField FIELD = new TaggedField(10_040);

    private ControllerRack() {
    }

    /** Empty for a broker, and for a controller of stock Kafka or of an earlier build. */
    public static Optional<String> in(FetchRequestData request) {
        return FIELD.read(request, Optional.empty(), in -> Optional.of(in.readUTF()));
    }

    public static void into(FetchRequestData request, String rack) {
        FIELD.write(request, rack, (value, out) -> out.writeUTF(value));
    }
}
