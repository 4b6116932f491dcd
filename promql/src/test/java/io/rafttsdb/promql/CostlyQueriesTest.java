package io.rafttsdb.promql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import com.sun.management.ThreadMXBean;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Printer;
import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.QueryException.InvalidQuery;
import io.rafttsdb.promql.value.QueryException.QueryLimitExceeded;
import io.rafttsdb.promql.value.SparseCounts;
import io.rafttsdb.promql.value.Value;
import io.rafttsdb.storage.model.BucketLayout;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.NativeHistogram.CounterResetHint;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleKind;
import io.rafttsdb.storage.model.SeriesView;
import java.lang.management.ManagementFactory;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Small queries that cost much are answered in little memory, or stopped before they take it. */
class CostlyQueriesTest {

  private static final long MEMORY_BYTES = 8 << 20;

  /** The series have a sample each second up to this time, 30 days after 1970 began. */
  private static final long END_MS = 30 * 86_400_000L;

  private final PromQl engine = new PromQl(QueryLimits.DEFAULT, EnumSet.allOf(Feature.class));
  private final Small request = new Small();

  private static final class Refused extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /** Its deadline is a number of checks. */
  private static final class Small implements RequestBudget {
    long bytesLeft = MEMORY_BYTES;
    int checksLeft = Integer.MAX_VALUE;

    @Override
    public void charge(long bytes) {
      if (bytes > bytesLeft) {
        throw new Refused();
      }
      bytesLeft -= bytes;
    }

    @Override
    public void release(long bytes) {
      bytesLeft += bytes;
    }

    @Override
    public void checkDeadline() {
      if (checksLeft-- <= 0) {
        throw new CancellationException();
      }
    }
  }

  private Value instant(String query) {
    Expr expr = engine.parse(query, request);
    return engine.instant(expr, END_MS, SOURCE, QueryLimits.DEFAULT, request).value();
  }

