package io.rafttsdb.jepsen.session;

import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.checker.BatchChecks;
import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.environment.Machine;
import io.rafttsdb.jepsen.environment.Network;
import io.rafttsdb.jepsen.environment.Program;
import io.rafttsdb.jepsen.environment.Shell;
import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.nemesis.Fault;
import io.rafttsdb.jepsen.nemesis.Faults;
import io.rafttsdb.jepsen.nemesis.Scene;
import io.rafttsdb.jepsen.report.RunResult;
import io.rafttsdb.jepsen.workload.Workloads;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * A control run which proves that the power-loss fault loses data and that the checkers notice.
 * With fsync turned into a no-op, acknowledged samples must be lost and reported.
 */
record LyingDisks(Machine machine, @Nullable Network network, Program program, Path directory) {

  static final int NODES = 3;

  private static final String NAME = "lying-disks";
  private static final int WRITE_MS = 8_000;

  RunResult execute(long seed) throws Exception {
    Program lying = program.with(Machine.lyingDisk().orElseThrow());
    try (Stage stage = new Stage(machine, network, lying, directory, NODES, Run.SETTINGS).start()) {
      List<NodeProcess> nodes = stage.cluster().nodes();
      for (NodeProcess node : nodes) { // the cluster's initial state must survive
        Shell.run("sync", "-f", node.data().toString());
      }
      try (Workloads load = stage.load(seed)) {
        Scene.pause(WRITE_MS);
        load.stop();
        Fault.Remedy remedy =
            Faults.named("power-loss-of-all")
                .injection()
                .inject(stage.scene(), new SplittableRandom(seed));
        remedy.heal();
        stage.awaitRecovery();
        load.lastReads().read(nodes);
      }
      History history = stage.recorder().history();
      Verdict honest = BatchChecks.nothingIsLost(history);
      Verdict caught =
          new Verdict(
              "on disks that lie about forced writes a power loss is seen to lose samples ("
                  + honest.violations().size()
                  + " times)",
              honest.violations().size(),
              0,
              List.of());
      return RunResult.of(
          NAME, seed, NODES, List.of(), List.of(caught), history, stage.watch().states());
    }
  }
}
