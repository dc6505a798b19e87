// SPDX-License-Identifier: Apache-2.0
package io.rackspan.benchmark;

import org.openjdk.jmh.infra.BenchmarkParams;
import org.openjdk.jmh.infra.IterationParams;
import org.openjdk.jmh.profile.InternalProfiler;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.results.Result;
import org.openjdk.jmh.runner.IterationType;

import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.Collection;
import java.util.List;

/** Lets JVMs take turns: before each measured iteration it writes a byte to a socket and waits for one. The other end is kpatch/turns.py. */
public final class Turns implements InternalProfiler {

    private SocketChannel channel;

    @Override
    public String getDescription() {
        return "waits for its turn before each measured iteration";
    }

    @Override
    public void beforeIteration(BenchmarkParams benchmark, IterationParams iteration) {
        if (iteration.getType() != IterationType.MEASUREMENT)
            return;
        try {
            if (channel == null)
                channel = SocketChannel.open(UnixDomainSocketAddress.of(System.getenv("RACKSPAN_TURNS")));
            channel.write(ByteBuffer.allocate(1));
            if (channel.read(ByteBuffer.allocate(1)) < 0)
                throw new EOFException("the program that gives the turns has ended");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public Collection<? extends Result<?>> afterIteration(BenchmarkParams benchmark, IterationParams iteration, IterationResult result) {
        return List.of();
    }
}
