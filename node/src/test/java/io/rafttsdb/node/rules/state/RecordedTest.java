package io.rafttsdb.node.rules.state;

import static io.rafttsdb.storage.model.RequestBudget.UNLIMITED;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.command.CommandCodec;
import io.rafttsdb.node.rules.state.Recorded.Result;
import io.rafttsdb.node.shard.SeriesRoutes;
import io.rafttsdb.promql.SeriesSource;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleCursor.SequentialCursor;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** What a group has recorded, over what is stored. */
final class RecordedTest {

  private static final Labels M = Labels.of("__name__", "m");
  private static final Labels N = Labels.of("__name__", "n");

  /** A stored series, whose values are its times. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Stored(Labels labels, long... timesMs) implements SeriesView {
    @Override
    public SampleCursor samples() {
      return new SequentialCursor() {
        private int at = -1;

        @Override
        public boolean next() {
          at = Math.min(at + 1, timesMs.length);
          return isOnSample();
        }

        @Override
        public boolean isOnSample() {
          return at >= 0 && at < timesMs.length;
        }

        @Override
        public long timestampMs() {
          return timesMs[at];
        }

        @Override
        public long valueBits() {
          return timesMs[at];
        }
      };
    }
  }

  private static Selection of(String metric, long minMs, long maxMs) {
    return new Selection(
        List.of(new Matcher(Matcher.Type.EQUAL, Labels.METRIC_NAME, metric)), minMs, maxMs);
  }

  /** Of all series each, as time and bits. */
  private static List<List<Long>> read(SeriesSource source, Selection selection) {
    List<List<Long>> all = new ArrayList<>();
    for (SeriesView series : source.select(List.of(selection)).getFirst()) {
      List<Long> samples = new ArrayList<>();
      SampleCursor cursor = series.samples();
      while (cursor.next()) {
        samples.add(cursor.timestampMs());
        samples.add(cursor.valueBits());
      }
      all.add(samples);
    }
    return all;
  }

  private static void record(Recorded recorded, Labels labels, long bits) {
    Recorded.Draft draft = recorded.new Draft(0, UNLIMITED);
    assertThat(draft.add(labels, new Result(bits, null))).isTrue();
    int _ = draft.record();
  }

  @Test
  void theEstimatedSizeIsCloseToTheEncodedOne() {
    Recorded recorded = new Recorded(1_800_000_000_000L, SeriesRoutes.initial(1));
    Recorded.Draft draft = recorded.new Draft(0, UNLIMITED);
    for (int i = 0; i < 300; i++) {
      var _ = draft.add(Labels.of("__name__", "m", "a", "x".repeat(i + 1)), Result.of(i));
    }
    int _ = draft.record();
    SampleBatch batch = Objects.requireNonNull(recorded.byShard().batches().get(0));
    long encoded = CommandCodec.encodeRequest(batch).length;
    assertThat(draft.total().firstBytes()).isBetween(encoded, encoded + batch.rowCount());
  }

  @Test
  void resultsAreMergedInOrderWithStoredSamples() {
    Recorded recorded = new Recorded(20, SeriesRoutes.initial(1));
    record(recorded, M, 7);
    record(recorded, M, 8);
    Selection selection = of("m", 0, 100);
    List<SeriesView> none = List.of();

    assertThat(read(recorded.over(asked -> List.of(none), UNLIMITED), selection))
        .containsExactly(List.of(20L, 7L));
    for (long[] stored : new long[][] {{10, 30}, {10, 20, 30}}) {
      SeriesSource storage = asked -> List.of(List.of(new Stored(M, stored)));
      assertThat(read(recorded.over(storage, UNLIMITED), selection))
          .containsExactly(List.of(10L, 10L, 20L, 7L, 30L, 30L));
    }
    SeriesSource other = asked -> List.of(List.of(new Stored(N, 5)));
    assertThat(read(recorded.over(other, UNLIMITED), of("n", 0, 100)))
        .containsExactly(List.of(5L, 5L));
    assertThat(read(recorded.over(asked -> List.of(none), UNLIMITED), of("m", 21, 100))).isEmpty();
  }

  @Test
  void seriesThatAreNoLongerRecordedGoStale() {
    Recorded recorded = new Recorded(20, SeriesRoutes.initial(1));
    record(recorded, M, 7);
    recorded.end(Set.of(M, N), UNLIMITED);
    SampleBatch batch = Objects.requireNonNull(recorded.byShard().batches().get(0));
    assertThat(batch.valueBits(0)).isEqualTo(7);
    assertThat(batch.valueBits(1)).isEqualTo(Samples.STALE);
  }
}
