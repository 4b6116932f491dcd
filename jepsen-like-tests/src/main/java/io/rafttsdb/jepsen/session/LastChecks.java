package io.rafttsdb.jepsen.session;

import io.rafttsdb.jepsen.Cluster;
import io.rafttsdb.jepsen.Ground;
import io.rafttsdb.jepsen.Member;
import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.ServerProcess;
import io.rafttsdb.jepsen.environment.Site;
import io.rafttsdb.jepsen.workload.BackupClient;
import io.rafttsdb.jepsen.workload.Workloads;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The final checks of a cluster, after faults and writes have stopped. */
record LastChecks(Stage stage, Workloads load, List<String> settings, Path directory) {

  private static final int NUMBER_OF_RESTORED = 90;

  /** Reads everything, kills all nodes, compares their logs, restarts them and reads again. */
  void run() throws Exception {
    List<NodeProcess> nodes = stage.cluster().nodes();
    look(nodes);
    load.observations().blocks(nodes);
    load.observations().hygiene(nodes);
    stage.cluster().killAll();
    load.observations().logs(nodes);
    nodes.forEach(NodeProcess::start);
    stage.awaitRecovery();
    look(nodes);
    if (load.lastBackup().isPresent()) {
      restore(stage.scene().site(), load.lastBackup().get());
    }
  }

  private void look(List<NodeProcess> nodes) throws IOException, InterruptedException {
    load.lastReads().read(nodes);
    load.observations().queries(nodes);
    load.observations().states(nodes);
  }

  /** Restores a backup into a new single-node cluster and reads it back. */
  private void restore(Site site, BackupClient.Backup backup) throws Exception {
    Ground elsewhere =
        new Ground() {
          @Override
          public Member member(int number) {
            return site.member(NUMBER_OF_RESTORED);
          }

          @Override
          public List<String> command(Member member, Path config) {
            return site.command(member, config);
          }
        };
    try (Cluster restored = new Cluster(directory.resolve("restored"), 1, elsewhere, settings)) {
      NodeProcess node = restored.start().node(1);
      List<String> command =
          site.tool(
              "restore", "--from", backup.directory().toString(), "--url", node.http().toString());
      try (ServerProcess restore =
          new ServerProcess("restore", command, directory.resolve("restore.log"))) {
        restore.start();
        int code = restore.awaitExit();
        if (code != 0) {
          throw new AssertionError("restore ended with code " + code + "\n" + restore.describe());
        }
      }
      load.lastReads().readBackup(node, backup);
    }
  }
}
