package io.rafttsdb.promql;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.assertj.core.api.InstanceOfAssertFactories.DOUBLE;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.promql.value.PushDownDeclined;
import io.rafttsdb.promql.value.PushedRow;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.promql.value.QueryException.QueryLimitExceeded;
import io.rafttsdb.promql.value.QueryResult;
import io.rafttsdb.promql.value.Value;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.model.Temporality;
import io.rafttsdb.testing.SeededTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Evaluating in shards gives what the plain evaluation gives, except for the rounding of sums. */
class PushDownTest {
  private static final int QUERIES = 120;
  private static final double TOLERANCE = 1e-12;
  private static final List<String> OPS = List.of("sum", "avg", "min", "max", "count", "group");
  private static final List<String> GROUPINGS =
      List.of("", " by (a)", " without (a)", " by (__name__, b)");
  private static final List<String> AROUND =
      List.of(
          "%s",
          "%s",
          "%s or g",
          "max_over_time(%s[5m:45s] offset 1m)",
          "last_over_time(%s[3m:] @ end())",
          "min_over_time(last_over_time(%s[10s:7m])[9m:2m] @ start())",
          "vector(scalar(%s))");

  private PromQl engine =
      new PromQl(
          QueryLimits.DEFAULT,
          EnumSet.complementOf(
              EnumSet.of(Feature.DELAYED_NAME_REMOVAL, Feature.TYPE_AND_UNIT_LABELS)));

  private QueryLimits limits = QueryLimits.DEFAULT;

  /** Divides a source among shards, whose engine is configured unlike the asker's. */
  private static final class Shards implements ShardedSource {
    private final PromQl engine =
        new PromQl(QueryLimits.DEFAULT, EnumSet.of(Feature.DELAYED_NAME_REMOVAL));
    private final String text;
    private final SeriesSource all;
    private final int count;
    private final ToIntFunction<Labels> hash;
    RequestBudget budget = RequestBudget.UNLIMITED;
    UnaryOperator<byte[]> transport = request -> request;
    int plainCount = -1; // until something is pushed
    boolean pushesAggregations = true;
    int localCount = Integer.MAX_VALUE; // later shards are on nodes that compute columns
    long replacedCount;
    final List<byte[]> sentRows = new ArrayList<>();
    long rowBytes;
    long releasedBytes;

    Shards(String text, SeriesSource all, int count, ToIntFunction<Labels> hash) {
      this.text = text;
      this.all = all;
      this.count = count;
      this.hash = hash;
    }

    @Override
    public String queryText() {
      return text;
    }

    Shards withOnlyColumnsFrom(int shard) {
      pushesAggregations = false;
      localCount = shard;
      return this;
    }

    @Override
    public boolean pushesAggregations() {
      return pushesAggregations;
    }

    @Override
    public boolean pushesColumns() {
      return localCount < count;
    }

    @Override
    public boolean isStored(Selection selection) {
      return selection.matchers().stream().noneMatch(each -> each.value().equals("uncommitted"));
    }

    @Override
    public List<List<SeriesView>> select(List<Selection> selections) {
      return all.select(selections);
    }

    @Override
    public Selected selectAndAggregate(List<Selection> selections, int plainCount, byte[] request) {
      this.plainCount = plainCount;
      replacedCount = 0;
      List<List<SeriesView>> found = all.select(selections);
      byte[] received = transport.apply(request);
      List<byte[]> answers = new ArrayList<>();
      List<PushedRow> rows = new ArrayList<>();
      List<List<SeriesView>> sent = new ArrayList<>();
      IntStream.range(0, plainCount).forEach(_ -> sent.add(new ArrayList<>()));
      IntStream.range(0, count)
          .forEach(shard -> {
            List<List<SeriesView>> own = found.stream().map(series -> in(shard, series)).toList();
            answers.add(engine.aggregate(received, own, budget));
            List<List<SeriesView>> left = own.subList(0, plainCount);
            if (shard >= localCount) {
              left =
                  engine.computeColumns(
                      received,
                      own.size(),
                      left,
                      budget,
                      (labels, row) -> rows.add(row(labels, row)));
            }
            for (int i = 0; i < plainCount; i++) {
              sent.get(i).addAll(left.get(i));
              replacedCount += own.get(i).size() - left.get(i).size();
            }
          });
      sent.forEach(series -> series.sort(Comparator.comparing(SeriesView::labels)));
      return new Selected(sent, answers, rows, replacedCount);
    }

