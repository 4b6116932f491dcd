package io.rafttsdb.cli.cluster;

import io.rafttsdb.cli.command.ClusterChange;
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
    name = "move-leader",
    description = "Transfers leadership to another voter that is up to date.")
public final class MoveLeaderCommand implements Callable<Integer> {

  private static final String LEADER = "/api/v1/cluster/leader";

  @Parameters(
      arity = "0..1",
      paramLabel = "NAME",
      description = "The new leader (default: a healthy voter with the highest leader-priority).")
  private @Nullable String name;

  @Option(
      names = "--shard",
      paramLabel = "N",
      description = "The shard, if the cluster has several (default: 0).")
  private int shard;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Override
  public Integer call() throws IOException, InterruptedException {
    return ClusterChange.await(
        cluster.client().request("POST", LEADER).with("shard", shard).with("to", name), console);
  }
}
