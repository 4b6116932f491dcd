package io.rafttsdb.raft;

import static io.rafttsdb.raft.TestCluster.batch;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.raft.ratis.Elections;
import io.rafttsdb.testing.Integration;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What is acknowledged is on the disks: the JVM tells which files were forced until then. */
@Integration
class ForcedLogTest {

  @TempDir private Path root;

  @Test
  void acknowledgedEntriesAreFsyncedOnAMajority() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3);
        Recording recording = new Recording()) {
      cluster.startAll().awaitReady();
      cluster.write(batch("before", 0, 0));
      recording.enable("jdk.FileForce").withoutThreshold().withoutStackTrace();
      recording.start();
      cluster.write(batch("written", 0, 0));
      List<String> forced = forcedFiles(recording);
      assertThat(IntStream.range(0, 3))
          .filteredOn(node -> forced.stream().anyMatch(file -> isLog(cluster, node, file)))
          .as("nodes of which the log is among %s", forced)
          .hasSizeGreaterThanOrEqualTo(2);
    }
  }

  @Test
  void aVoteIsFsyncedWithItsDirectory() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 2);
        Recording recording = new Recording()) {
      cluster.startAll().awaitReady();
      recording.enable("jdk.FileForce").withoutThreshold().withoutStackTrace();
      recording.start();
      Elections.stepDown(cluster.leader().raft().division());
      cluster.write(batch("written", 0, 0));
      assertThat(forcedFiles(recording))
          .contains(cluster.log(0).toString(), cluster.log(1).toString());
    }
  }

  private List<String> forcedFiles(Recording recording) throws IOException {
    recording.stop();
    Path events = root.resolve("events.jfr");
    recording.dump(events);
    return RecordingFile.readAllEvents(events).stream()
        .map(event -> event.getString("path"))
        .toList();
  }

  private static boolean isLog(TestCluster cluster, int node, String file) {
    return file.startsWith(cluster.log(node).resolve("log_inprogress").toString());
  }
}
