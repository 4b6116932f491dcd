package io.rafttsdb.node.query;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.PrometheusApi;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.promql.parse.ParseError;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleCursor.FloatRun;
import io.rafttsdb.storage.model.SampleKind;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * {@code GET /federate}: the newest sample of each selected series, for another Prometheus to
 * scrape, as text or protobuf. As in Prometheus, stale series are left out. Errors are plain text.
 */
record FederationEndpoint(PromQl engine, Reads reads, InstantSource clock) {

  /** A family's entry and list, without its name. */
  private static final int FAMILY_BYTES = 136;

  /** An escaped byte becomes four, and the metric's name is held a second time. */
  private static final long RENAMED_GROWTH_MAX = 8;

  private static final int RUN_SAMPLES = 128;

  /** The escaping scheme in Accept and Content-Type that leaves names as they are. */
  private static final String ANY_NAME = "allow-utf-8";

  private static final Pattern WEIGHT = Pattern.compile(";q=(\\d(?:\\.\\d*)?)");

  void register(Router.Builder router) {
    router.get("/federate", Access.READ_OWN, PrometheusApi.plainTextHandler(this::answer));
  }

  private HttpReply answer(HttpRequest request) throws ApiError, InterruptedException {
    long nowMs = clock.millis();
    String accept = Objects.toString(request.header("accept"), "").replace(" ", "");
    FederatedNames names = new FederatedNames(accept.contains("escaping=" + ANY_NAME));
    boolean isProtobuf = prefersProtobuf(accept);
    ReadParameters parameters = new ReadParameters(request);
    return reads.answer(
        Reads.Kind.QUERY,
        request,
        parameters.demand(),
        budget -> {
          List<Selection> selections = selections(parameters, nowMs, budget);
          reads.note(request, selections.stream().map(Selection::matchers).toList());
          return read -> read.call(() -> answer(read, selections, names, isProtobuf));
        });
  }

  /** Whether protobuf has a higher weight than the text format, or the same and comes first. */
  private static boolean prefersProtobuf(String accept) {
    boolean isProtobuf = false;
    double highest = 0;
    for (String type : accept.split(",", -1)) {
      Matcher weighted = WEIGHT.matcher(type);
      double weight = weighted.find() ? Double.parseDouble(weighted.group(1)) : 1;
      if (weight > highest
          && (FederatedProtobuf.isNamedBy(type) || type.startsWith("text/plain"))) {
        highest = weight;
        isProtobuf = FederatedProtobuf.isNamedBy(type);
      }
    }
    return isProtobuf;
  }

  private List<Selection> selections(ReadParameters parameters, long nowMs, RequestBudget budget)
      throws ApiError {
    long startMs = nowMs - reads.limits().lookback().toMillis();
    Set<Selection> selections = new LinkedHashSet<>();
    for (String text : parameters.distinctValues(ReadParameters.SELECTORS)) {
      try {
        selections.add(
            new Selection(ReadParameters.selector(engine, text, budget), startMs, nowMs));
      } catch (ParseError | IllegalArgumentException e) {
        throw ApiError.badData(e.getMessage());
      }
    }
    return List.copyOf(selections);
  }

  private static HttpReply answer(
      Reads.Read read, List<Selection> selections, FederatedNames names, boolean isProtobuf) {
    BudgetScope budget = new BudgetScope(read.budget());
    List<FederatedSample> samples;
    List<Long> indexes;
    try (ShardedStorage.Querier captured = read.querier()) {
      samples = newest(captured.select(selections), budget);
      indexes = captured.indexes();
    }
    if (!names.isAnyRead() && !samples.stream().allMatch(FederatedSample::hasPlainNames)) {
      renameRepeats(samples, names, budget);
    }
    samples.removeIf(sample -> sample.bits() == Samples.STALE);
    int found = samples.size();
    if (!isProtobuf) {
      samples.removeIf(sample -> sample.histogram() != null);
    }
    int leftOut = found - samples.size();
    read.quota().take(samples.size());
    Map<String, List<FederatedSample>> families = families(samples, names, budget);
    String escaping = "; escaping=" + (names.isAnyRead() ? ANY_NAME : "underscores");
    HttpReply reply =
        isProtobuf
            ? HttpReply.streamed(
                200,
                FederatedProtobuf.CONTENT_TYPE + escaping,
                out -> new FederatedProtobuf(out, names).write(families))
            : HttpReply.streamed(
                200,
                FederatedText.CONTENT_TYPE + escaping,
                out -> new FederatedText(out, names).write(families, leftOut));
    return read.mark(reply, indexes);
  }

