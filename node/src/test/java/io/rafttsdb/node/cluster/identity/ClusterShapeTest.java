package io.rafttsdb.node.cluster.identity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.node.cluster.identity.Identity.ClusterShape;
import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.config.ConfigReader;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.config.ShardCounts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ClusterShapeTest {

  private static final ClusterShape SHAPE = new ClusterShape(7_200_000, 4);

  @TempDir Path directory;

  private NodeConfig config(String text) throws Exception {
    Path file = directory.resolve("node.conf");
    Files.writeString(file, "raft-tsdb { " + text + " }");
    return ConfigReader.read(file, Map.of());
  }

  @Test
  void aNewClusterUsesTheConfiguredShapeAndDefaultsToOneShard() throws Exception {
    assertThat(ClusterShape.of(config(""))).isEqualTo(new ClusterShape(7_200_000, 1));
    assertThat(ClusterShape.of(config("shards = 4, storage.min-block-duration = 2h")))
        .isEqualTo(SHAPE);
  }

  @Test
  void theShapeCannotChangeAfterBootstrap() throws Exception {
    assertThat(SHAPE.refusal(config(""))).isEmpty();
    assertThat(SHAPE.refusal(config("shards = 4"))).isEmpty();
    assertThat(SHAPE.refusal(config("shards = 24"))).as("after a scale-out").isEmpty();
    assertThat(SHAPE.refusal(config("shards = 2")).orElseThrow().reason())
        .isEqualTo(
            "shards is 2, but the cluster was created with 4, which cannot be reduced;"
                + " remove the setting or use that value");
    assertThat(SHAPE.refusal(config("storage.min-block-duration = 1h")).orElseThrow().reason())
        .contains("min-block-duration is 1h");
  }

  @Test
  void coordinatorAndMemberMustHaveTheSameShape() {
    assertThat(SHAPE.disagreement(new ClusterShape(7_200_000, 4))).isEmpty();
    assertThat(SHAPE.disagreement(new ClusterShape(7_200_000, 1)).orElseThrow().reason())
        .isEqualTo(
            "its configuration has 4 shards, the coordinator's 1; make it equal on every node");
    assertThat(SHAPE.disagreement(new ClusterShape(1000, 4)).orElseThrow().reason())
        .contains("min-block-duration");
  }

  @Test
  void invalidShapesAreRejected() {
    for (String shards : new String[] {"0", "97", "many"}) {
      assertThatThrownBy(() -> config("shards = " + shards))
          .isInstanceOf(ConfigError.class)
          .hasMessageContaining("shards");
    }
  }

  @Test
  void aClusterWithFewerCopiesIsCreatedWithOneShardAndRemembersItsGoal() throws Exception {
    ClusterShape shape = ClusterShape.of(config("shards = 24, replicas = 3"));

    assertThat(shape.shards()).isEqualTo(1);
    assertThat(ClusterShape.from(shape.in(new CheckedText("identity"))).counts())
        .isEqualTo(new ShardCounts(24, 3));
    assertThat(SHAPE.disagreement(shape).orElseThrow().reason())
        .contains("replicas = all, the coordinator's 3");
    assertThat(ClusterShape.of(config("shards = 4, replicas = all"))).isEqualTo(SHAPE);
  }
}
