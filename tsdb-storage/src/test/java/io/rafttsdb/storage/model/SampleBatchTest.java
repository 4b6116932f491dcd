package io.rafttsdb.storage.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.model.MetricMetadata.MetricType;
import io.rafttsdb.storage.model.NativeHistogram.CounterResetHint;
import io.rafttsdb.storage.model.SampleBatch.Sender;
import org.junit.jupiter.api.Test;

class SampleBatchTest {

  /** A pooled decoder builds the next request while the leader has yet to apply the last one. */
  @Test
  void aBatchDoesNotChangeWhenItsBuilderIsUsedAgain() {
    SampleBatch.Builder reused = new SampleBatch.Builder();
    SampleBatch plain = addPlain(reused).build();
    SampleBatch full = addEverything(reused, 1).build();
    var _ = addEverything(addPlain(reused), 2).build();

    assertThat(plain).isEqualTo(addPlain(new SampleBatch.Builder()).build());
    assertThat(full).isEqualTo(addEverything(new SampleBatch.Builder(), 1).build());
  }

  private static SampleBatch.Builder addPlain(SampleBatch.Builder batch) {
    return batch.series(7).sample(1000, 1);
  }

  private static SampleBatch.Builder addEverything(SampleBatch.Builder batch, int number) {
    return batch
        .series(Labels.of("__name__", "m" + number))
        .sender(new Sender(new HaSender("c", "r" + number), false))
        .sample(number, 0)
        .asStart()
        .histogram(number + 1, IntegerHistogram.stale(CounterResetHint.UNKNOWN))
        .exemplar(new Exemplar(Labels.of("trace_id", "t"), number, 0))
        .metadata(new MetricMetadata("m" + number, MetricType.GAUGE, "", ""));
  }
}
