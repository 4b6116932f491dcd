package io.rafttsdb.cli.cluster;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "list",
    description = "Lists the relabeling rules in order, with their numbers.",
    footer = "  raft-tsdb relabel list")
final class RelabelListCommand implements Callable<Integer> {

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Override
  public Integer call() throws IOException, InterruptedException {
    List<String> rules = RelabelCommand.rules(cluster.client());
    if (rules.isEmpty()) {
      console.say("The cluster has no relabeling rules.");
    }
    for (int i = 0; i < rules.size(); i++) {
      console.say((i + 1) + "  " + rules.get(i));
    }
    return ExitCode.OK;
  }
}
