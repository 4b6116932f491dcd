package io.rafttsdb.cli.cluster;

import io.rafttsdb.cli.command.ClusterChange;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "replace-node",
    header = "Replaces a member whose data is lost.",
    description = {
      "Replaces a member whose data is lost. The new node must be running under the"
          + " same name with an empty data directory, at the same or another address. Once it has"
          + " begun, the leader finishes the replacement even if this command is interrupted, but"
          + " without --force. Safe to repeat.",
      "A node whose files are only damaged normally heals itself, and needs no command."
    },
    footer = {
      "  raft-tsdb replace-node node3                  at the same addresses",
      "  raft-tsdb replace-node node3 --http b9:9090   at new addresses"
    })
public final class ReplaceNodeCommand implements Callable<Integer> {

  @Parameters(paramLabel = "NAME", description = "The name of the lost member and the new node.")
  private String name;

  @Option(
      names = "--http",
      paramLabel = "HOST:PORT",
      description =
          "HTTP address at which the other nodes reach the new node (default: unchanged).")
  private @Nullable String http;

  @Option(
      names = "--raft",
      paramLabel = "HOST:PORT",
      description =
          "Raft address at which they reach it (default: unchanged, or the --http address,"
              + " port + 1000).")
  private @Nullable String raft;

  @Option(names = "--force", description = "Give up data that only the lost member may have.")
  private boolean force;

  @Option(
      names = "--cancel",
      description = "Stop the replacement and remove the new node. The lost one stays a member.")
  private boolean isCancelled;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Override
  public Integer call() throws IOException, InterruptedException {
    String path = ClusterClient.memberPath(name) + "/replace";
    return ClusterChange.await(
        cluster
            .client()
            .request(isCancelled ? "DELETE" : "POST", path)
            .with("http", http)
            .with("raft", raft)
            .with("force", force ? "true" : null),
        console);
  }
}
