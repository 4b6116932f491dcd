package io.rafttsdb.node.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.node.placement.SimulatedCluster;
import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.PlacementFormat;
import io.rafttsdb.storage.api.KeyValue;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PlacementSettingsTest {
  private final Survey three = new SimulatedCluster(1, 3, 4, 3).survey();

  @Test
  void settingsAndZonesSurviveTheTablesFormat() {
    Map<String, String> texts =
        Map.of("replicas", "all", "balance", "off", "replace_after", "never", "move_rate", "8MB");
    Placement changed =
        PlacementSettings.changed(three.table(), three.members(), texts)
            .withZones(Map.of("n0-a", "east"));
    assertThat(SettingsTable.texts(changed)).isEqualTo(texts);
    assertThat(
            PlacementFormat.read(
                new KeyValue(KeyValue.PLACEMENT_KEY, PlacementFormat.write(changed), 1)))
        .isEqualTo(changed);
  }

  @ParameterizedTest
  @CsvSource({
    "replicas, 4, expected 3",
    "replicas, 5, add nodes",
    "balance, maybe, on or off",
    "replace_after, 1s, at least 10s",
    "move_rate, 0B, 1MB to"
  })
  void aRefusalNamesTheSetting(String name, String value, String reason) {
    assertThatThrownBy(
            () -> PlacementSettings.changed(three.table(), three.members(), Map.of(name, value)))
        .hasMessageStartingWith(name + ": ")
        .hasMessageContaining(reason);
  }

  @Test
  void withoutATableOnlyTheDefaultsAreAccepted() {
    Placement none = Placement.initial(three.table().clusterId(), 1, three.members());
    Map<String, String> defaults =
        Map.of("replicas", "all", "balance", "on", "replace_after", "30m", "move_rate", "64MB");
    assertThat(SettingsTable.texts(none)).isEqualTo(defaults);
    assertThat(PlacementSettings.changed(none, three.members(), defaults)).isEqualTo(none);
    for (Map<String, String> change : List.of(Map.of("replicas", "3"), Map.of("balance", "off"))) {
      assertThatThrownBy(() -> PlacementSettings.changed(none, three.members(), change))
          .hasMessageContaining("raft-tsdb scale-out");
    }
  }
}
