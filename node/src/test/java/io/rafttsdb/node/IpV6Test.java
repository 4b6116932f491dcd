package io.rafttsdb.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.node.config.Address;
import io.rafttsdb.testing.FreePorts;
import io.rafttsdb.testing.Integration;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members are known by IPv6 numbers, as where there are no others. */
@Integration
final class IpV6Test {

  @TempDir Path directory;

  @Test
  void aClusterBootstrapsAndAcceptsWritesOnAnyNode() throws Exception {
    if (!hasIpV6()) {
      abort("this machine has no ::1");
    }
    try (NodesInProcess nodes = NodesInProcess.on("[::1]", directory, 2)) {
      nodes.startAll();
      for (int node = 0; node < 2; node++) {
        assertThat(nodes.write(node, "m", System.currentTimeMillis(), node, NodesInProcess.LIMIT))
            .isEqualTo(new WriteOutcome.Acknowledged());
      }
    }
  }

  private static boolean hasIpV6() throws Exception {
    Address free = new Address("::1", FreePorts.take(1).getFirst());
    try (ServerSocket socket = new ServerSocket()) {
      socket.bind(free.resolve());
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
