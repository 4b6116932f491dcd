package io.rafttsdb.node.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.testing.Integration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that has a directory for backups, and nobody who asks for one. */
@Integration
final class BackupScheduleTest {

  @TempDir private Path directory;

  private static List<Path> list(Path of) throws IOException {
    try (Stream<Path> all = Files.list(of)) {
      return all.sorted().toList();
    }
  }

  private static double metric(NodesInProcess node, String name) throws Exception {
    return node.get(0, "/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith(name + " "))
        .mapToDouble(line -> Double.parseDouble(line.substring(name.length() + 1)))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void backupsAreCreatedAndExpiredOnSchedule() throws Exception {
    Path volume = directory.resolve("volume");
    String settings =
        "backup { directory = \"%s\", interval = 1s, keep = 2 }, storage.free-bytes-margin = 1MiB"
            .formatted(volume);
    try (NodesInProcess node = new NodesInProcess(directory, 1, settings)) {
      node.startAll();
      node.write(0, "written", System.currentTimeMillis(), 1, NodesInProcess.LIMIT);
      Awaitility.await("a complaint about the volume")
          .atMost(NodesInProcess.LIMIT)
          .until(() -> metric(node, "raft_tsdb_backup_failures_total") > 0);
      assertThat(metric(node, "raft_tsdb_backup_newest_timestamp_seconds")).isZero();

      Files.createDirectory(volume);
      Awaitility.await("some backups")
          .atMost(NodesInProcess.LIMIT)
          .until(() -> metric(node, "raft_tsdb_backups_made_total") >= 4);
      assertThat(metric(node, "raft_tsdb_backup_newest_timestamp_seconds")).isPositive();
      assertThat(metric(node, "raft_tsdb_backup_copied_bytes_total")).isPositive();
    }
    assertThat(list(volume))
        .filteredOn(each -> !each.toString().endsWith(".tmp")) // closing breaks one off
        .hasSizeBetween(2, 3)
        .allSatisfy(each -> assertThat(each.resolve("raft-tsdb.json")).exists());
    assertThat(list(directory.resolve("data0").resolve("backups").resolve("staged.tmp"))).isEmpty();
  }
}
