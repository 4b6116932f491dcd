package io.rafttsdb.raft;

import static io.rafttsdb.raft.TestCluster.batch;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.raft.ratis.Elections;
import io.rafttsdb.testing.ForcedFiles;
import io.rafttsdb.testing.Integration;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What is acknowledged is on the disks: the JVM tells which files were forced until then. */
@Integration
class ForcedLogTest {

  @TempDir private Path root;

  @Test
  void acknowledgedEntriesAreFsyncedOnAMajority() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3)) {
      cluster.startAll().awaitReady();
      cluster.write(batch("before", 0, 0));
      List<Path> forced = ForcedFiles.during(() -> cluster.write(batch("written", 0, 0)));
      assertThat(IntStream.range(0, 3))
          .filteredOn(node -> forced.stream().anyMatch(file -> isLog(cluster, node, file)))
          .as("nodes of which the log is among %s", forced)
          .hasSizeGreaterThanOrEqualTo(2);
    }
  }

  @Test
  void aVoteIsFsyncedWithItsDirectory() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 2)) {
      cluster.startAll().awaitReady();
      List<Path> forced =
          ForcedFiles.during(() -> {
            Elections.stepDown(cluster.leader().raft().division());
            return cluster.write(batch("written", 0, 0));
          });
      assertThat(forced).contains(cluster.log(0), cluster.log(1));
    }
  }

  private static boolean isLog(TestCluster cluster, int node, Path file) {
    return file.toString().startsWith(cluster.log(node).resolve("log_inprogress").toString());
  }
}
