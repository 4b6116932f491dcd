package io.rafttsdb.node.query;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.rafttsdb.node.read.ShardView;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleBatch;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SummarizeHeadTest {

  @Test
  void valuesThatShardsShareAreCountedOnce() {
    List<SummarizeHead.Summary> summaries = new ArrayList<>();
    for (int number = 0; number < 3; number++) {
      Shard shard = new Shard();
      shard.configure(new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0));
      SampleBatch.Builder batch = new SampleBatch.Builder();
      for (int i = number; i < 12_000; i += 3) {
        batch
            .series(
                Labels.of("__name__", "m", "id", "" + i, "job", "j" + i % 7, "pod", "p" + i / 2))
            .sample(0, 0);
      }
      shard.append(batch.build());
      shard.publish(1);
      summaries.add(new SummarizeHead(3).run(new ShardView(shard, null), RequestBudget.UNLIMITED));
    }

    Cardinality merged = SummarizeHead.merge(summaries, 3, BudgetScope.unlimited());

    assertThat(merged.seriesByMetric()).containsExactly(new Cardinality.Count("m", 12_000));
    assertThat(merged.valuesByLabel().get(0).value()).isCloseTo(12_000, withinPercentage(10));
    assertThat(merged.valuesByLabel().get(1).value()).isCloseTo(6_000, withinPercentage(10));
    assertThat(merged.valuesByLabel().get(2)).isEqualTo(new Cardinality.Count("job", 7));
  }
}
