package io.rafttsdb.jepsen.session;

import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.checker.BatchChecks;
import io.rafttsdb.jepsen.checker.BatchChecks.Retained;
import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.checker.NodeChecks;
import io.rafttsdb.jepsen.environment.Machine;
import io.rafttsdb.jepsen.environment.Network;
import io.rafttsdb.jepsen.environment.Program;
import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.nemesis.Scene;
import io.rafttsdb.jepsen.report.RunResult;
import io.rafttsdb.jepsen.workload.Workloads;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A run with a retention of a few seconds, during which leaders are killed. Every node must keep
 * the younger samples and drop the older ones, which must not reappear after a restart.
 */
record Expiry(Machine machine, @Nullable Network network, Program program, Path directory) {

  static final int NODES = 3;

  private static final String NAME = "expiry";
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

  RunResult execute(long seed) throws Exception {
    try (Stage stage = new Stage(machine, network, program, directory, NODES, SETTINGS).start()) {
      List<NodeProcess> nodes = stage.cluster().nodes();
      try (Workloads load = stage.load(seed)) {
        for (int i = 0; i < LEADER_KILLS; i++) {
          Scene.pause(WRITE_MS);
          NodeProcess leader = stage.cluster().awaitLeader();
          leader.kill();
          Scene.pause(WRITE_MS / LEADER_KILLS);
          leader.start();
          stage.awaitRecovery();
        }
        load.stop();
        load.observations().awaitSettledBlocks(nodes);
        load.lastReads().read(nodes);
        load.observations().blocks(nodes);
        stage.cluster().killAll();
        nodes.forEach(NodeProcess::start);
        stage.awaitRecovery();
        load.lastReads().read(nodes);
        load.observations().states(nodes);
      }
      History history = stage.recorder().history();
      List<Verdict> verdicts = new ArrayList<>();
      verdicts.add(new Retained(RETENTION, LATE_MAX).check(history));
      verdicts.add(BatchChecks.nothingIsInvented(history));
      verdicts.add(BatchChecks.requestsAreWhole(history));
      verdicts.add(NodeChecks.nodesAgree(history));
      return RunResult.of(NAME, seed, NODES, List.of(), verdicts, history, stage.watch().states());
    }
  }
}
