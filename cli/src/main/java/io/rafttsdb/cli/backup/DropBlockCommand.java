package io.rafttsdb.cli.backup;

import static java.util.Objects.requireNonNullElse;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.ProgramName;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.backup.LostBlock;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "drop-block",
    header = "Drops a block that is damaged or missing on every node.",
    description = {
      "Drops a block that is damaged or missing on every node, so that queries of its time"
          + " range, snapshots and backups work again. If you have a backup, import it first:"
          + " that may replace the block.",
      "Refuses if any node has an intact copy or does not answer. Without users, all nodes need"
          + " admin-api = true (--web.enable-admin-api)."
    },
    footer = {
      "  raft-tsdb drop-block                     lists the lost blocks",
      "  raft-tsdb drop-block ULID                shows what would be lost",
      "  raft-tsdb drop-block ULID --accept-loss  drops the block"
    },
    exitCodeList = {
      "0:the block was dropped, or no block is lost",
      "2:invalid options",
      "5:nothing was dropped; the output says why"
    })
public final class DropBlockCommand implements Callable<Integer> {

  static final String LOST_BLOCKS = "/api/v1/admin/tsdb/lost_blocks";
  private static final String DROP_BLOCK = "/api/v1/admin/tsdb/drop_block";

  /** Every node reads all its copies of the block. */
  private static final Duration SEARCH_LIMIT = Duration.ofDays(1);

  @Parameters(
      arity = "0..1",
      paramLabel = "ULID",
      description = "The block, as named by the failing query.")
  private @Nullable String block;

  @Option(names = "--accept-loss", description = "Drop the block, and accept the loss of its data.")
  private boolean acceptLoss;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  static String describe(LostBlock lost) {
    return "block "
        + lost.ulid()
        + (lost.allShards().size() == 1 ? " (shard " : " (shards ")
        + lost.allShards().stream().map(String::valueOf).collect(Collectors.joining(", "))
        + "): "
        + Humanize.samples(lost.samples())
        + " of "
        + Humanize.count(lost.series())
        + " series from "
        + Instant.ofEpochMilli(lost.minTimeMs())
        + " to "
        + Instant.ofEpochMilli(lost.maxTimeMs());
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (block == null) {
      if (acceptLoss) {
        throw cluster.usage("--accept-loss needs the ULID of a block");
      }
      return list();
    }
    if (!Ulid.isUlid(block)) {
      throw cluster.usage("expected the ULID of a block, got " + block);
    }
    LostBlock lost = ask(block, "false");
    console.say("No node has an intact copy of " + describe(lost));
    if (!acceptLoss) {
      console.say(
          "Nothing was dropped. If you have a backup, import it. To drop the block and"
              + " lose its data:");
      console.say("  " + ProgramName.calledAs() + " drop-block " + block + " --accept-loss");
      return ExitCode.NOT_DONE;
    }
    var _ = ask(block, "true");
    console.say(
        "Dropped. Samples of that range are lost unless another block or a backup has them.");
    return ExitCode.OK;
  }

  private LostBlock ask(String ulid, String acceptsLoss) throws IOException, InterruptedException {
    try (Progress progress = Progress.of(console.command(), Progress.Unit.TIME, 0)) {
      progress.step("searching the nodes' disks");
      return cluster
          .client()
          .request("POST", DROP_BLOCK)
          .with("block", ulid)
          .with("accept_loss", acceptsLoss)
          .within(SEARCH_LIMIT)
          .send()
          .data(LostBlock.class);
    }
  }

  private int list() throws IOException, InterruptedException {
    List<LostBlock> blocks =
        cluster.client().request("GET", LOST_BLOCKS).send().data(LostBlock.Listed.class).blocks();
    if (blocks.isEmpty()) {
      console.say(
          "No block is known to be lost. "
              + ProgramName.calledAs()
              + " verify checks every block.");
      return ExitCode.OK;
    }
    for (LostBlock each : blocks) {
      List<String> silent = requireNonNullElse(each.unanswered(), List.of());
      console.say(
          silent.isEmpty()
              ? "lost: " + describe(each)
              : "lost unless it is on " + String.join(" or ", silent) + ": " + describe(each));
    }
    return ExitCode.NOT_DONE;
  }
}