    private PushedRow row(Labels labels, byte[] bytes) {
      sentRows.add(bytes);
      rowBytes += bytes.length;
      return new PushedRow(labels, bytes, length -> releasedBytes += length);
    }

    private List<SeriesView> in(int shard, List<SeriesView> series) {
      return series.stream()
          .filter(each -> Math.floorMod(hash.applyAsInt(each.labels()), count) == shard)
          .toList();
    }
  }

  @SeededTest(8)
  void randomQueriesAnswerAsWithoutShards(long seed) {
    MemorySource source = RandomData.source(seed);
    RandomQueries queries = new RandomQueries(seed);
    SplittableRandom random = new SplittableRandom(seed);
    int pushed = 0;
    for (int i = 0; i < QUERIES; i++) {
      String text = i % 4 == 0 ? queries.query(3) : aggregation(queries, random);
      Shards shards =
          new Shards(
              text,
              source,
              random.nextInt(1, 7),
              labels -> new SplittableRandom(seed + labels.hashCode()).nextInt());
      shards.localCount = random.nextInt(6);
      long startMs = random.nextLong(RandomData.LENGTH_MS);
      long stepMs = random.nextInt(3) * 37_000L;
      long endMs = startMs + random.nextLong(600_000);
      Outcome expected = outcome(text, startMs, endMs, stepMs, source);
      try {
        Outcome actual = outcome(text, startMs, endMs, stepMs, shards);
        boolean isRounded = shards.count > 1 && text.matches(".*\\b(sum|avg)\\b.*");
        assertThat(actual.shape).as(text).isEqualTo(expected.shape);
        assertThat(actual.values)
            .as(text)
            .usingElementComparator(
                (a, b) -> isRounded && Math.abs(a / b - 1) < TOLERANCE ? 0 : Double.compare(a, b))
            .isEqualTo(expected.values);
        pushed += shards.plainCount < 0 ? 0 : 1;
      } catch (PushDownDeclined e) {
        assertThat(e).as(text).hasMessageNotContaining("the shard");
      }
    }
    assertThat(pushed).isGreaterThan(QUERIES / 4);
  }

  @SeededTest(12)
  void columnsFromOtherNodesChangeNoBitOfAnAnswer(long seed) {
    EnumSet<Feature> features = EnumSet.allOf(Feature.class);
    features.removeIf(each ->
        (each == Feature.DELAYED_NAME_REMOVAL && seed % 3 != 1)
            || (each == Feature.TYPE_AND_UNIT_LABELS && seed % 4 != 3));
    engine = new PromQl(QueryLimits.DEFAULT, features);
    limits = limits.withSubqueryStep(Duration.ofSeconds(15 + 25 * (seed % 5)));
    MemorySource source = RandomData.source(seed);
    RandomQueries queries = new RandomQueries(seed);
    SplittableRandom random = new SplittableRandom(seed);
    int pushed = 0;
    for (int i = 0; i < QUERIES; i++) {
      String text = i % 4 == 0 ? aggregation(queries, random) : queries.query(i % 4);
      Shards shards =
          new Shards(text, source, 3, Labels::hashCode).withOnlyColumnsFrom(random.nextInt(2));
      long startMs = random.nextLong(RandomData.LENGTH_MS / 2);
      long stepMs = random.nextInt(4) * 110_000L;
      long endMs = startMs + random.nextLong(RandomData.LENGTH_MS);
      assertThat(outcome(text, startMs, endMs, stepMs, shards))
          .as(text)
          .isEqualTo(outcome(text, startMs, endMs, stepMs, source));
      pushed += shards.replacedCount > 0 ? 1 : 0;
    }
    assertThat(pushed).isGreaterThan(QUERIES / 4);
  }

