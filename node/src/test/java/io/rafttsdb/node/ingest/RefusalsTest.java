package io.rafttsdb.node.ingest;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.AppendResult.Applied;
import io.rafttsdb.storage.api.AppendResult.Attached;
import io.rafttsdb.storage.api.AppendResult.Reason;
import io.rafttsdb.storage.api.AppendResult.Refused;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RefusalsTest {

  @Test
  void aStartZeroIsNeitherListedNorCounted() {
    SampleBatch.Builder batch = new SampleBatch.Builder().series(Labels.of("__name__", "a"));
    batch.sample(1000, 0).asStart().sample(2000, 1);
    List<Refused> both =
        List.of(new Refused(0, 0, Reason.METRIC_LIMIT), new Refused(0, 1, Reason.METRIC_LIMIT));
    Refusals refusals = new Refusals();

    refusals.addAll(
        new Applied(0, 0, 2, 0, both, Attached.NONE, new BitSet()), batch.build(), new Shard());

    assertThat(refusals.count()).isEqualTo(1);
    assertThat(refusals.text()).contains("timestamp=2000").doesNotContain("timestamp=1000", "more");
  }

  @Test
  void aSeriesThatIsRefusedIsNotNew() {
    SampleBatch.Builder batch = new SampleBatch.Builder().series(Labels.of("__name__", "a"));
    batch.sample(1000, 1);
    Applied judged = new Applied(0, 0, 1, List.of(new Refused(0, 0, Reason.SERIES_LIMIT)));
    Refusals refusals = new Refusals();

    refusals.addAll(judged, batch.build(), new Shard());

    assertThat(refusals.receipt().newSeries()).isZero();
  }
}
