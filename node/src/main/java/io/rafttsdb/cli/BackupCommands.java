package io.rafttsdb.cli;

import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.storage.snapshot.BackupDirectory;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Backups of a cluster: made on one of its nodes, and brought into a new cluster. */
final class BackupCommands {

  private BackupCommands() {}

  @Command(
      name = "snapshot",
      description = {
        "Makes a backup of the cluster on the node given by --url and prints its name, a"
            + " directory under backups/ in that node's data directory. The node needs"
            + " --web.enable-admin-api. See also restore."
      },
      footer = "  raft-tsdb snapshot --url http://b1:9090")
  @SuppressWarnings("NullAway.Init") // picocli sets the fields
  static final class Snapshot implements Callable<Integer> {

    private static final String SNAPSHOT = "/api/v1/admin/tsdb/snapshot";
    private static final Duration LIMIT = Duration.ofMinutes(60);

    @Option(
        names = "--skip-head",
        description =
            "Leave out samples that are not in blocks yet. This is fast, since blocks are"
                + " only linked.")
    private boolean skipHead;

    @Mixin private ClusterOptions cluster;

    @Override
    public Integer call() throws IOException, InterruptedException {
      try (Progress _ = Progress.of(cluster.command(), Progress.Unit.TIME, 0)) {
        Map<String, String> parameters = Map.of("skip_head", Boolean.toString(skipHead));
        String name =
            cluster
                .admin("POST", SNAPSHOT, parameters, BodyPublishers.noBody(), LIMIT)
                .text("name");
        cluster.out().println(name);
        return ExitCode.OK;
      }
    }
  }

  @Command(
      name = "restore",
      description = {
        "Restores a backup into a new cluster of any size. The cluster must have no"
            + " samples from before the end of the backup, and its nodes need"
            + " --web.enable-admin-api. Writes can continue where the backup ends. If"
            + " interrupted, run it again to resume."
      },
      footer = "  raft-tsdb restore --from /backup/20261125T081500Z-0f3a77c1d2e4b596")
  @SuppressWarnings("NullAway.Init") // picocli sets the fields
  static final class Restore implements Callable<Integer> {

    private static final String RESTORE = "/api/v1/admin/tsdb/restore";
    private static final String IMPORT = "/api/v1/admin/tsdb/import";

    @Option(
        names = "--from",
        required = true,
        paramLabel = "DIR",
        description = "The backup's directory, on this machine or on the node given by --url.")
    private Path from;

    @Mixin private ClusterOptions cluster;

    @Override
    public Integer call() throws IOException, InterruptedException {
      Path directory = from.toAbsolutePath().normalize();
      Path description = directory.resolve(BackupDirectory.DESCRIPTION);
      JsonObject backup =
          ask(
              RESTORE,
              directory,
              Files.isRegularFile(description)
                  ? BodyPublishers.ofByteArray(Files.readAllBytes(description))
                  : BodyPublishers.noBody());
      List<String> blocks = backup.texts("blocks");
      boolean isSent = backup.has("here") && !backup.bool("here"); // older nodes: own disk only
      long bytes = 0;
      for (String block : isSent ? blocks : List.<String>of()) {
        bytes += BlockUploader.sizeOf(directory.resolve(block));
      }
      BlockUploader.Totals totals = new BlockUploader.Totals();
      try (Progress progress =
          isSent
              ? Progress.of(cluster.command(), Progress.Unit.BYTES, bytes)
              : Progress.of(cluster.command(), Progress.Unit.BLOCKS, blocks.size())) {
        BlockUploader sender = new BlockUploader(cluster, progress);
        for (int i = 0; i < blocks.size(); i++) {
          String block = blocks.get(i);
          String result =
              isSent ? sender.send(directory.resolve(block)) : take(directory, block, progress);
          progress.say("block " + (i + 1) + " of " + blocks.size() + ": " + block + " " + result);
          totals.add(result);
        }
        progress.say("restored " + backup.text("name") + ": " + totals);
        return ExitCode.OK;
      }
    }

    /** Has the node import a block from its own disk. */
    private String take(Path directory, String block, Progress progress)
        throws IOException, InterruptedException {
      progress.step(block);
      String result =
          BlockUploader.result(ask(IMPORT, directory.resolve(block), BodyPublishers.noBody()));
      progress.add(1);
      return result;
    }

    private JsonObject ask(String path, Path directory, BodyPublisher body)
        throws IOException, InterruptedException {
      return cluster.admin(
          "POST", path, Map.of("dir", directory.toString()), body, BlockUploader.IMPORT_LIMIT);
    }
  }
}
