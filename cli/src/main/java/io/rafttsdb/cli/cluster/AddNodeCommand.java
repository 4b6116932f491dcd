package io.rafttsdb.cli.cluster;

import io.rafttsdb.cli.command.ClusterChange;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
    name = "add-node",
    header = "Adds a running, empty node to the cluster.",
    description = {
      "Adds a node to the cluster. The node must be running with join = true and an"
          + " empty data directory. It receives the data first and then becomes a voter. Safe"
          + " to repeat."
    },
    footer = "  raft-tsdb add-node node4 --http b4:9090 --url http://b1:9090")
public final class AddNodeCommand implements Callable<Integer> {

  @Spec private CommandSpec command;

  @Parameters(paramLabel = "NAME", description = "The node's name, as in its configuration.")
  private String name;

  @Option(
      names = "--http",
      required = true,
      paramLabel = "HOST:PORT",
      description = "HTTP address at which the other nodes reach it.")
  private String http;

  @Option(
      names = "--raft",
      paramLabel = "HOST:PORT",
      description =
          "Raft address at which the other nodes reach it (default: the --http address,"
              + " port + 1000).")
  private @Nullable String raft;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Override
  public Integer call() throws IOException, InterruptedException {
    int exitCode =
        ClusterChange.await(
            cluster
                .client()
                .request("POST", ClusterClient.MEMBERS)
                .with("http", http)
                .with("name", name)
                .with("raft", raft),
            console);
    if (exitCode == ExitCode.OK) {
      command
          .commandLine()
          .getErr()
          .println(
              "Set join = true on each node whose configured members lack "
                  + name
                  + " (no restart is needed). Otherwise, if all the members it lists lose their data"
                  + " while no added node can reach them, they create a second, empty cluster.");
    }
    return exitCode;
  }
}
