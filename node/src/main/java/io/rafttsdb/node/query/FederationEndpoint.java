package io.rafttsdb.node.query;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.PrometheusApi;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.ast.NumberText;
import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.promql.parse.ParseError;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleKind;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import java.io.IOException;
import java.io.OutputStream;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Predicate;

/**
 * {@code GET /federate}: the newest sample of each selected series, for another Prometheus to
 * scrape, in the text format. As in Prometheus, stale series and native histograms are left out,
 * since that format can't express them. Errors are plain text.
 */
record FederationEndpoint(PromQl engine, Reads reads, InstantSource clock) {

  /** A sample without its labels, and its slots in the list of all and in its family. */
  private static final int SAMPLE_BYTES = 32 + 2 * BudgetScope.SLOT_BYTES;

  /** A family's entry and list, without its name. */
  private static final int FAMILY_BYTES = 136;

  /** The escaping scheme in Accept and Content-Type that leaves names as they are. */
  private static final String ANY_NAME = "allow-utf-8";

  void register(Router.Builder router) {
    router.get("/federate", Access.READ_OWN, PrometheusApi.plainTextHandler(this::answer));
  }

  private record Newest(Labels labels, double value, long timestampMs) {}

  private HttpReply answer(HttpRequest request) throws ApiError, InterruptedException {
    long nowMs = clock.millis();
    String accept = request.header("accept");
    boolean isAnyNameRead =
        accept != null && accept.replace(" ", "").contains("escaping=" + ANY_NAME);
    ReadParameters parameters = new ReadParameters(request);
    return reads.answer(
        Reads.Kind.QUERY,
        request,
        parameters.demand(),
        budget -> {
          List<Selection> selections = selections(parameters, nowMs, budget);
          return read -> read.call(() -> answer(read, selections, isAnyNameRead));
        });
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
      Reads.Read read, List<Selection> selections, boolean isAnyNameRead) {
    BudgetScope budget = new BudgetScope(read.budget());
    List<Newest> samples;
    List<Long> indexes;
    try (ShardedStorage.Querier captured = read.querier()) {
      samples = newest(captured.select(selections), budget);
      indexes = captured.indexes();
    }
    read.quota().take(samples.size());
    if (!isAnyNameRead) {
      removeRepeats(samples, budget);
    }
    Map<String, List<Newest>> families = ExpositionText.families(samples, isAnyNameRead, budget);
    HttpReply reply =
        HttpReply.streamed(
            200,
            ExpositionText.CONTENT_TYPE + (isAnyNameRead ? ANY_NAME : "underscores"),
            out -> new ExpositionText(out, isAnyNameRead).write(families));
    return read.mark(reply, indexes);
  }

  /** Sorted by name, then by labels; a series that several selectors match appears once. */
  private static List<Newest> newest(List<List<SeriesView>> captured, BudgetScope budget) {
    List<Newest> all = new ArrayList<>();
    boolean several = captured.size() > 1;
    try (BudgetScope table = budget.nested()) {
      Set<Labels> seen = new HashSet<>();
      for (List<SeriesView> series : captured) {
        for (SeriesView view : series) {
          budget.work(1);
          Labels labels = view.labels();
          if (!several || seen.add(labels)) {
            table.charge(several ? BudgetScope.ENTRY_BYTES : 0);
            if (!labels.metricName().isEmpty()) {
              newest(view, all, budget);
            }
          }
        }
      }
    }
    all.sort(
        budget.counting(
            Comparator.comparing((Newest each) -> each.labels.metricName())
                .thenComparing(Newest::labels)));
    return all;
  }

  private static void newest(SeriesView view, List<Newest> to, BudgetScope budget) {
    long newestMs = 0;
    long bits = Samples.STALE;
    for (SampleCursor samples = view.samples(); samples.next(); ) {
      budget.work(1);
      newestMs = samples.timestampMs();
      bits = samples.kind() == SampleKind.FLOAT ? samples.valueBits() : Samples.STALE;
    }
    if (bits != Samples.STALE) {
      budget.charge(SAMPLE_BYTES + BudgetScope.bytesOf(view.labels()));
      to.add(new Newest(view.labels(), Double.longBitsToDouble(bits), newestMs));
    }
  }

