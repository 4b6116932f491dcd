package io.rafttsdb.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.cluster.moves.PlacementDetails;
import io.rafttsdb.node.text.JsonRecords;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;

final class PlacementOutputTest {

  @Test
  void aMoveShowsItsProgressAndTheChildOfASplitIsPausedRatherThanBroken() throws IOException {
    String json =
        """
        {"revision": 1, "replicas": "3", "leader": "a", "nodes": [],
         "shards": [{"shard": 7, "piece": 0, "of": 2, "leader": null, "paused": true, "copies": 0,
                     "wanted": [], "holders": [], "series": 0, "headBytes": 0, "blockBytes": 0,
                     "inheritedBlocks": 0, "whyMissing": "", "wantedCopies": 3,
                     "replicas": [{"node": "a", "state": "splitting", "leaving": false}]}],
         "moves": [{"shard": 2, "from": ["a"], "to": "d", "step": "copying", "copiedBytes": 100,
                    "totalBytes": 400, "secondsLeft": 30, "problem": ""}]}
        """;
    StringWriter text = new StringWriter();

    new PlacementOutput(JsonRecords.read(json, PlacementDetails.class))
        .print(new PrintWriter(text));

    assertThat(text.toString())
        .containsPattern("2 +a +d +100 B of 400 B +about 30 ?s +copying")
        .contains("a (splitting)", "Shard 7: writes are paused for a split")
        .doesNotContain("no leader", "because");
  }
}
