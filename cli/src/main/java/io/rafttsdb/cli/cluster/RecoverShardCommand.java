package io.rafttsdb.cli.cluster;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Terminal;
import io.rafttsdb.cli.terminal.TextTable;
import io.rafttsdb.node.cluster.recovery.RecoverShardEndpoint;
import io.rafttsdb.node.cluster.recovery.RecoveryState;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.raft.ReplicaConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code raft-tsdb recover-shard}. The cluster does the work; this asks for it, and watches. */
@Command(
    name = "recover-shard",
    header = "Rebuilds one shard that has lost its majority for good.",
    description = {
      "Rebuilds a shard that has lost its majority for good, or elects no leader, from a surviving replica.",
      "Remove the lost nodes first, with remove-node --force. The cluster carries on if this command is"
          + " interrupted. Repeat it to watch again."
    },
    footer = "  raft-tsdb recover-shard 4")
public final class RecoverShardCommand implements Callable<Integer> {

  private static final Duration POLL_PAUSE = Duration.ofMillis(500);

  @Parameters(paramLabel = "SHARD", description = "The shard's number.")
  private int shard;

  @Option(
      names = "--from",
      paramLabel = "NODE",
      description = "The survivor to use (default: the one with the newest log).")
  private @Nullable String from;

  @Option(
      names = "--accept-loss",
      description = "Go on if the survivor's files are damaged, or if there is no survivor.")
  private boolean acceptsLoss;

  @Option(names = "--yes", description = "Start without asking.")
  private boolean isConfirmed;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (shard < 0 || shard >= ReplicaConfig.SHARD_NUMBERS) {
      throw cluster.usage("expected a shard number below " + ReplicaConfig.SHARD_NUMBERS);
    }
    RecoveryState state = ask("GET");
    if (state.is("done")) {
      console.say("nothing to do: " + state.text());
      return ExitCode.OK;
    }
    if (!state.is("recovering") || from != null || acceptsLoss) {
      console.say(state.text());
      if (state.is("lost")) {
        showLosses(state);
      }
      if (!isConfirmed && !Terminal.confirms("Continue?", console::say)) {
        return ExitCode.NOT_DONE;
      }
      state = ask("POST");
    }
    return watch(state);
  }

  private void showLosses(RecoveryState plan) {
    String survivor = requireNonNull(plan.from());
    if (survivor.isEmpty()) {
      console.say(
          "No replica has survived. An empty shard takes its place: all its samples are lost.");
    } else {
      TextTable table = new TextTable(List.of("SURVIVOR", "LOG INDEX", "SERIES", "MISSING BLOCKS"));
      requireNonNull(plan.survivors()).forEach(each -> table.add(cells(each)));
      console.say("");
      table.print(console.out());
      console.say("");
      console.say("A new shard is built from the replica on " + survivor + ", with its whole log.");
      console.say(
          "Samples and deletes that had not reached "
              + survivor
              + " are lost, even if they were acknowledged.");
    }
    console.say(
        "The removed nodes must never start on their old directories. This can't be undone.");
  }

  private static List<String> cells(RecoveryState.Survivor survivor) {
    return survivor.appliedIndex() < 0
        ? List.of(survivor.node(), "not running", "-", "-")
        : List.of(
            survivor.node(),
            Long.toString(requireNonNullElse(survivor.lastIndex(), survivor.appliedIndex())),
            Long.toString(survivor.series()),
            Long.toString(survivor.missingBlocks()));
  }

  private int watch(RecoveryState first) throws IOException, InterruptedException {
    RecoveryState state = first;
    String printed = "";
    while (state.is("recovering")) {
      if (!printed.equals(state.text())) { // a survivor with a newer log may take over
        printed = state.text();
        console.say(printed);
      }
      Pause.of(POLL_PAUSE);
      state = ask("GET");
    }
    if (!state.is("done")) {
      console.say("not done: " + state.text());
      console.say("The old replicas are kept. Repeat the command to try again.");
      return ExitCode.NOT_DONE;
    }
    console.say("done: " + state.text());
    console.say(
        "The cluster now restores the other copies; raft-tsdb placement shows how far it is.");
    return ExitCode.OK;
  }

  private RecoveryState ask(String method) throws IOException, InterruptedException {
    return cluster
        .client()
        .request(method, RecoverShardEndpoint.PATH)
        .with("shard", shard)
        .with("from", from)
        .with("accept_loss", acceptsLoss)
        .send()
        .read(RecoveryState.class);
  }
}
