package io.rafttsdb.cli.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.text.JsonObject;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;

final class PlacementOutputTest {

  @Test
  void aMoveShowsItsProgressAndTheChildOfASplitIsPausedRatherThanBroken() throws IOException {
    String json =
        """
        {"replicas": "3", "leader": "a", "nodes": [],
         "shards": [{"shard": 7, "piece": 0, "of": 2, "leader": null, "paused": true, "copies": 0,
                     "wantedCopies": 3, "replicas": [{"node": "a", "state": "splitting"}]}],
         "moves": [{"shard": 2, "from": ["a"], "to": "d", "step": "copying", "copiedBytes": 100,
                    "totalBytes": 400, "secondsLeft": 30, "problem": ""}]}
        """;
    StringWriter text = new StringWriter();

    new PlacementOutput(JsonObject.parse(json.getBytes(UTF_8))).print(new PrintWriter(text));

    assertThat(text.toString())
        .containsPattern("2 +a +d +100 B of 400 B +about 30 ?s +copying")
        .contains("a (splitting)", "Shard 7: writes are paused for a split")
        .doesNotContain("no leader", "because");
  }
}
