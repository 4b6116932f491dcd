package io.rafttsdb.cli.cluster;

import io.rafttsdb.cli.command.Answer;
import io.rafttsdb.cli.command.ClusterChange;
import io.rafttsdb.cli.command.ClusterClient.Request;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.cli.terminal.Terminal;
import io.rafttsdb.cli.terminal.TextTable;
import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.cluster.split.ScaleOutEndpoint;
import io.rafttsdb.node.cluster.split.ScaleOutPlan;
import io.rafttsdb.node.cluster.split.ScaleOutPlan.OfSplit;
import io.rafttsdb.node.cluster.split.ScaleOutPlan.OnNode;
import io.rafttsdb.node.cluster.split.ScaleOutPlan.Shape;
import io.rafttsdb.node.cluster.split.ScaleOutProgress;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.text.JsonRecords;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code raft-tsdb scale-out}. The cluster does the work; this asks for it, and watches. */
@Command(
    name = "scale-out",
    header = "Splits the shards, to spread the data over more nodes.",
    description = {
      "Splits the shards of a running cluster. Writes pause while a shard is split; queries and"
          + " alerts continue. Shards can't be merged again. See docs/scaling.md.",
      "The cluster carries on if this command is interrupted. Repeat it to watch again."
    },
    footer = "  raft-tsdb scale-out --shards 6")
public final class ScaleOutCommand implements Callable<Integer> {

  private static final Duration POLL_PAUSE = Duration.ofMillis(500);

  /** Enough for an election or a restart. */
  private static final Duration UNAVAILABLE_MAX = Duration.ofMinutes(1);

