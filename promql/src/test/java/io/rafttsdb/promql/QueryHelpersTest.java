package io.rafttsdb.promql;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.eval.QueryHelpers;
import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.promql.value.QueryException.QueryCanceled;
import io.rafttsdb.promql.value.QueryResult;
import io.rafttsdb.promql.value.Value;
import io.rafttsdb.promql.value.Value.Points;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.testing.SeededTest;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** With helpers a query answers and fails as it does without, and none reads on when it is over. */
class QueryHelpersTest {

  private static final int HELPERS = 3;
  private static final int QUERIES = 16;
  private static final int STEPS = 2_000;

  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          HELPERS, HELPERS, 1, TimeUnit.MINUTES, new ArrayBlockingQueue<>(HELPERS));
  private final QueryHelpers helpers = new QueryHelpers(HELPERS, threads);
  private final Set<Feature> features = EnumSet.allOf(Feature.class);
  private final PromQl alone = new PromQl(QueryLimits.DEFAULT, features);
  private final PromQl helped = new PromQl(QueryLimits.DEFAULT, features, helpers);

  @AfterEach
  void end() {
    threads.shutdownNow();
  }

  @SeededTest(5)
  void randomQueriesAnswerTheSame(long seed) {
    MemorySource source = RandomData.source(seed);
    RandomQueries queries = new RandomQueries(seed);
    for (int i = 0; i < QUERIES; i++) {
      String query = i == 0 ? "rate({__name__=~\"..+\"}[2m])" : queries.vector(1 + i % 3);
      assertThat(outcome(helped, query, source)).as(query).isEqualTo(outcome(alone, query, source));
    }
    assertThat(helpers.started()).isPositive();
  }

  private static String outcome(PromQl engine, String query, SeriesSource source) {
    Expr expr = engine.parse(query);
    try {
      return text(engine.range(expr, 300_000, 300_000 + (STEPS - 1) * 1_000L, 1_000, source));
    } catch (RuntimeException e) {
      return e.toString();
    }
  }

  private static String text(QueryResult result) {
    StringBuilder text = new StringBuilder();
    for (Points points : ((Value.Matrix) result.value()).series()) {
      text.append(points).append('\n');
      for (int i = 0; points.hasHistograms() && i < points.count(); i++) {
        text.append(points.histogram(i)).append(' ');
      }
    }
    return text.append(result.warnings())
        .append(result.infos())
        .append(Arrays.toString(result.stats().samplesPerStep()))
        .append(result.stats().peakSamples())
        .toString();
  }

  @Test
  void aSeriesThatCannotBeReadFailsTheQueryInItsTurn() throws InterruptedException {
    Watched source =
        new Watched(number -> {
          if (number >= 150) {
            throw new IllegalStateException("series " + number + " can't be read");
          }
        });
    assertThat(outcome(helped, "sum(rate(x[1m]))", source))
        .isEqualTo("java.lang.IllegalStateException: series 150 can't be read");
    assertNobodyReadsOn(source);
  }

  @Test
  void aCancelledQueryLeavesNoHelperBehind() throws InterruptedException {
    Thread asking = Thread.currentThread();
    Watched source =
        new Watched(number -> {
          if (number == 150) {
            asking.interrupt();
          }
        });
    String outcome = outcome(helped, "sum(rate(x[1m]))", source);
    assertThat(Thread.interrupted()).isTrue();
    assertThat(outcome).isEqualTo(new QueryCanceled().toString());
    assertNobodyReadsOn(source);
  }

  private void assertNobodyReadsOn(Watched source) throws InterruptedException {
    source.isOver = true;
    threads.shutdown();
    assertThat(threads.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
    assertThat(helpers.started()).isPositive();
    assertThat(source.wasReadOn).isFalse();
  }

  /** A hundred series that are not to be read any more once the query is over. */
  private static final class Watched implements SeriesSource {
    private final IntConsumer beforeReading;
    private volatile boolean isOver;
    private volatile boolean wasReadOn;

    Watched(IntConsumer beforeReading) {
      this.beforeReading = beforeReading;
    }

    @Override
    public List<List<SeriesView>> select(List<Selection> selections) {
      return List.of(IntStream.range(100, 200).mapToObj(this::view).toList());
    }

    private SeriesView view(int number) {
      long[] times = LongStream.range(0, STEPS).map(i -> 300_000 + i * 1_000).toArray();
      Labels labels = Labels.of("__name__", "x", "n", String.valueOf(number));
      SeriesView view = MemorySource.view(labels, times, new long[times.length]);
      return new SeriesView() {
        @Override
        public Labels labels() {
          return labels;
        }

        @Override
        public SampleCursor samples() {
          beforeReading.accept(number);
          return watched(view.samples());
        }
      };
    }

    private SampleCursor watched(SampleCursor samples) {
      return new SampleCursor() {
        @Override
        public boolean next() {
          wasReadOn |= isOver;
          return samples.next();
        }

        @Override
        public boolean seek(long timestampMs) {
          wasReadOn |= isOver;
          return samples.seek(timestampMs);
        }

        @Override
        public long timestampMs() {
          return samples.timestampMs();
        }

        @Override
        public long valueBits() {
          return samples.valueBits();
        }
      };
    }
  }
}
