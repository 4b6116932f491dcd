package io.rafttsdb.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.ingest.RawHistogram;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.QueryLimits;
import io.rafttsdb.promql.SeriesSource;
import io.rafttsdb.promql.ast.AggregateOp;
import io.rafttsdb.promql.ast.BinaryOp;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Printer;
import io.rafttsdb.promql.function.Functions;
import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.promql.parse.ParseError;
import io.rafttsdb.promql.value.QueryException;
import io.rafttsdb.promql.value.QueryException.QueryLimitExceeded;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A query is refused with a place in its text, or its printed form parses to the same tree.
 * Evaluating it over a few series gives a result or a {@link QueryException}.
 */
final class PromQlTarget implements FuzzTarget {

  private static final Pattern SPAN = Pattern.compile("Span\\[[^]]*]");
  private static final QueryLimits LIMITS =
      new QueryLimits(20_000, Duration.ofSeconds(2), Duration.ofMinutes(5));
  private static final long STEP_MS = 60_000;
  private static final int SAMPLES = 6;

  private final PromQl engine = new PromQl(LIMITS, EnumSet.allOf(Feature.class));
  private final Shard shard = shard();

  @Override
  public boolean run(byte[] input) {
    String text = new String(input, UTF_8);
    Expr expr;
    try {
      expr = engine.parse(text, new SmallBudget());
    } catch (ParseError e) {
      assertThat(e.offset()).isBetween(0, text.length());
      return false;
    } catch (QueryLimitExceeded e) {
      return false;
    }
    String printed = Printer.print(expr);
    assertThat(tree(engine.parse(printed))).as("printed as %s", printed).isEqualTo(tree(expr));
    try {
      SeriesSource source = selections -> shard.select(selections, 100).series();
      var _ = engine.instant(expr, NOW_MS, source, LIMITS, new SmallBudget());
      var _ =
          engine.range(
              expr, NOW_MS - 2 * STEP_MS, NOW_MS, STEP_MS, source, LIMITS, new SmallBudget());
      return true;
    } catch (QueryException e) {
      return false;
    }
  }

  /** A duration of zero is printed without its sign. */
  private static String tree(Expr expr) {
    String tree = SPAN.matcher(expr.toString()).replaceAll("");
    return tree.replace("value=-0.0, duration=true", "value=0.0, duration=true");
  }

  private static Shard shard() {
    SampleBatch.Builder batch = new SampleBatch.Builder();
    SplittableRandom random = new SplittableRandom(1);
    for (Labels labels :
        List.of(
            Labels.of("__name__", "x", "a", "1", "le", "1"),
            Labels.of("__name__", "x", "a", "1", "le", "+Inf"),
            Labels.of("__name__", "y", "a", "1", "instance", "i", "job", "j"),
            Labels.of("__name__", "target_info", "b", "2", "instance", "i", "job", "j"),
            Labels.of("__name__", "h", "a", "1"))) {
      batch.series(labels);
      for (int i = SAMPLES; i >= 0; i--) {
        if (labels.metricName().equals("h")) {
          batch.histogram(NOW_MS - i * STEP_MS, RawHistogram.any(random));
        } else {
          batch.sample(NOW_MS - i * STEP_MS, Double.doubleToRawLongBits(random.nextInt(100)));
        }
      }
    }
    Shard shard = new Shard();
    shard.configure(new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0));
    shard.append(batch.build());
    shard.publish(1);
    return shard;
  }

  @Override
  public List<byte[]> seeds() {
    return FuzzTarget.texts(
        "sum by (a) (rate(x{a=~\"1|2.*\",le!='3'}[5m] offset 1m))",
        "histogram_quantile(0.9, sum without (a) (increase(x[1h30m] @ end())))",
        "histogram_fraction(-1, 1e3, rate(h[5m])) + histogram_count(h * 2)",
        "x / on (a) group_left (job) y > bool -0x1F ^ .5 or {\"y\", \"a.b\"!~`c`} unless x",
        "max_over_time(deriv(y[3m])[10m:1m] @ 1700000000.5 offset -5s) # comment",
        "label_replace(label_join(y, \"c\", \"-\", \"a\", \"job\"), \"d\", \"$1\\n\", \"c\", \"(.*)\")",
        "topk(2, x) and count_values(\"v\", x) or quantile(NaN, x) or limit_ratio(0.5, x)",
        "rate(y[max_of(step(), 1m) * 2] anchored) - fill (0) y smoothed offset (2 * 3)",
        "info(y, {b=\"2\"}) % scalar(vector(time())) atan2 day_of_week()",
        "quantile_over_time(0.5, x[5m]) + predict_linear(x[5m], 1h) + round(x, 1_000)");
  }

  @Override
  public List<String> dictionary() {
    List<String> words = new ArrayList<>();
    Functions.names().stream().sorted().forEach(name -> words.add(name + "("));
    Stream.of(AggregateOp.values()).forEach(op -> words.add(op.word()));
    Stream.of(BinaryOp.values()).forEach(op -> words.add(" " + op.symbol() + " "));
    words.addAll(
        FuzzTarget.words(
            """
            by without on ignoring group_left group_right bool offset @ start() end() step() range()
            min_of( max_of( fill( fill_left( fill_right( anchored smoothed [5m] [5m:] [1y:1ms] =~ !~
            Inf NaN 1e308 5e-324 9223372036854775807 290y \\x \\u \\U (?i) .* .+ {1000} [^a]
            """));
    return words;
  }
}
