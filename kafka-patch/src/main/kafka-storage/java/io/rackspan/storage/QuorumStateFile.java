// SPDX-License-Identifier: Apache-2.0
package io.rackspan.storage;

import org.apache.kafka.common.utils.Utils;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Lets a node start after a power cut has emptied its metadata log. The flushed file quorum-state then names a leader
 * whose address was only in that log, if the quorum is dynamic. Kafka's Raft client fails on that leader's first
 * response.
 */
final class QuorumStateFile {

    private static final Logger LOG = LoggerFactory.getLogger(QuorumStateFile.class);
    private static final Pattern LEADER = Pattern.compile("\"leaderId\":(\\d+)");

    private QuorumStateFile() { }

    /** Makes the node look for the leader again. It keeps its epoch, its vote and the knowledge that it led itself. */
    static void forgetLeader(Path metadataLog) throws IOException {
        Path file = metadataLog.resolve("quorum-state");
        Path identity = metadataLog.resolveSibling("meta.properties");
        if (!Files.exists(file) || !Files.exists(identity)) {
            return;
        }
        Matcher leader = LEADER.matcher(Files.readString(file));
        if (leader.find() && !leader.group(1).equals(Utils.loadProps(identity.toString()).getProperty("node.id"))) {
            LOG.info("The metadata log is empty, so the leader {} is removed from {}.", leader.group(1), file);
            Path changed = metadataLog.resolve("quorum-state.tmp");
            Files.writeString(changed, leader.replaceFirst("\"leaderId\":-1"));
            Utils.flushFileIfExists(changed);
            Utils.atomicMoveWithFallback(changed, file);
        }
    }
}
