package io.rafttsdb.cli.cluster;

import io.rafttsdb.cli.command.ClusterChange;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "drain-node",
    header = "Moves a member's replicas to the other nodes.",
    description = {
      "Moves a member's replicas to the other nodes, and shows the time left. It stays a member"
          + " and serves requests. Needs 3 or 5 replicas (see scale-out). The cluster carries on"
          + " if the command is interrupted. Safe to repeat."
    })
public final class DrainNodeCommand implements Callable<Integer> {
  @Parameters(paramLabel = "NAME", description = "The member's name.")
  private String name;

  @Option(names = "--cancel", description = "Stop draining, and let the node have replicas again.")
  private boolean isCancelled;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Override
  public Integer call() throws IOException, InterruptedException {
    String path = ClusterClient.memberPath(name) + "/drain";
    return ClusterChange.await(
        cluster.client().request(isCancelled ? "DELETE" : "POST", path), console);
  }
}
