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
    name = "remove-node",
    header = "Permanently removes a member.",
    description = {
      "Permanently removes a member, running or not. A running node stops taking part"
          + " and reports that; its data directory is kept. With several shards, its replicas of all but shard 0"
          + " are first given up and deleted. Safe to repeat.",
      "It also cancels add-node. To cancel a replacement, use replace-node --cancel."
    })
public final class RemoveNodeCommand implements Callable<Integer> {

  @Parameters(paramLabel = "NAME", description = "The member's name.")
  private String name;

  @Option(
      names = "--force",
      description =
          "Remove it even if no majority of the remaining members is running; writes then stop."
              + " Also if its replicas have nowhere to go, or it may have the last copy of a block.")
  private boolean force;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Override
  public Integer call() throws IOException, InterruptedException {
    return ClusterChange.await(
        cluster
            .client()
            .request("DELETE", ClusterClient.memberPath(name))
            .with("force", force ? "true" : null),
        console);
  }
}
