package io.rafttsdb.promql;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.rafttsdb.promql.ast.AggregateOp;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.ValueType;
import io.rafttsdb.promql.eval.QueryHelpers;
import io.rafttsdb.promql.function.Function;
import io.rafttsdb.promql.function.Function.Signature;
import io.rafttsdb.promql.function.Functions;
import io.rafttsdb.promql.function.Functions.Types;
import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.promql.value.QueryException;
import io.rafttsdb.promql.value.QueryResult;
import io.rafttsdb.storage.model.BucketLayout;
import io.rafttsdb.storage.model.BucketLayout.BucketSpans;
import io.rafttsdb.storage.model.FloatHistogram;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.NativeHistogram.CounterResetHint;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleKind;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A process with a small heap that asks for more than fits into it, by every aggregation, operator
 * and function that sees whole vectors: over many steps, of many series at one, and of many
 * short-lived series. Its series are made as they are read and take no memory. It prints what is
 * wrong, a line each.
 */
final class SmallHeap {

  static final String HEAP = "-Xmx24m";

  /** What queries may have of it. */
  private static final long MEMORY_BYTES = 7 << 20;

  private static final long STEP_MS = 15_000;

  /** With either number of series more than the heap: what is held without asking must not fit. */
  private static final int STEPS = 1_000;

  private static final int SERIES_OF_RANGES = 4_000;
  private static final int SERIES_OF_INSTANTS = 150_000;

  /** So many series have only two samples each, far apart. */
  private static final int SHORT_LIVED_SERIES = 40_000;

  /** These hold no more than a few columns, whatever they read. */
  private static final List<String> THRIFTY =
      List.of("sum(m)", "count by (le) (m)", "max(rate(m[5m]))", "scalar(m)", "sum(m * 2)");

  private final AtomicLong reserved = new AtomicLong();
  private final PromQl engine;

  private SmallHeap(QueryHelpers helpers) {
    engine = new PromQl(QueryLimits.DEFAULT, EnumSet.allOf(Feature.class), helpers);
  }

