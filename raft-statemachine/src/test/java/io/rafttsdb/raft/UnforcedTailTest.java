package io.rafttsdb.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.LogCheck;
import io.rafttsdb.testing.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.stream.Stream;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Only the fault tests can cut the power. This shows that a start writes the log's tail again,
 * unchanged.
 */
@Slow
class UnforcedTailTest {
  @Test
  void aStartWritesTheLastSegmentAgain(@TempDir Path root) throws Exception {
    try (TestCluster cluster = new TestCluster(root, 2)) {
      cluster.startAll().awaitReady();
      cluster.write(TestCluster.batch("a", 0, 1));
      cluster.stopAtOnce(0, 1);
      Path tail;
      try (Stream<Path> files = Files.walk(cluster.directory(0))) {
        tail =
            files
                .filter(file -> file.toString().contains("log_inprogress"))
                .findFirst()
                .orElseThrow();
      }
      byte[] before = Files.readAllBytes(tail);
      Files.setLastModifiedTime(tail, FileTime.fromMillis(0));

      var _ =
          LogCheck.judge(
                  tail.resolveSibling(""),
                  CommitMark.NONE,
                  TermIndex.valueOf(0, -1),
                  RatisProperties.ENTRY_BYTES_MAX)
              .repair();

      assertThat(Files.getLastModifiedTime(tail).toMillis()).isPositive();
      assertThat(tail).hasBinaryContent(before);
    }
  }
}