  /** Two metrics with equal labels, which sort differently without their names, and their infos. */
  private static MemorySource scrapedEvery5Seconds() {
    MemorySource source = new MemorySource();
    for (String name : List.of("x", "y", "target_info")) {
      for (int i = 0; i < 6; i++) {
        Labels labels = Labels.of("A", "1", "__name__", name, "instance", "" + i, "job", "j");
        for (long timeMs = 0; timeMs <= 3_600_000; timeMs += 5000) {
          source.add(
              i % 2 == 0 ? labels : labels.with("B", "2"),
              timeMs,
              Double.doubleToRawLongBits(i * Math.sqrt((double) timeMs)));
        }
      }
    }
    return source;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          x                                                  ;  6
          topk(2, avg_over_time(x[30m]))                     ;  6
          sum(rate(x[5m]) * on (instance) group_left y)      ; 12
          max_over_time(x[10m]) - min_over_time(x[10m])      ;  6
          max_over_time((rate(x[1m]) > 0)[30m:5s])           ;  6
          max_over_time(timestamp(x)[30m:5s])                ;  6
          max_over_time((x / y)[30m:1m])                     ; 12
          rate(x[5m] @ 900) + timestamp(y @ 900)             ; 12
          absent_over_time(x[30m])                           ;  6
          info(x)                                            ; 12
          timestamp({__name__=~"x"})                         ;  6
          rate({__name__=~"x"}[5m])                          ;  6
          rate({__name__=~"x|y"}[5m]) > 1e9                  ; 12
          label_replace(x, "instance", "", "job", ".*")      ;  6
          double_exponential_smoothing(x[5m], 7, 7)          ;  6
          max_over_time((x / y)[30m:5s])                     ;  0
          quantile_over_time(scalar(min(y)), x[5m]) + x      ;  6
          """)
  void samplesStayInTheirShardWhereColumnsAreSmaller(String text, long replacedCount) {
    MemorySource source = scrapedEvery5Seconds();
    for (long stepMs : new long[] {0, 300_000}) {
      Outcome expected = outcome(text, 1_800_000, 3_600_000, stepMs, source);
      for (int local = 0; local < 2; local++) {
        Shards shards = new Shards(text, source, 3, Labels::hashCode).withOnlyColumnsFrom(local);
        assertThat(outcome(text, 1_800_000, 3_600_000, stepMs, shards)).isEqualTo(expected);
        assertThat(shards.replacedCount).isBetween(local == 0 ? replacedCount : 0, replacedCount);
      }
    }
  }

  /** The infos about gauges stand before, around and after the places where a step is written. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "sum(count_over_time(x[1h:]))",
        "max_over_time(max(rate(x[1m]))[1h:]) + max(rate(y[1h:] offset 1m)) + count(rate(x[2m]))",
        "rate(x[1m]) + max_over_time(rate(y[5m:])[30m: # none\n] @ 1800) + rate(x[2m])",
        "count_over_time(x{job!='[1h:]é'}[1h:]) + count_over_time(y[1h:7m]) + rate(y[1m])",
        "count_over_time(x[1h:1ms / 1000000000]) + sum(rate(y[1m]))",
      })
  void shardsUseTheAskersDefaultStepAndPositions(String text) {
    limits = limits.withSubqueryStep(Duration.ofSeconds(90));
    MemorySource source = scrapedEvery5Seconds();
    Shards shards = new Shards(text, source, 1, _ -> 0);
    shards.localCount = 0;

    assertThat(outcome(text, 1_800_000, 3_600_000, 300_000, shards))
        .isEqualTo(outcome(text, 1_800_000, 3_600_000, 300_000, source));
    assertThat(shards.rowBytes > 0 || shards.plainCount == 0).as("all is pushed").isTrue();
  }

  @Test
  void aStepThatTheAskerDoesNotWriteIsAMinute() {
    limits = limits.withSubqueryStep(Duration.ofSeconds(15));
    String text = "max(count_over_time(x[1h:]))";
    Shards shards = new Shards(text, scrapedEvery5Seconds(), 2, Labels::hashCode);
    assertThat(outcome(text, 3_600_000, 0, 0, shards).values).containsExactly(240.0);

    shards.transport =
        request -> new String(request, ISO_8859_1).replace(":15s]", ":   ]").getBytes(ISO_8859_1);
    assertThat(outcome(text, 3_600_000, 0, 0, shards).values).containsExactly(60.0);
  }

  @ParameterizedTest
  @MethodSource("io.rafttsdb.promql.RenamedMetricTest#features")
  void aRenamedMetricIsMergedAcrossShards(Set<Feature> features) {
    engine = new PromQl(QueryLimits.DEFAULT, features);
    MemorySource source = RenamedMetricTest.source();
    long replacedCount = 0;
    for (String text : RenamedMetricTest.queries()) {
      Outcome expected = outcome(text, 0, RenamedMetricTest.END_MS, 300_000, source);
      for (int local = 0; local < 3; local++) {
        Shards shards = new Shards(text, source, 3, Labels::hashCode);
        shards.localCount = local;
        assertThat(outcome(text, 0, RenamedMetricTest.END_MS, 300_000, shards))
            .as(text)
            .isEqualTo(expected);
        replacedCount += shards.replacedCount;
      }
    }
    assertThat(replacedCount).isPositive();
  }

  @ParameterizedTest
  @MethodSource("io.rafttsdb.promql.RenamedMetricTest#ranges")
  void droppingNamesHoldsNoColumnsOfShards(String range) {
    for (int firstRemote : new int[] {0, 1}) {
      List<Shards> asked = new ArrayList<>();
      RenamedMetricTest.assertDroppingNamesHoldsNoValues(
          range,
          text -> {
            asked.add(new Shards(text, RenamedMetricTest.UNRELATED, 3, Labels::hashCode));
            return asked.getLast().withOnlyColumnsFrom(firstRemote);
          });
      assertThat(asked).anyMatch(shards -> shards.replacedCount > 0);
    }
  }

  /** It counts one a second, as a total for half an hour, and then as deltas. */
  private static MemorySource switchedToDeltas() {
    MemorySource source = new MemorySource();
    Labels totals = Labels.of("__name__", "m_total");
    Labels deltas = totals.with(Temporality.LABEL, Temporality.DELTA);
    for (int second = 0; second <= 3600; second += 5) {
      boolean isDelta = second > 1800;
      source.add(
          isDelta ? deltas : totals,
          second * 1000L,
          Double.doubleToRawLongBits(isDelta ? 5 : second));
    }
    return source;
  }

  private static Shards apart(String text, SeriesSource source) {
    return new Shards(text, source, 2, labels -> Temporality.isDelta(labels) ? 1 : 0);
  }

  @ParameterizedTest
  @CsvSource({
    "increase(m_total[1h]) > 3000, 3602.5",
    "irate(m_total[1h]), 1",
    "max_over_time((increase(m_total[1h]) > 3000)[10m:1m]), 3602.5",
    "rate((sum(m_total) or sum(2 * m_total))[10m:1s]), 1",
    "rate((last_over_time(m_total[1m]) or 2 * m_total)[10m:1s]), 1",
    "rate((sum(3 * m_total) - sum(m_total + 5))[50m:5s]), 2",
    "rate((m_total + last_over_time(m_total[1m]))[10m:1s]), 2",
    "rate(avg(m_total)[10m:1s]), 1",
    "count(increase(m_total[1h])), 1",
    "sum(irate(m_total[1h])), 1"
  })
  void aSwitchToDeltasIsOneSeriesAcrossShards(String text, double expected) {
    MemorySource source = switchedToDeltas();
    for (int local = 0; local < 2; local++) {
      Shards shards = apart(text, source).withOnlyColumnsFrom(local);
      assertThat(outcome(text, 3_600_000, 0, 0, shards).values)
          .singleElement(DOUBLE)
          .isCloseTo(expected, withinPercentage(0.1));
    }
  }

  @Test
  void onlyASumOfRatesIsPushedDownAcrossASwitchToDeltas() {
    MemorySource source = switchedToDeltas();
    String sum = "sum(increase(m_total[1h]))";
    assertThat(outcome(sum, 3_600_000, 0, 0, apart(sum, source)))
        .isEqualTo(outcome(sum, 3_600_000, 0, 0, source));

    String max = "max(increase(m_total[20m]))";
    assertThatThrownBy(() -> outcome(max, 2_400_000, 0, 0, apart(max, source)))
        .isInstanceOf(PushDownDeclined.class);
    assertThat(outcome(max, 3_600_000, 0, 0, apart(max, source)).values).containsExactly(1200.0);
  }

  @Test
  void aShardWarnsOfDeltasThatItAggregatesForAFunctionOfATotal() {
    String text = "rate(max(m_total)[10m:1m])";
    Outcome pushed = outcome(text, 3_600_000, 0, 0, apart(text, switchedToDeltas()));
    assertThat(pushed.shape.getFirst().toString()).contains("rate needs a total");
  }

  /** That release declines all versions but 2, and its own {@code irate} leaves deltas out. */
  @Test
  void noShardComputesDeltasForANodeThatDoesSoDifferently() {
    List<Byte> sent = new ArrayList<>();
    UnaryOperator<byte[]> asRelease =
        request -> {
          sent.add(request[0]);
          request[0] = 2;
          return request;
        };
    MemorySource source = switchedToDeltas();
    Shards rates = apart("sum(rate(m_total[5m]))", source);
    Shards irates = apart("sum(irate(m_total[5m]))", source);
    rates.transport = asRelease;
    irates.transport = asRelease;

    assertThat(outcome(rates.text, 3_600_000, 0, 0, rates).values).containsExactly(1.0);
    assertThat(outcome(irates.text, 900_000, 0, 0, irates).values).containsExactly(1.0);
    assertThatThrownBy(() -> outcome(irates.text, 3_600_000, 0, 0, irates))
        .isInstanceOf(PushDownDeclined.class);
    assertThat(sent).containsExactly((byte) 2, (byte) 3, (byte) 3);
  }

  @Test
  void rowsOfSeveralMetricsSayThatTheyLoseTheirNames() {
    String text = "rate({__name__=~\"x|y\"}[5m])";
    Shards shards = new Shards(text, scrapedEvery5Seconds(), 1, _ -> 0).withOnlyColumnsFrom(0);
    var _ = outcome(text, 900_000, 0, 0, shards);

    assertThat(shards.sentRows)
        .extracting(row -> (int) row[1])
        .containsExactly(2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 3);
  }

  @Test
  void aShardThatCannotPlanTheQuerySendsItsSeries() {
    MemorySource source = scrapedEvery5Seconds();
    Shards shards = new Shards("x", source, 1, _ -> 0).withOnlyColumnsFrom(0);
    shards.transport = _ -> new byte[] {99};
    assertThat(outcome("x", 900_000, 0, 0, shards)).isEqualTo(outcome("x", 900_000, 0, 0, source));
    assertThat(shards.replacedCount).isZero();
  }

  @Test
  void rowsOfShortLivesFollowTheirValuesAndAreNotKept() {
    int pods = 1000;
    long hourMs = 3_600_000;
    MemorySource source = new MemorySource();
    for (int pod = 0; pod < pods; pod++) {
      for (long ageMs = 0; ageMs < 600_000; ageMs += 30_000) {
        source.add(Labels.of("__name__", "m", "pod", "" + pod), pod * 10L * hourMs + ageMs, 0);
      }
    }
    long endMs = pods * 10L * hourMs;
    Shards shards = new Shards("m", source, 1, _ -> 0).withOnlyColumnsFrom(0);
    CountedBudget ofShard = new CountedBudget();
    shards.budget = ofShard;
    assertThat(outcome("m", 0, endMs, hourMs, shards).values).hasSize(pods);
    assertThat(shards.rowBytes).isLessThan(50L * pods);
    assertThat(shards.releasedBytes).isEqualTo(shards.rowBytes);
    assertThat(ofShard.peak).isLessThan(1 << 20);

    Shards repeating = new Shards("count(rate(m[7d]))", source, 1, _ -> 0).withOnlyColumnsFrom(0);
    assertThat(outcome(repeating.text, 0, endMs / 10, hourMs, repeating).values).isNotEmpty();
    assertThat(repeating.replacedCount).isZero();
  }

  private static String aggregation(RandomQueries queries, SplittableRandom random) {
    String operand =
        queries
            .vector(random.nextInt(3))
            .replace("@ 1200", pick(List.of("@ start()", "@ end()"), random));
    return pick(AROUND, random)
        .replace("%s", pick(OPS, random) + pick(GROUPINGS, random) + "(" + operand + ")");
  }

  private static String pick(List<String> from, SplittableRandom random) {
    return from.get(random.nextInt(from.size()));
  }

  /** {@code shape} is all of an answer but its floats. */
  private record Outcome(List<Object> shape, List<Double> values) {}

  private Outcome outcome(String text, long startMs, long endMs, long stepMs, SeriesSource source) {
    Expr expr = engine.parse(text);
    QueryResult result;
    try {
      result =
          stepMs == 0
              ? engine.instant(expr, startMs, source, limits, RequestBudget.UNLIMITED)
              : engine.range(expr, startMs, endMs, stepMs, source, limits, RequestBudget.UNLIMITED);
    } catch (EvaluationError e) {
      return new Outcome(List.of(e.toString()), List.of());
    }
    List<Object> shape = new ArrayList<>(List.of(result.warnings(), result.infos()));
    shape.add(Arrays.toString(result.stats().samplesPerStep()));
    shape.add(result.stats().series());
    List<Double> values = new ArrayList<>();
    if (result.value() instanceof Value.Vector vector) {
      for (Value.Element each : vector.elements()) {
        shape.add(each.labels() + " " + each.histogram());
        values.add(each.value());
      }
    } else if (result.value() instanceof Value.Scalar scalar) {
      values.add(scalar.value());
    } else {
      for (Value.Points each : ((Value.Matrix) result.value()).series()) {
        for (int i = 0; i < each.count(); i++) {
          shape.add(each.labels() + " " + each.timeMs(i) + " " + each.histogram(i));
          values.add(each.value(i));
        }
      }
    }
    return new Outcome(shape, values);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          sum by (a) (rate(c_total[5m]))                            |  0
          max({a="1"} > 2)                                          |  0
          count(nh)                                                 |  0
          count(g)[10m:1m]                                          |  0
          max(max_over_time(g[step() + 1m]) * start())              |  0
          histogram_quantile(0.9, sum by (le) (rate(d_bucket[5m]))) |  0
          g / on () group_left max(g)                               |  1
          max(g * scalar(count(h)))                                 |  1
          count(g) + count(uncommitted)                             |  1
          max(g * scalar(h))                                        | -1
          max(abs({c="z"}))                                         | -1
          max(label_join(g, "d", "-", "a"))                         | -1
          stddev(g)                                                 | -1
          """)
  void onlySeriesThatTheAskerNeedsAreSent(String text, int plainCount) {
    MemorySource source = RandomData.source(1);
    Shards shards = new Shards(text, source, 1, _ -> 0);
    assertThat(outcome(text, 900_000, 0, 0, shards))
        .isEqualTo(outcome(text, 900_000, 0, 0, source));
    assertThat(shards.plainCount).isEqualTo(plainCount);
  }