  /**
   * Sorted by name, then by labels, and with the stale ones; a series that several selectors match
   * appears once.
   */
  private static List<FederatedSample> newest(List<List<SeriesView>> captured, BudgetScope budget) {
    List<FederatedSample> all = new ArrayList<>();
    FloatRun run = new FloatRun(RUN_SAMPLES);
    boolean several = captured.size() > 1;
    try (BudgetScope table = budget.nested()) {
      Set<Labels> seen = new HashSet<>();
      for (List<SeriesView> series : captured) {
        for (SeriesView view : series) {
          budget.work(1);
          Labels labels = view.labels();
          if (!several || seen.add(labels)) {
            table.charge(several ? BudgetScope.ENTRY_BYTES : 0);
            newest(view, run, all, budget);
          }
        }
      }
    }
    all.sort(
        budget.counting(
            Comparator.comparing(FederatedSample::metric).thenComparing(FederatedSample::labels)));
    return all;
  }

  private static void newest(
      SeriesView view, FloatRun run, List<FederatedSample> to, BudgetScope budget) {
    Labels labels = view.labels();
    String metric = labels.metricName();
    if (metric.isEmpty()) {
      return;
    }
    long newestMs = 0;
    long bits = Samples.STALE;
    NativeHistogram histogram = null;
    SampleCursor samples = view.samples();
    for (boolean hasMore = samples.next(); hasMore; ) {
      if (samples.kind() == SampleKind.FLOAT) {
        run.clear();
        hasMore = samples.addTo(run, Long.MAX_VALUE);
        budget.work(run.count());
        newestMs = run.lastMs();
        histogram = null;
        bits = run.valueBits(run.count() - 1);
      } else {
        budget.work(1);
        newestMs = samples.timestampMs();
        histogram = samples.histogram();
        bits = histogram.sumBits();
        hasMore = samples.next();
      }
    }
    if (!to.isEmpty() && to.getLast().metric().equals(metric)) {
      metric = to.getLast().metric();
    } else {
      budget.charge(BudgetScope.bytesOf(metric));
    }
    boolean isPlain = Quoting.isPlainMetricName(metric) && FederatedNames.arePlain(labels);
    FederatedSample sample =
        new FederatedSample(labels, metric, isPlain, newestMs, bits, histogram);
    budget.charge(sample.bytes());
    to.add(sample);
  }

  /** Metrics whose names become equal are one family, since a name may have only one TYPE. */
  private static Map<String, List<FederatedSample>> families(
      List<FederatedSample> samples, FederatedNames names, BudgetScope budget) {
    Map<String, List<FederatedSample>> families = new LinkedHashMap<>();
    for (FederatedSample sample : samples) {
      String name = sample.hasPlainNames() ? sample.metric() : names.metric(sample.metric());
      budget.workOn(name);
      if (!families.containsKey(name)) {
        budget.charge(FAMILY_BYTES + BudgetScope.bytesOf(name));
        families.put(name, new ArrayList<>());
      }
      families.get(name).add(sample);
    }
    return families;
  }

  /**
   * Of series that become equal when their names are escaped, renames all but the one that needs no
   * escaping, or else the first. Series that the answer leaves out count too, or another would take
   * over the name of a counter that has just ended. It still does once that has left the lookback.
   */
  private static void renameRepeats(
      List<FederatedSample> samples, FederatedNames names, BudgetScope budget) {
    try (BudgetScope table = budget.nested()) {
      table.charge((long) BudgetScope.ENTRY_BYTES * samples.size());
      Set<Labels> listed = new HashSet<>();
      samples.forEach(sample -> listed.add(sample.labels()));
      samples.replaceAll(sample -> {
        table.work(1);
        if (sample.hasPlainNames()) {
          return sample;
        }
        table.charge(BudgetScope.ENTRY_BYTES + BudgetScope.bytesOf(sample.labels()));
        if (listed.add(names.series(sample.labels()))) {
          return sample;
        }
        budget.charge(RENAMED_GROWTH_MAX * BudgetScope.bytesOf(sample.labels()));
        Labels apart = FederatedNames.reversible(sample.labels(), listed::contains);
        listed.add(apart);
        return sample.renamed(apart);
      });
    }
  }
}
