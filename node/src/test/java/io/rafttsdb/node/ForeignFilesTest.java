package io.rafttsdb.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.testing.Integration;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node in whose directory people and file systems have left things of their own. */
@Integration
final class ForeignFilesTest {

  private static final long T0_MS = 1_700_000_000_000L;

  @TempDir Path directory;

  @Test
  void foreignFilesAreNotMistakenForTheNodesOwn() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, "")) {
      nodes.startAll();
      assertThat(nodes.write(0, "m", T0_MS, 1, Duration.ofSeconds(20)))
          .isInstanceOf(WriteOutcome.Acknowledged.class);
      nodes.stop(0);
      Path data = nodes.dataOf(0);
      Path shard = data.resolve("shard-0");
      Path group = only(shard.resolve("raft"));
      copy(shard, data.resolve("shard-0.bak"));
      copy(group, group.resolveSibling(group.getFileName() + ".bak"));
      copy(group, group.resolveSibling("11111111-2222-3333-4444-555555555555"));
      Path snapshot = only(shard.resolve("snapshots"));
      copy(snapshot, snapshot.resolveSibling(snapshot.getFileName() + ".old"));
      copy(snapshot, snapshot.resolveSibling(snapshot.getFileName() + "_copy"));
      Path log = group.resolve("current");
      Files.copy(log.resolve("raft-meta"), log.resolve("raft-meta~"));
      Files.copy(log.resolve("raft-meta"), log.resolve("log.tar"));
      Files.copy(log.resolve("raft-meta"), log.resolve("log_inprogress_0.bak"));
      for (Path each :
          List.of(data, shard, log, shard.resolve("blocks"), shard.resolve("snapshots"))) {
        Files.createDirectories(each.resolve("lost+found"));
        Files.createDirectories(each.resolve(".snapshot/hourly.0"));
      }

      nodes.start(0);

      await().atMost(NodesInProcess.LIMIT).until(() -> nodes.leader() == 0);
      assertThat(nodes.get(0, "/api/v1/query?query=m&time=" + T0_MS / 1000).body())
          .contains("\"1\"");
    }
  }

  private static Path only(Path parent) throws IOException {
    try (Stream<Path> files = Files.list(parent)) {
      return files.filter(Files::isDirectory).findFirst().orElseThrow();
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    Files.walkFileTree(
        from,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path each, BasicFileAttributes attributes)
              throws IOException {
            Files.createDirectories(to.resolve(from.relativize(each)));
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path each, BasicFileAttributes attributes)
              throws IOException {
            Files.copy(each, to.resolve(from.relativize(each)));
            return FileVisitResult.CONTINUE;
          }
        });
  }
}