  @Test
  void featuresThatChangeNamesPushNothing() {
    for (Feature feature : List.of(Feature.DELAYED_NAME_REMOVAL, Feature.TYPE_AND_UNIT_LABELS)) {
      Shards shards = inTwoShards("sum(m)", "1 2");
      var _ =
          new PromQl(QueryLimits.DEFAULT, EnumSet.of(feature))
              .instant(engine.parse(shards.text), 0, shards);
      assertThat(shards.plainCount).isNegative();
    }
  }

  @Test
  void metricsWithEqualLabelsCollideAcrossShards() {
    MemorySource source = new MemorySource();
    for (String name : List.of("x", "y")) {
      source.add(Labels.of("__name__", name, "job", "a"), -60_000, 0);
      source.add(Labels.of("__name__", name, "job", "a"), 0, 0);
    }
    Shards shards =
        new Shards(
            "sum(rate({job=\"a\"}[5m]))", source, 2, labels -> labels.metricName().charAt(0));
    assertThatThrownBy(() -> engine.instant(engine.parse(shards.text), 0, shards))
        .hasMessage("vector cannot contain metrics with the same labelset");
  }

  /** A series for each value, alternating between the shards. */
  private static Shards inTwoShards(String text, String values) {
    MemorySource source = new MemorySource();
    String[] each = values.split(" ", -1);
    for (int i = 0; i < each.length; i++) {
      source.add(
          Labels.of("__name__", "m", "i", "" + i),
          0,
          Double.doubleToRawLongBits(Double.parseDouble(each[i])));
    }
    return new Shards(text, source, 2, labels -> Integer.parseInt(labels.get("i")));
  }

