package io.rafttsdb.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.testing.Integration;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Integration
class InterruptedStopTest {

  @Test
  void anInterruptedCallerStillGetsACleanStop(@TempDir Path directory) throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, "")) {
      nodes.startAll();
      Thread.currentThread().interrupt();
      nodes.stop(0);
      assertThat(Thread.interrupted()).isTrue();
      assertThat(DataDirectory.shard(nodes.dataOf(0), 0).resolve("snapshots"))
          .isDirectoryContaining("regex:.*/[0-9]+_[0-9]+");
      nodes.startAll();
    }
  }
}
