package io.rafttsdb.cli.command;

import io.rafttsdb.node.cluster.moves.PlacementEndpoint;
import io.rafttsdb.node.cluster.moves.PlacementRows;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.text.JsonRecords;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A shard that owns series, as the node of {@code --url} knows it. Shard numbers have gaps after a
 * split.
 *
 * @param pieces it has one of this many equal parts of the series, and of the retention size
 * @param holders names of the nodes that may have it; empty if all members do
 */
public record ClusterShard(int number, int pieces, List<String> holders) {

  private static final Duration PAUSE = Duration.ofSeconds(1);

  /** How often to ask for a shard that a split has just made, and that may still be starting. */
  private static final int TRIES = 15;

  @FunctionalInterface
  public interface Question<T> {
    T ask(int shard) throws IOException, InterruptedException;
  }

  public static List<ClusterShard> all(ClusterClient cluster)
      throws IOException, InterruptedException {
    ClusterClient.Request request = cluster.request("GET", PlacementEndpoint.PATH);
    Answer answer = request.send();
    if (answer.statusCode() == 503) {
      throw new IOException("has not started its shards yet; run the command again");
    }
    PlacementRows table =
        JsonRecords.read(
            answer.statusCode() == 200 ? answer.body() : request.send().text(),
            PlacementRows.class);
    return table.shards().stream().map(ClusterShard::of).toList();
  }

  private static ClusterShard of(PlacementRows.Row row) {
    return new ClusterShard(row.shard(), row.of(), row.holders());
  }

  /** Asks about every shard, and starts again if one was split meanwhile. */
  public static <T> Map<ClusterShard, T> askAll(ClusterClient cluster, Question<T> question)
      throws IOException, InterruptedException {
    for (int tries = 1; ; tries++) {
      List<ClusterShard> shards = all(cluster);
      try {
        Map<ClusterShard, T> answers = new LinkedHashMap<>();
        for (ClusterShard shard : shards) {
          answers.put(shard, question.ask(shard.number));
        }
        if (!shards.equals(all(cluster))) {
          throw new IOException("keeps changing its shards; run the command again");
        }
        return answers;
      } catch (IOException e) {
        if (tries == TRIES || cluster.status().scaledOut() == null) {
          throw e;
        }
      }
      Pause.of(PAUSE);
    }
  }

  public boolean isOn(String node) {
    return holders.isEmpty() || holders.contains(node);
  }
}
