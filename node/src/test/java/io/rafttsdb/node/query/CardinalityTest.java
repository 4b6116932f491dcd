package io.rafttsdb.node.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.query.Cardinality.Count;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CardinalityTest {

  private static Shard shard(Labels... series) {
    Shard shard = new Shard();
    shard.configure(new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0));
    SampleBatch.Builder batch = new SampleBatch.Builder();
    for (Labels each : series) {
      batch.series(each).sample(1_700_000_000_000L, 0);
    }
    shard.append(batch.build());
    shard.publish(1);
    return shard;
  }

  @Test
  void countsAreSummedAcrossShards() {
    Shard first =
        shard(
            Labels.of("__name__", "up", "job", "api", "n", "1"),
            Labels.of("__name__", "up", "job", "db", "n", "2"));
    Shard second =
        shard(
            Labels.of("__name__", "up", "job", "api", "n", "22"),
            Labels.of("__name__", "down", "job", "api"));
    Cardinality counted =
        Cardinality.of(
            List.of(first.labelCounts(), second.labelCounts()), 10, BudgetScope.unlimited());

    assertThat(counted.pairCount()).isEqualTo(7);
    assertThat(counted.seriesByMetric()).containsExactly(new Count("up", 3), new Count("down", 1));
    assertThat(counted.valuesByLabel())
        .containsExactly(new Count("n", 3), new Count("__name__", 2), new Count("job", 2));
    assertThat(counted.bytesByLabel())
        .containsExactly(new Count("__name__", 50), new Count("job", 31), new Count("n", 13));
    assertThat(counted.seriesByPair())
        .containsExactly(
            new Count("__name__=up", 3),
            new Count("job=api", 3),
            new Count("__name__=down", 1),
            new Count("job=db", 1),
            new Count("n=1", 1),
            new Count("n=2", 1),
            new Count("n=22", 1));
  }

  @Test
  void onlyTheLargestAreReported() {
    Labels[] series =
        IntStream.range(0, 100)
            .mapToObj(i -> Labels.of("__name__", "m" + i % 7, "n", String.valueOf(i)))
            .toArray(Labels[]::new);
    Cardinality counted =
        Cardinality.of(List.of(shard(series).labelCounts()), 2, BudgetScope.unlimited());

    assertThat(counted.pairCount()).isEqualTo(107);
    assertThat(counted.seriesByMetric()).containsExactly(new Count("m0", 15), new Count("m1", 15));
    assertThat(counted.seriesByPair()).hasSize(2);
    assertThat(counted.valuesByLabel())
        .containsExactly(new Count("n", 100), new Count("__name__", 7));
  }
}
