package io.rafttsdb.cli.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.node.cluster.moves.PlacementDetails;
import io.rafttsdb.node.cluster.moves.PlacementEndpoint;
import io.rafttsdb.node.text.JsonRecords;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code raft-tsdb placement}. */
@Command(
    name = "placement",
    header = "Shows which nodes have which shards.",
    description = {
      "Shows which nodes have which shards, splits and moves in progress, and missing copies. Works without a majority.",
      "The exit code is 0 if every shard has a leader and all its copies, otherwise 5."
    },
    footer = "  raft-tsdb placement --url http://b1:9090")
public final class PlacementCommand implements Callable<Integer> {

  @Option(names = "--json", description = "Print the API's answer instead of tables.")
  private boolean isJson;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  static PlacementDetails details(ClusterClient cluster) throws IOException, InterruptedException {
    return request(cluster).send().read(PlacementDetails.class);
  }

  private static ClusterClient.Request request(ClusterClient cluster) {
    return cluster.request("GET", PlacementEndpoint.PATH).with("details", true).with("fresh", true);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    byte[] answer = request(cluster.client()).send().text().getBytes(UTF_8);
    PlacementOutput output = new PlacementOutput(JsonRecords.read(answer, PlacementDetails.class));
    if (isJson) {
      console.out().println(JsonRecords.toLine(JsonRecords.read(answer, JsonNode.class)));
    } else {
      output.print(console.out());
    }
    return output.isHealthy() ? ExitCode.OK : ExitCode.NOT_DONE;
  }
}