  @ParameterizedTest
  @CsvSource({
    "sum(m), 1e100 -1e100 1 2, 3",
    "avg(m), 1e100 -1e100 1 2 7, 2",
    "avg(m), 1 Infinity 3, Infinity",
    "sum(m), Infinity -Infinity, NaN",
    "min(m), NaN 4 NaN, 4",
    "max(m), -0 -0 0, -0"
  })
  void mergingKeepsCompensationsAndSpecialValues(String text, String values, Double expected) {
    // Enough equal steps for several runs of the encoding.
    assertThat(outcome(text, 0, 499, 1, inTwoShards(text, values)).values)
        .hasSize(500)
        .containsOnly(expected);
  }

  @ParameterizedTest
  @CsvSource({"sum(m), 1e308 1e308 -1e308", "avg(m), 1e308 1e308", "min(m), 1 -0 0"})
  void declinesWhereTheOrderOfSeriesMatters(String text, String values) {
    assertThatThrownBy(() -> outcome(text, 0, 0, 0, inTwoShards(text, values)))
        .isInstanceOf(PushDownDeclined.class);
  }

  @Test
  void declinesARequestOfAnotherVersionAndRefusesATruncatedOne() {
    Shards shards = inTwoShards("sum(m)", "1");
    shards.transport = _ -> new byte[] {99};
    assertThatThrownBy(() -> outcome(shards.text, 0, 0, 0, shards))
        .isInstanceOf(PushDownDeclined.class);
    shards.transport = request -> Arrays.copyOf(request, request.length - 1);
    assertThatThrownBy(() -> outcome(shards.text, 0, 0, 0, shards))
        .hasMessageContaining("malformed");
  }