  /**
   * Of series that become equal when their names are escaped, keeps the one that needs no escaping,
   * or else the first. The choice ignores their samples, so that it is the same at every scrape.
   */
  private static void removeRepeats(List<Newest> samples, BudgetScope budget) {
    try (BudgetScope table = budget.nested()) {
      table.charge((long) BudgetScope.ENTRY_BYTES * samples.size());
      Set<Labels> listed = new HashSet<>();
      samples.forEach(sample -> listed.add(sample.labels));
      samples.removeIf(sample -> {
        table.work(1);
        if (hasPlainNames(sample.labels)) {
          return false;
        }
        table.charge(BudgetScope.ENTRY_BYTES + BudgetScope.bytesOf(sample.labels));
        return !listed.add(ExpositionText.escaped(sample.labels));
      });
    }
  }

  private static boolean hasPlainNames(Labels labels) {
    boolean[] isPlain = {Quoting.isPlainMetricName(labels.metricName())};
    labels.forEach((name, _) -> isPlain[0] &= Quoting.isPlainLabelName(name));
    return isPlain[0];
  }

  /**
   * Writes timestamped samples in Prometheus's text format 0.0.4. Names that the scraper can't read
   * get underscores, which can make different names equal.
   */
  private record ExpositionText(OutputStream out, boolean isAnyNameRead) {

    static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8; escaping=";

    /** The series that a scraper reads if names are escaped. */
    static Labels escaped(Labels stored) {
      ExpositionText text = new ExpositionText(OutputStream.nullOutputStream(), false);
      Labels.Builder escaped = new Labels.Builder();
      text.labels(stored).forEach(escaped::set);
      String name = text.escaped(stored.metricName(), Quoting::isPlainMetricName);
      return escaped.set(Labels.METRIC_NAME, name).build();
    }

    /** Metrics whose names become equal are one family, since a name may have only one TYPE. */
    static Map<String, List<Newest>> families(
        List<Newest> samples, boolean isAnyNameRead, BudgetScope budget) {
      ExpositionText text = new ExpositionText(OutputStream.nullOutputStream(), isAnyNameRead);
      Map<String, List<Newest>> families = new LinkedHashMap<>();
      for (Newest sample : samples) {
        String name = text.escaped(sample.labels.metricName(), Quoting::isPlainMetricName);
        budget.workOn(name);
        if (!families.containsKey(name)) {
          budget.charge(FAMILY_BYTES + BudgetScope.bytesOf(name));
          families.put(name, new ArrayList<>());
        }
        families.get(name).add(sample);
      }
      return families;
    }

    void write(Map<String, List<Newest>> families) throws IOException {
      for (Map.Entry<String, List<Newest>> family : families.entrySet()) {
        family(family.getKey(), family.getValue());
      }
    }

    private void family(String name, List<Newest> samples) throws IOException {
      boolean isPlain = Quoting.isPlainMetricName(name);
      String shown = isPlain ? name : Quoting.exposition(name);
      out.write(("# TYPE " + shown + " untyped\n").getBytes(UTF_8));
      String start = isPlain ? name + "{" : "{" + shown + ",";
      for (Newest sample : samples) {
        StringJoiner series = new StringJoiner(",", start, "} ");
        labels(sample.labels).forEach((label, value) -> series.add(label(label, value)));
        String line = series + NumberText.general(sample.value) + " " + sample.timestampMs + "\n";
        out.write(line.getBytes(UTF_8));
      }
    }

    /**
     * A scraper rejects the whole text if a series has a name twice, so the values of labels whose
     * names become equal are joined by semicolons, as OTLP attributes are. Adds {@code instance=""}
     * if the series has no such label, so that the scraper does not attach its own.
     */
    private Map<String, String> labels(Labels stored) {
      Map<String, String> labels = new LinkedHashMap<>();
      stored.forEach((name, value) -> {
        if (!name.equals(Labels.METRIC_NAME)) {
          labels.merge(labelName(name), value, (first, next) -> first + ";" + next);
        }
      });
      labels.putIfAbsent("instance", "");
      return labels;
    }

    /** A label that would become the metric's name gets Prometheus's prefix for conflicts. */
    private String labelName(String name) {
      String escaped = escaped(name, Quoting::isPlainLabelName);
      return escaped.equals(Labels.METRIC_NAME) ? "exported_" + escaped : escaped;
    }

    private static String label(String name, String value) {
      String shown = Quoting.isPlainLabelName(name) ? name : Quoting.exposition(name);
      return shown + "=" + Quoting.exposition(value);
    }

    private String escaped(String name, Predicate<String> isPlain) {
      if (isAnyNameRead || isPlain.test(name)) {
        return name;
      }
      StringBuilder escaped = new StringBuilder();
      name.codePoints()
          .forEach(c -> {
            String one = Character.toString(c);
            escaped.append(isPlain.test(escaped.isEmpty() ? one : "_" + one) ? one : "_");
          });
      return escaped.toString();
    }
  }
}
