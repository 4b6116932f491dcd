package io.rafttsdb.jepsen.session;

import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.checker.BatchChecks;
import io.rafttsdb.jepsen.checker.BatchChecks.Retained;
import io.rafttsdb.jepsen.checker.NodeChecks;
import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.nemesis.Scene;
import io.rafttsdb.jepsen.report.RunResult;
import io.rafttsdb.jepsen.workload.Workloads;
import java.time.Duration;
import java.util.List;

/**
 * A run with a retention of a few seconds, during which leaders are killed. Every node must keep
 * the younger samples and drop the older ones, which must not reappear after a restart.
 */
final class Expiry {

  static final int NODES = 3;

  private static final int LEADER_KILLS = 3;
  private static final int WRITE_MS = 12_000;
  private static final Duration RETENTION = Duration.ofSeconds(20);

  /**
   * Blocks expire whole, and the newest one ends up to three block ranges before the last sample.
   */
  private static final Duration LATE_MAX = Duration.ofSeconds(10);

  private static final List<String> SETTINGS =
      List.of(
          "admin-api = true",
          "storage.min-block-duration = 2s",
          "storage.retention-time = " + RETENTION.toSeconds() + "s",
          "storage.snapshot-log-bytes = 512KiB",
          "storage.free-bytes-margin = 64MiB");

  private Expiry() {}

  static RunResult execute(Run run) throws Exception {
    try (Stage stage = Stage.start(run, SETTINGS);
        Workloads load = stage.load(run.seed())) {
      for (int i = 0; i < LEADER_KILLS; i++) {
        Scene.pause(WRITE_MS);
        NodeProcess leader = stage.cluster().awaitLeader();
        leader.kill();
        Scene.pause(WRITE_MS / LEADER_KILLS);
        leader.start();
        stage.awaitRecovery();
      }
      load.stop();
      load.observations().awaitSettledBlocks();
      load.lastReads().read();
      load.observations().blocks();
      stage.cluster().killAll();
      stage.startNodes();
      load.lastReads().read();
      load.observations().states();
      load.observations().divergenceInLogs(stage.cluster().nodes());
      History history = stage.recorder().history();
      return run.result(
          stage,
          List.of(
              new Retained(RETENTION, LATE_MAX).check(history),
              BatchChecks.nothingIsInvented(history),
              BatchChecks.requestsAreWhole(history),
              NodeChecks.nodesAgree(history),
              NodeChecks.noReplicaDiverges(history)));
    }
  }
}