  @ParameterizedTest
  @ValueSource(longs = {2, 5})
  void theSampleLimitHoldsInEachShardAndForAllTogether(long samplesMax) {
    Shards shards = inTwoShards("count(sum by (i) (m))", "1 2 3 4 5 6");
    QueryLimits few = new QueryLimits(samplesMax, Duration.ofMinutes(1), Duration.ofMinutes(5));
    assertThatThrownBy(() -> new PromQl(few).instant(engine.parse(shards.text), 0, shards))
        .isInstanceOf(QueryLimitExceeded.class);
  }

  @Test
  void bothSidesChargeTheirGroups() {
    Shards shards = inTwoShards("count(avg by (i) (m))", "1 ".repeat(40).trim());
    CountedBudget ofShards = new CountedBudget();
    CountedBudget ofAsker = new CountedBudget();
    shards.budget = ofShards;
    var _ =
        engine.range(engine.parse(shards.text), 1, 5000, 1, shards, QueryLimits.DEFAULT, ofAsker);
    long groupBytes = 3L * Double.BYTES * 5000;
    assertThat(ofAsker.peak).isGreaterThan(40 * groupBytes);
    assertThat(ofShards.peak).isGreaterThan(20 * groupBytes);
    assertThat(ofShards.used).isLessThan(groupBytes);
  }

  private static final class CountedBudget implements RequestBudget {
    long used;
    long peak;

    @Override
    public void charge(long bytes) {
      used += bytes;
      peak = Math.max(peak, used);
    }

    @Override
    public void release(long bytes) {
      used -= bytes;
    }

    @Override
    public void checkDeadline() {}
  }
}