  /** Thrown in place of the node's refusal. */
  private static final class Refused extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Refused() {
      super("no memory", null, false, false);
    }
  }

  private final RequestBudget memory =
      new RequestBudget() {
        @Override
        public void charge(long bytes) {
          if (reserved.addAndGet(bytes) > MEMORY_BYTES) {
            reserved.addAndGet(-bytes);
            throw new Refused();
          }
        }

        @Override
        public void release(long bytes) {
          reserved.addAndGet(-bytes);
        }

        @Override
        public void checkDeadline() {}
      };

  public static void main(String[] args) {
    try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
      SmallHeap process = new SmallHeap(new QueryHelpers(1, thread));
      List<String> queries = queries();
      queries.forEach(process::ask);
      THRIFTY.forEach(process::askForLittle);
      System.out.println(queries.size() + " queries were asked");
    }
  }

  private void ask(String query) {
    try {
      boolean _ = isAnswered(query, SERIES_OF_RANGES, STEPS);
      boolean _ = isAnswered(query, SERIES_OF_INSTANTS, 1);
      boolean _ = isAnswered(query, SHORT_LIVED_SERIES, STEPS);
    } catch (OutOfMemoryError e) {
      System.out.println("takes more memory than it asks for: " + query);
    }
  }

  private void askForLittle(String query) {
    if (!isAnswered(query, SERIES_OF_RANGES, STEPS)) {
      System.out.println("asks for more memory than it takes: " + query);
    }
  }

  private boolean isAnswered(String query, int series, int steps) {
    reserved.set(0);
    Expr expr = engine.parse(query);
    boolean isVector = Types.of(expr) != ValueType.RANGE_VECTOR;
    SeriesSource source = selections -> selections.stream().map(s -> select(s, series)).toList();
    QueryLimits limits = QueryLimits.DEFAULT;
    try {
      QueryResult result =
          steps > 1 && isVector
              ? engine.range(expr, 0, (steps - 1) * STEP_MS, STEP_MS, source, limits, memory)
              : engine.instant(expr, steps * STEP_MS, source, limits, memory);
      return result.stats().resultBytes() <= reserved.get();
    } catch (Refused | QueryException e) {
      return false; // what is wrong with a query may show only after all was read
    }
  }

  /** One for all that work on a point, or on a range of a series, by itself. */
  private static final Set<String> ALIKE = Set.of("round", "rate", "last_over_time");

  private static boolean isWanted(String function) {
    return Functions.of(function) instanceof Function.Special || ALIKE.contains(function);
  }

  private static List<String> queries() {
    List<String> queries =
        new ArrayList<>(
            List.of(
                "m",
                "-m",
                "h",
                "-h",
                "{__name__=~\"m\"} + 1", // may become equal without names: all are held
                "timestamp({__name__=~\"m\"})",
                "m[5h]",
                "h[5h]",
                "m[5h:15s]",
                "sum by (id, le) (h)",
                "avg by (id, le) (h)",
                "histogram_quantile(0.9, h)",
                "h + on (id, le) h",
                "m * on (id, le) group_left () m",
                "m or label_replace(m, \"x\", \"y\", \"\", \"\")",
                "m smoothed",
                "increase(m[5h] smoothed)",
                "h </ 2",
                "m + on (id, le) fill (0) m",
                "m or m or label_replace(m, \"x\", \"y\", \"\", \"\")",
                "max_over_time(m[5h])",
                "max_over_time(sum by (id) (m)[5h:15s])"));
    for (String name : Functions.names()) {
      Signature signature = Functions.of(name).signature();
      if (name.equals("info")) {
        queries.add("info(m, {__name__=\"m\"})");
        queries.add("info(m, {__name__=\"i\"})");
      } else if (isWanted(name)) {
        int count = Math.max(signature.argumentsMin(), Math.min(1, signature.argumentsMax()));
        queries.add(
            IntStream.range(0, count)
                .mapToObj(i -> argument(signature.argument(i)))
                .collect(Collectors.joining(", ", name + "(", ")")));
      }
    }
    for (AggregateOp op : AggregateOp.values()) {
      ValueType parameter = op.parameterType();
      String first = parameter == null ? "" : argument(parameter) + ", ";
      queries.add(op.word() + " by (id, le) (" + first + "m)");
      queries.add(op.word() + "(" + first + "m)");
    }
    for (String op : List.of("+", "<=", "and", "or", "unless")) {
      queries.add("m " + op + " m");
    }
    return queries;
  }

  private static String argument(ValueType type) {
    return switch (type) {
      case SCALAR -> "0.5";
      case STRING -> "\"a\"";
      case INSTANT_VECTOR -> "m";
      case RANGE_VECTOR -> "m[5m]";
    };
  }

  private static List<SeriesView> select(Selection selection, int count) {
    String name = selection.matchers().getFirst().value();
    return new AbstractList<>() {
      @Override
      public SeriesView get(int index) {
        return new MadeSeries(
            labels(name, index),
            name.equals("h"),
            count == SHORT_LIVED_SERIES ? STEPS / 2 : 1,
            index);
      }

      @Override
      public int size() {
        return count;
      }
    };
  }

  /** In order, as all numbers have as many digits. */
  private static Labels labels(String name, int series) {
    String id = Integer.toString(10_000_000 + series);
    String text =
        "\10__name__\1" + name + "\2id\10" + id + "\10instance\1a\3job\1b\2le\1" + series % 10;
    return Labels.ofCanonical(text.getBytes(US_ASCII));
  }

  private record MadeSeries(Labels labels, boolean isHistogram, int period, int index)
      implements SeriesView {
    @Override
    public SampleCursor samples() {
      return new MadeSamples(isHistogram, period, index % period);
    }
  }

  /** A sample once in a period of steps, rising. */
  private static final class MadeSamples implements SampleCursor {
    private static final NativeHistogram HISTOGRAM =
        new FloatHistogram(
            BucketLayout.exponential(0, 0, BucketSpans.of(0, 4), BucketSpans.NONE),
            CounterResetHint.UNKNOWN,
            Double.doubleToRawLongBits(4),
            0,
            Double.doubleToRawLongBits(4),
            new long[] {
              Double.doubleToRawLongBits(1),
              Double.doubleToRawLongBits(1),
              Double.doubleToRawLongBits(1),
              Double.doubleToRawLongBits(1)
            },
            new long[0]);

    private final boolean isHistogram;
    private final int period;
    private final int first;
    private long step = -1;

    MadeSamples(boolean isHistogram, int period, int first) {
      this.period = period;
      this.first = first;
      this.isHistogram = isHistogram;
    }

    @Override
    public boolean next() {
      step = step < 0 ? first : Math.min(step + period, STEPS);
      return step < STEPS;
    }

    @Override
    public boolean seek(long timestampMs) {
      long wanted = Math.max(Math.ceilDiv(timestampMs, STEP_MS), Math.max(step, 0));
      step = Math.min(wanted + Math.floorMod(first - wanted, period), STEPS);
      return step < STEPS;
    }

    @Override
    public long timestampMs() {
      return step * STEP_MS;
    }

    @Override
    public SampleKind kind() {
      return isHistogram ? SampleKind.FLOAT_HISTOGRAM : SampleKind.FLOAT;
    }

    @Override
    public long valueBits() {
      return Double.doubleToRawLongBits((double) step);
    }

    @Override
    public NativeHistogram histogram() {
      return HISTOGRAM;
    }
  }
}
