package io.rafttsdb.node.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ShardedStorageTest {

  @Test
  void equalSelectionsShareTheViewsThatWereChargedOnce() {
    Shard shard = new Shard();
    shard.configure(new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0));
    shard.append(new SampleBatch.Builder().series(Labels.of("job", "a")).sample(1, 0).build());
    shard.publish(1);
    Selection all = new Selection(List.of(new Matcher(Matcher.Type.EQUAL, "job", "a")), 0, 1);

    try (ShardedStorage.Querier querier =
        new ShardedStorage(List.of(shard)).querier(RequestBudget.UNLIMITED)) {
      List<List<SeriesView>> found = querier.select(List.of(all, all));

      assertThat(found.get(1).getFirst()).isSameAs(found.get(0).getFirst());
    }
  }
}
