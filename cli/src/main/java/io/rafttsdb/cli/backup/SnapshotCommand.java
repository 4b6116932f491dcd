package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.ProgramName;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.cli.terminal.Terminal;
import io.rafttsdb.node.backup.AdminAnswer;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "snapshot",
    header = "Makes a backup that stays on a node's own disk.",
    description = {
      "Makes a backup of the cluster on the node given by --url and prints its name, a"
          + " directory under backups/ in that node's data directory. Needs a user with the"
          + " role admin or, without users, backup.api = true (backups only) or"
          + " admin-api = true (--web.enable-admin-api). See also restore.",
      "Blocks are hard links, so they take no time or space, and dense ones stay dense. For"
          + " Prometheus, make a copy with convert, or use backup instead."
    },
    footer = "  raft-tsdb snapshot --url http://b1:9090")
public final class SnapshotCommand implements Callable<Integer> {

  @Option(
      names = "--skip-head",
      description =
          "Leave out samples that are not in blocks yet. This is fast, since blocks are"
              + " only linked.")
  private boolean skipHead;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Override
  public Integer call() throws IOException, InterruptedException {
    try (Progress progress = Progress.of(console.command(), Progress.Unit.TIME, 0)) {
      String node = cluster.client().transferNode().node();
      AdminAnswer.Named made =
          BackupCommand.snapshot(
              new BackupCommand.Source(cluster.client(), node, null), skipHead, false);
      progress.say(made.name());
      if (Terminal.isInteractive()) {
        progress.note("It is in the data directory of " + node + ".");
      }
      if (made.dense() != null) {
        progress.note(
            "It has dense blocks. restore reads them, but Prometheus needs a converted copy:");
        progress.note(
            "  "
                + ProgramName.calledAs()
                + " convert DATA_DIR/backups/"
                + made.name()
                + " --to DIR");
      }
      return ExitCode.OK;
    }
  }
}
