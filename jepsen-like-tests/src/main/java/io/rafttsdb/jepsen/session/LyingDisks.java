package io.rafttsdb.jepsen.session;

import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.RaftLogFiles;
import io.rafttsdb.jepsen.checker.BatchChecks;
import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.environment.Disks;
import io.rafttsdb.jepsen.environment.Machine;
import io.rafttsdb.jepsen.environment.Shell;
import io.rafttsdb.jepsen.nemesis.Scene;
import io.rafttsdb.jepsen.report.RunResult;
import io.rafttsdb.jepsen.workload.Workloads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A control run which proves that the power-loss fault loses data and that the checkers notice.
 * With fsync turned into a no-op, acknowledged samples must be lost and reported.
 */
final class LyingDisks {

  static final int NODES = 3;

  private static final int WRITE_MS = 8_000;
  private static final Duration MARK_MAX = Duration.ofSeconds(60);

  private LyingDisks() {}

  /** The nodes of the run must preload {@link Machine#lyingDisk}. */
  static RunResult execute(Run run) throws Exception {
    try (Stage stage = Stage.start(run, run.settings())) {
      Map<Path, byte[]> marks = new HashMap<>();
      for (NodeProcess node : stage.cluster().nodes()) { // the cluster's initial state must survive
        // A node writes its first commit mark some time after it is ready.
        RaftLogFiles log = new RaftLogFiles(node.data());
        Scene.await(node.name() + " has a commit mark", MARK_MAX, () -> log.commitMark() >= 0);
        marks.put(log.commitMarkFile(), Files.readAllBytes(log.commitMarkFile()));
        Shell.run("sync", "-f", node.data().toString());
      }
      try (Workloads load = stage.load(run.seed())) {
        Scene.pause(WRITE_MS);
        load.stop();
        cutAndRestorePower(stage.cluster().nodes(), stage.scene().site().disks(), marks);
        stage.awaitRecovery();
        load.lastReads().read();
      }
      int losses = BatchChecks.nothingIsLost(stage.recorder().history()).violations().size();
      String promise =
          "the checks detect lost samples after a power loss on disks that ignore fsync";
      Verdict caught = new Verdict(promise + " (" + losses + " times)", losses, 0, List.of());
      return run.result(stage, List.of(caught));
    }
  }

  private static void cutAndRestorePower(
      List<NodeProcess> nodes, Disks disks, Map<Path, byte[]> marks) throws IOException {
    for (NodeProcess node : nodes) {
      Path starts = node.data().resolve("starts");
      marks.put(starts, Files.readAllBytes(starts));
    }
    nodes.forEach(node -> disks.cutPower(node.data()));
    nodes.forEach(NodeProcess::kill);
    nodes.forEach(node -> disks.restorePower(node.name(), node.data()));
    // The rename of a later mark may have reached the disk without the file's content. The node
    // would rightly refuse to start, and leave the checkers nothing to see. So would one that has
    // lost a start which the others remember.
    for (Map.Entry<Path, byte[]> mark : marks.entrySet()) {
      Files.write(mark.getKey(), mark.getValue());
    }
    nodes.forEach(NodeProcess::start);
  }
}
