package io.rafttsdb.raft;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Ports that stay free while a replica is down: they are below the ephemeral range, and are handed
 * out in turn on the loopback address that this test process has for itself.
 */
final class FreePorts {

  private static final int FIRST = 31_000;
  private static final int COUNT = 1_700;
  private static final AtomicInteger TURN =
      new AtomicInteger(new SplittableRandom().nextInt(COUNT));

  private FreePorts() {}

  static int next() throws IOException {
    for (int tries = 1; ; tries++) {
      int port = FIRST + TURN.getAndIncrement() % COUNT;
      try (ServerSocket _ = new ServerSocket(port, 1, InetAddress.getByName(TestCluster.HOST))) {
        return port;
      } catch (BindException e) {
        if (tries == COUNT) {
          throw e;
        }
      }
    }
  }
}
