package io.rafttsdb.testing;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Loopback ports for servers that must know their port before they start. The ports stay free while
 * a server is down: they are below the ephemeral range, and each test process hands them out in
 * turn from a block of its own.
 */
public final class FreePorts {

  private static final int FIRST = 10_000;
  private static final int END = 31_000;
  private static final int BLOCK_SIZE = 250;
  private static final int RAFT_PORT_OFFSET = 1_000;
  private static final int TRIES_MAX = 1_000;

  /** Listens on the block's first port until the process ends, which keeps other processes out. */
  private static final ServerSocket CLAIM = claimBlock();

  private static final AtomicInteger TURN = new AtomicInteger();

  private FreePorts() {}

  public static int next() throws IOException {
    return take(1).getFirst();
  }

  public static List<Integer> take(int count) throws IOException {
    List<Integer> ports = new ArrayList<>();
    for (int tries = 1; ports.size() < count; tries++) {
      int port = CLAIM.getLocalPort() + 1 + TURN.getAndIncrement() % (BLOCK_SIZE - 1);
      try (ServerSocket _ = listen(port)) {
        ports.add(port);
      } catch (BindException e) {
        if (tries >= BLOCK_SIZE) {
          throw e;
        }
      }
    }
    return List.copyOf(ports);
  }

  private static ServerSocket claimBlock() {
    SplittableRandom random = new SplittableRandom();
    for (int tries = 1; ; tries++) {
      int port = FIRST + BLOCK_SIZE * random.nextInt((END - FIRST) / BLOCK_SIZE);
      // Every second thousand is left for Raft ports that are derived from HTTP ports.
      if (port / RAFT_PORT_OFFSET % 2 == 0) {
        try {
          return listen(port);
        } catch (IOException e) {
          if (tries >= TRIES_MAX) {
            throw new IllegalStateException("no free block of ports below " + END, e);
          }
        }
      }
    }
  }

  private static ServerSocket listen(int port) throws IOException {
    return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
  }
}