  @Option(
      names = "--shards",
      paramLabel = "N",
      description = "The new number of shards, a multiple of the present one.")
  private @Nullable Integer shards;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      description = "Copies of each shard: 3, 5 or all (default: unchanged).")
  private @Nullable String replicas;

  @Option(
      names = "--pause-max",
      paramLabel = "DURATION",
      description = "Undo a split and stop if it pauses writes for longer (default: 5m).")
  private @Nullable String pauseMax;

  @Option(names = "--yes", description = "Start without asking.")
  private boolean isConfirmed;

  @Option(
      names = "--force",
      description =
          "Split even if a node's Head would then be too full for new series, or the node might run out of memory.")
  private boolean isForced;

  @Option(
      names = "--accept-loss",
      description =
          "Split even if the blocks may outgrow retention_size, which deletes the oldest.")
  private boolean acceptsLoss;

  @Option(names = "--cancel", description = "Stop the scale-out in progress.")
  private boolean cancels;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (cancels == (shards != null)) {
      throw cluster.usage("expected either --shards N or --cancel");
    }
    if (cancels) {
      return ClusterChange.await(
          cluster.client().request("DELETE", ScaleOutEndpoint.PATH), console);
    }
    ScaleOutPlan plan = whenAvailable(start().with("dry_run", true));
    Shape after = plan.after();
    if (!plan.inProgress()) {
      if (plan.before().equals(after)) {
        console.say("nothing to do: the cluster has " + shape(after));
        return ExitCode.OK;
      }
      show(plan);
      if (!isConfirmed && !Terminal.confirms("Continue?", console::say)) {
        return ExitCode.NOT_DONE;
      }
      var _ = whenAvailable(start());
    } else if (pauseMax != null) {
      changePauseMax();
    }
    ScaleOutProgress end = watch();
    if (!end.failure().isEmpty()) {
      console.say("not done: " + end.failure());
      console.say(
          "No data was lost. The cluster has "
              + Humanize.count(end.shards(), "shard")
              + "; repeat the command to try again.");
      return ExitCode.NOT_DONE;
    }
    console.say("done: the cluster has " + shape(after));
    return ExitCode.OK;
  }

  /** Needs consent, since the request starts the scale-out again if it has just stopped. */
  private void changePauseMax() throws IOException, InterruptedException {
    if (!isConfirmed) {
      console.say("The scale-out in progress keeps its --pause-max. To change that, add --yes.");
    } else {
      var _ = whenAvailable(start());
      console.say("A split may now pause writes for " + pauseMax + ".");
    }
  }

  private Request start() {
    return cluster
        .client()
        .request("POST", ScaleOutEndpoint.PATH)
        .with("shards", shards)
        .with("replicas", replicas)
        .with("pause_max", pauseMax)
        .with("force", isForced)
        .with("accept_loss", acceptsLoss);
  }

  private static String shape(Shape shape) {
    return Humanize.count(shape.shards(), "shard")
        + ", with a copy on "
        + shape.replicas()
        + " nodes";
  }

  private void show(ScaleOutPlan plan) {
    console.say("nodes   " + plan.nodes());
    console.say("before  " + shape(plan.before()));
    console.say("after   " + shape(plan.after()));
    List<OfSplit> splits = plan.splits();
    if (splits.isEmpty()) {
      return;
    }
    TextTable table =
        new TextTable(List.of("SHARD", "SERIES", "SPLIT INTO", "WRITES PAUSE", "EXTRA DISK"));
    for (OfSplit split : splits) {
      table.add(
          List.of(
              Long.toString(split.shard()),
              Long.toString(split.series()),
              Long.toString(split.children()),
              "about " + Humanize.duration(Duration.ofSeconds(split.pauseSeconds())),
              Humanize.bytes(split.diskBytes())));
    }
    console.say("");
    table.print(console.out());
    console.say("");
    showForecast(plan.forecast());
    ScaleOutWarnings.ofRoom(plan).forEach(console::say);
    if (pauseMax == null) {
      ScaleOutWarnings.ofDefaultPause(plan).forEach(console::say);
    }
    console.say("During a pause senders get 503 and retry. Queries and alerts continue.");
    console.say("Shards can't be merged again.");
  }

  private void showForecast(List<OnNode> nodes) {
    TextTable table =
        new TextTable(List.of("NODE", "HEAD NOW", "HEAD AFTER", "EXTRA DISK", "SPARE DISK"));
    for (OnNode node : nodes) {
      String least = Humanize.bytes(node.diskBytes());
      String most = Humanize.bytes(node.diskBytesMax());
      table.add(
          List.of(
              node.node(),
              head(node, node.headBytes()),
              head(node, node.headBytesAfter()),
              least.equals(most) ? least : least + " to " + most,
              Humanize.bytes(Math.max(0, node.spareDiskBytes()))));
    }
    table.print(console.out());
    console.say("");
  }

  private static String head(OnNode node, long bytes) {
    double percent = 100.0 * bytes / node.headBytesMax();
    return String.format(Locale.ROOT, "%s (%.1f%%)", Humanize.bytes(bytes), percent);
  }

  /** Retries while the cluster answers that it can't begin yet. */
  private ScaleOutPlan whenAvailable(Request request) throws IOException, InterruptedException {
    Deadline deadline = Deadline.after(UNAVAILABLE_MAX);
    String printed = "";
    while (true) {
      Answer answer = request.send();
      String text = answer.body().strip();
      switch (answer.statusCode()) {
        case 200 -> {
          return JsonRecords.read(text, ScaleOutPlan.class);
        }
        case 400 -> throw cluster.usage(text);
        default -> {
          if (answer.statusCode() != 503 || deadline.isOver()) {
            throw new IOException("says: " + text);
          }
        }
      }
      if (!text.equals(printed)) {
        console.say("waiting: " + text);
        printed = text;
      }
      Pause.of(POLL_PAUSE);
    }
  }

  private ScaleOutProgress watch() throws IOException, InterruptedException {
    try (Progress progress = Progress.of(console.command(), Progress.Unit.TIME, 0)) {
      String printed = "";
      while (true) {
        ScaleOutProgress state = state(progress);
        if (!state.inProgress()) {
          return state;
        }
        progress.step(state.shards() + " of " + shards + " shards");
        if (!state.step().equals(printed)) {
          printed = state.step();
          progress.say(printed);
        }
        Pause.of(POLL_PAUSE);
      }
    }
  }

  private ScaleOutProgress state(Progress progress) throws IOException, InterruptedException {
    Deadline deadline = Deadline.after(UNAVAILABLE_MAX);
    while (true) {
      try {
        return cluster
            .client()
            .request("GET", ScaleOutEndpoint.PATH)
            .send()
            .read(ScaleOutProgress.class);
      } catch (IOException e) {
        if (deadline.isOver()) {
          progress.note(
              "The scale-out is not cancelled. Repeat the command on any node to watch it.");
          throw e;
        }
        progress.step("the node is unavailable; retrying");
        Pause.of(POLL_PAUSE);
      }
    }
  }
}