  private double number(String query) {
    return ((Value.Vector) instant(query)).elements().getFirst().value();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          rate(floats[10d])                                  | 1
          max_over_time(floats[10d])                         | 2592000
          count_over_time(floats[10d])                       | 864000
          deriv(floats[10d])                                 | 1
          histogram_count(increase(histograms[3h]))          | 0
          histogram_count(sum_over_time(histograms[3h]))     | 1728000
          """)
  void aLongRangeIsAnsweredWithoutBeingHeld(String query, double expected) {
    assertThat(number(query)).isCloseTo(expected, within(1e-9));
  }

  @Test
  void theLongRangesOfARangeQueryAreNotHeldEither() {
    Expr expr = engine.parse("histogram_count(rate(histograms[3h]))");
    Value value =
        engine
            .range(expr, END_MS - 99_000, END_MS, 1_000, SOURCE, QueryLimits.DEFAULT, request)
            .value();
    assertThat(((Value.Matrix) value).series().getFirst().count()).isEqualTo(100);
  }

  static Stream<String> tooLarge() {
    return Stream.of(
        "floats[30d]",
        "histograms[1d]",
        "quantile_over_time(0.5, floats[30d])",
        "mad_over_time(histograms[1d])",
        "rate(histograms[1d] anchored)",
        "count_over_time(bounds[1h:1s])",
        "max_over_time(vector(1)[100d:1s])",
        "max_over_time(histogram_quantiles(floats, \"q\", time() / 1e7)[12h:1s])",
        nested("label_join(%s, \"a\", \"\"" + ", \"a\"".repeat(10) + ")"),
        nested("label_replace(%s, \"a\", \"" + "$1".repeat(10) + "\", \"a\", \"(.*)\")"),
        list("a=~\"[a-z]{1000}%d\"", 1_000, "m{", "}"),
        list("l%d", 80_000, "sum by (", ") (m)"));
  }

  private static String nested(String call) {
    String query = "label_replace(vector(1), \"a\", \"xxxxxxxx\", \"\", \"\")";
    for (int i = 0; i < 9; i++) {
      query = call.formatted(query);
    }
    return query;
  }

  private static String list(String element, int count, String before, String after) {
    return IntStream.range(0, count)
        .mapToObj(element::formatted)
        .collect(Collectors.joining(",", before, after));
  }

  /** The bound allows for garbage; most of these would take over a hundred megabytes. */
  @ParameterizedTest(name = "{index}")
  @MethodSource("tooLarge")
  void whatDoesNotFitIsRefusedBeforeItIsAllocated(String query) {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long beforeBytes = threads.getCurrentThreadAllocatedBytes();
    assertThatThrownBy(() -> instant(query)).isInstanceOf(Refused.class);
    assertThat(threads.getCurrentThreadAllocatedBytes() - beforeBytes).isLessThan(6 * MEMORY_BYTES);
  }

  @Test
  void aLabelValueHasALimitWhateverTheMemory() {
    request.bytesLeft = Long.MAX_VALUE;
    assertThatThrownBy(
            () -> instant(nested("label_join(%s, \"a\", \"\"" + ", \"a\"".repeat(10) + ")")))
        .isInstanceOf(QueryLimitExceeded.class)
        .hasMessageStartingWith("label_join() would make a label value that exceeds the limit of");
  }

  @Test
  void theTextOfAFormattedQueryIsCharged() {
    Expr expr = engine.parse("1e308+".repeat(99) + "1");
    request.bytesLeft = 100_000;
    assertThatThrownBy(() -> Printer.print(expr, request)).isInstanceOf(Refused.class);
  }

  static Stream<String> tooSlow() {
    String longValue =
        "label_replace(vector(1), \"a\", \"" + "a".repeat(30_000) + "\", \"\", \"\")";
    return Stream.of(
        "floats[30d]",
        "quantile_over_time(0.5, floats[30d])",
        "rate(histograms[1d])",
        "max_over_time(histogram_count(histograms * 2)[5h:1s])",
        "label_replace(" + longValue + ", \"b\", \"\", \"a\", \".*b\")");
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("tooSlow")
  void aSingleSeriesEndsAtTheDeadline(String query) {
    request.bytesLeft = Long.MAX_VALUE;
    request.checksLeft = 20;
    assertThatThrownBy(() -> instant(query)).isInstanceOf(CancellationException.class);
  }

  @Test
  void sortingByVeryManyLabelsNeedsNoDeepStack() {
    request.bytesLeft = Long.MAX_VALUE;
    String two = "vector(1) or label_replace(vector(2), \"a\", \"x\", \"\", \"\")";
    assertThat(number("sort_by_label_desc(" + two + ",\"b\"".repeat(50_000) + ")")).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"1_", "7"})
  void aVeryLongNumberIsAnError(String digits) {
    assertThatThrownBy(() -> engine.parse("0" + digits.repeat(400_000) + "1"))
        .isInstanceOf(InvalidQuery.class)
        .hasMessageEndingWith("value out of range");
  }

  @Test
  void aVeryLongBucketBoundIsReadInLinearTime() {
    request.bytesLeft = Long.MAX_VALUE;
    String bucket =
        "label_replace(vector(1), \"le\", \"" + "1".repeat(900_000) + "x\", \"\", \"\")";
    assertThat(((Value.Vector) instant("histogram_quantile(1, " + bucket + ")")).elements())
        .isEmpty();
  }

  /** Has one series of each name, whose samples are made as they are read. */
  private static final SeriesSource SOURCE =
      selections ->
          selections.stream()
              .map(each -> List.<SeriesView>of(series(each.matchers().getFirst().value())))
              .toList();

  private static SeriesView series(String name) {
    NativeHistogram histogram =
        switch (name) {
          case "histograms" -> histogram(3, 160, 0);
          case "bounds" -> histogram(BucketLayout.SCHEMA_CUSTOM, 1, 2_000);
          default -> null;
        };
    return new MadeSeries(Labels.of("__name__", name, "le", "+Inf"), histogram);
  }

  private static NativeHistogram histogram(int schema, int buckets, int bounds) {
    int[] indexes = IntStream.range(0, buckets).toArray();
    return new Histogram(
            schema,
            CounterResetHint.UNKNOWN,
            0,
            0,
            buckets,
            1,
            SparseCounts.of(indexes, IntStream.of(indexes).mapToDouble(_ -> 1).toArray()),
            SparseCounts.NONE,
            IntStream.range(0, bounds).asDoubleStream().toArray())
        .toStored();
  }

  private record MadeSeries(Labels labels, @Nullable NativeHistogram histogram)
      implements SeriesView {
    @Override
    public SampleCursor samples() {
      return new MadeSamples(histogram);
    }
  }

  /** Always the same histogram or, without one, the time in seconds. */
  private static final class MadeSamples implements SampleCursor {
    private final @Nullable NativeHistogram histogram;
    private long second = -1;

    MadeSamples(@Nullable NativeHistogram histogram) {
      this.histogram = histogram;
    }

    @Override
    public boolean next() {
      return ++second <= END_MS / 1000;
    }

    @Override
    public boolean seek(long timestampMs) {
      second = Math.max(Math.max(second, 0), Math.ceilDiv(timestampMs, 1000));
      return second <= END_MS / 1000;
    }

    @Override
    public long timestampMs() {
      return second * 1000;
    }

    @Override
    public long valueBits() {
      return Double.doubleToRawLongBits((double) second);
    }

    @Override
    public SampleKind kind() {
      return histogram == null ? SampleKind.FLOAT : histogram.kind();
    }

    @Override
    public NativeHistogram histogram() {
      return histogram == null ? SampleCursor.super.histogram() : histogram;
    }
  }
}
