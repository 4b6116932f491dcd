package io.rafttsdb.node.query;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.FloatText;
import io.rafttsdb.node.api.JsonOutput;
import io.rafttsdb.node.api.PrometheusApi;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.query.Reads.Read;
import io.rafttsdb.node.read.FindExemplars;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.usage.ReadSelectors;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.ComputedList;
import io.rafttsdb.storage.model.Exemplar;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.MetricMetadata.SelectedMetadata;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SelectedExemplars;
import io.rafttsdb.storage.model.SelectedExemplars.SeriesExemplars;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * {@code series}, {@code labels}, the values of a label, {@code metadata} of metrics, and {@code
 * query_exemplars}.
 */
record LookupEndpoints(PromQl engine, Reads reads) {

  void register(Router.Builder router) {
    router
        .getOrPost("/api/v1/series", Access.READ_OWN, PrometheusApi.handler(this::series))
        .getOrPost("/api/v1/labels", Access.READ_OWN, PrometheusApi.handler(this::labels))
        .get("/api/v1/label/{name}/values", Access.READ_OWN, PrometheusApi.handler(this::values))
        .get("/api/v1/metadata", Access.READ_OWN, PrometheusApi.handler(this::metadata))
        .getOrPost(
            "/api/v1/query_exemplars", Access.READ_OWN, PrometheusApi.handler(this::exemplars));
  }

  private enum Purpose {
    /** It reads the metrics that it names, since a dashboard's variable may depend on them. */
    LABELS,
    /** It only searches for metrics, as an editor does, and so reads none. */
    METRIC_NAMES
  }

  @FunctionalInterface
  private interface Lookup<T> {
    List<T> in(Read read, List<Selection> selections) throws ApiError, InterruptedException;
  }

  @FunctionalInterface
  private interface ListWriter<T> {
    void write(JsonOutput json, List<T> found) throws IOException;
  }

  HttpReply series(HttpRequest request) throws ApiError, InterruptedException {
    if (request.parameterValues("match[]").isEmpty()) {
      throw ApiError.badData("no match[] parameter provided");
    }
    int limit = new ReadParameters(request).limit();
    return answer(
        request,
        Purpose.LABELS,
        (read, selections) -> read.call(() -> series(read, selections, limit)),
        (json, all) -> json.array(all, json::labels));
  }

  /** The matching series, sorted and distinct. More than the limit means that there are more. */
  private static List<Labels> series(Read read, List<Selection> selections, int limit) {
    return selections.size() == 1
        ? seriesOfOne(read, selections, limit)
        : seriesOfSeveral(read, selections);
  }

  /** Makes each label set only when it is written. The selection stays charged until then. */
  private static List<Labels> seriesOfOne(Read read, List<Selection> one, int limit) {
    KeptCharges charges = new KeptCharges(read.budget());
    try (ShardedStorage.Querier querier = read.storage().labelsQuerier(charges)) {
      List<SeriesView> found = querier.select(one).getFirst();
      if (limit < found.size() / 2) { // a short answer must not hold a large selection
        return labelsOf(found.subList(0, limit + 1), new BudgetScope(read.budget()));
      }
      charges.isKeeping = true;
      return new ComputedList<>(found.size(), i -> found.get(i).labels());
    }
  }

  private static List<Labels> labelsOf(List<SeriesView> series, BudgetScope budget) {
    List<Labels> all = new ArrayList<>();
    for (SeriesView each : series) {
      budget.work(1);
      budget.charge(BudgetScope.SLOT_BYTES + BudgetScope.bytesOf(each.labels()));
      all.add(each.labels());
    }
    return all;
  }

  /** Once it is keeping, what was charged is given back only when the request ends. */
  private static final class KeptCharges implements RequestBudget {
    private final RequestBudget request;
    private volatile boolean isKeeping;

    KeptCharges(RequestBudget request) {
      this.request = request;
    }

    @Override
    public void charge(long bytes) {
      request.charge(bytes);
    }

    @Override
    public void release(long bytes) {
      if (!isKeeping) {
        request.release(bytes);
      }
    }

    @Override
    public void checkDeadline() {
      request.checkDeadline();
    }
  }

  private static List<Labels> seriesOfSeveral(Read read, List<Selection> selections) {
    BudgetScope result = new BudgetScope(read.budget());
    try (ShardedStorage.Querier querier = read.storage().labelsQuerier(read.budget());
        BudgetScope tree = result.nested()) {
      List<List<SeriesView>> found = querier.select(selections);
      Collection<Labels> all = new TreeSet<>();
      long labelsBytes = 0;
      for (List<SeriesView> series : found) {
        for (SeriesView view : series) {
          tree.work(1);
          if (all.add(view.labels())) {
            tree.charge(BudgetScope.ENTRY_BYTES);
            labelsBytes += BudgetScope.bytesOf(view.labels());
          }
        }
      }
      result.charge(
          labelsBytes + (long) BudgetScope.SLOT_BYTES * all.size()); // outlive the querier
      return List.copyOf(all);
    }
  }

  private HttpReply labels(HttpRequest request) throws ApiError, InterruptedException {
    return strings(request, Purpose.LABELS, ShardedStorage::labelNames);
  }

  private HttpReply values(HttpRequest request) throws ApiError, InterruptedException {
    String name = unescaped(request.segment("name"));
    if (!isUnicode(name)) {
      throw ApiError.badData("invalid label name: " + Quoting.quote(name));
    }
    return strings(
        request,
        name.equals(Labels.METRIC_NAME) ? Purpose.METRIC_NAMES : Purpose.LABELS,
        (storage, selections, budget) -> storage.labelValues(name, selections, budget));
  }

  HttpReply allValues(
      HttpRequest request, String name, Function<List<String>, PrometheusApi.JsonWriter> format)
      throws ApiError, InterruptedException {
    List<Selection> all = ReadParameters.selections(List.of(), Long.MIN_VALUE, Long.MAX_VALUE);
    return reads.answer(
        Reads.Kind.LOOKUP,
        request,
        new ReadParameters(request).demand(),
        _ ->
            read -> {
              List<String> values =
                  read.lookUp(budget -> read.storage().labelValues(name, all, budget));
              return PrometheusApi.streamed(format.apply(values));
            });
  }

  private HttpReply strings(
      HttpRequest request, Purpose purpose, ShardedStorage.StringLookup lookup)
      throws ApiError, InterruptedException {
    return answer(
        request,
        purpose,
        (read, selections) -> read.lookUp(budget -> lookup.in(read.storage(), selections, budget)),
        JsonOutput::strings);
  }

  /** One more than is sent shows whether the answer is truncated. */
  private static List<Selection> withLimit(List<Selection> selections, int limit) {
    return limit == Selection.UNLIMITED ? selections : Selection.limited(selections, limit + 1);
  }

  private <T> HttpReply answer(
      HttpRequest request, Purpose purpose, Lookup<T> lookup, ListWriter<T> writer)
      throws ApiError, InterruptedException {
    ReadParameters parameters = new ReadParameters(request);
    int limit = parameters.limit();
    long startMs = parameters.timeMs("start", Long.MIN_VALUE);
    long endMs = parameters.timeMs("end", Long.MAX_VALUE);
    return reads.answer(
        Reads.Kind.LOOKUP,
        request,
        parameters.demand(),
        budget -> {
          List<List<Matcher>> matcherSets = parameters.matcherSets(engine, budget);
          if (purpose == Purpose.LABELS) {
            reads.note(request, matcherSets.stream().filter(ReadSelectors::isByName).toList());
          }
          return read -> {
            List<T> found = List.of();
            List<String> warnings = new ArrayList<>();
            if (startMs <= endMs) {
              found =
                  lookup.in(
                      read,
                      withLimit(ReadParameters.selections(matcherSets, startMs, endMs), limit));
              warnings.addAll(
                  read.storage().warnings(() -> List.of(new Selection(List.of(), startMs, endMs))));
            }
            return read.mark(reply(found, limit, warnings, writer), read.storage().indexes());
          };
        });
  }

  private static <T> HttpReply reply(
      List<T> found, int limit, List<String> warnings, ListWriter<T> writer) {
    boolean isTruncated = found.size() > limit;
    List<T> sent = isTruncated ? found.subList(0, limit) : found;
    if (isTruncated) {
      warnings.add(PrometheusApi.TRUNCATED);
    }
    return PrometheusApi.success(json -> writer.write(json, sent), warnings, List.of());
  }

  /**
   * Metric metadata received by remote write. Prometheus may return several entries for a family,
   * from different targets; here the last one written is the only one.
   */
  private HttpReply metadata(HttpRequest request) throws ApiError, InterruptedException {
    ReadParameters parameters = new ReadParameters(request);
    long limit = parameters.number("limit"); // negative: no limit
    long _ = parameters.number("limit_per_metric"); // a metric has only one entry
    String metric = parameters.text("metric");
    boolean isAsStored = request.userLabel() == null && parameters.text("stored").equals("true");
    String tenant = request.parameter("tenant");
    return reads.answer(
        Reads.Kind.LOOKUP,
        request,
        parameters.demand(),
        _ ->
            read ->
                metadata(
                    read,
                    read.lookUp(budget ->
                        isAsStored
                            ? read.storage().storedMetadata(tenant, budget)
                            : read.storage().metadata(budget)),
                    metric,
                    limit < 0 ? Long.MAX_VALUE : limit));
  }

  private static HttpReply metadata(Read read, SelectedMetadata found, String metric, long limit)
      throws ApiError, InterruptedException {
    BudgetScope budget = new BudgetScope(read.budget());
    Map<String, MetricMetadata> byName = new LinkedHashMap<>();
    found.families().stream()
        .filter(each -> metric.isEmpty() || metric.equals(each.family()))
        .limit(limit)
        .forEach(family -> {
          budget.charge(BudgetScope.ENTRY_BYTES);
          byName.put(family.family(), family);
        });
    List<Long> indexes = new ArrayList<>(read.storage().indexes());
    indexes.set(Placement.HOME_SHARD, found.index());
    return read.mark(
        PrometheusApi.success(
            json -> writeMetadata(json, byName), read.storage().warnings(), List.of()),
        indexes);
  }

  private static void writeMetadata(JsonOutput json, Map<String, MetricMetadata> byName)
      throws IOException {
    json.object(
        byName,
        family -> {
          json.raw("[");
          json.open().field("type", family.type().text()).field("unit", family.unit());
          json.field("help", family.help()).close().raw("]");
        });
  }

  /** The exemplars of the series that a query's selectors match. */
  private HttpReply exemplars(HttpRequest request) throws ApiError, InterruptedException {
    ReadParameters parameters = new ReadParameters(request);
    long startMs = parameters.timeMs("start", Long.MIN_VALUE);
    long endMs = parameters.timeMs("end", Long.MAX_VALUE);
    if (endMs < startMs) {
      throw ApiError.badData("end timestamp must not be before start timestamp");
    }
    return reads.answer(
        Reads.Kind.QUERY,
        request,
        parameters.demand(),
        budget -> {
          List<List<Matcher>> selectors =
              Expr.selectors(engine.parse(parameters.text("query"), budget)).stream()
                  .map(VectorSelector::matchers)
                  .distinct()
                  .toList();
          reads.note(request, selectors);
          return read -> read.call(() -> exemplars(read, selectors, startMs, endMs));
        });
  }

  private static HttpReply exemplars(
      Read read, List<List<Matcher>> selectors, long startMs, long endMs) {
    BudgetScope budget = new BudgetScope(read.budget());
    List<SelectedExemplars> shards =
        read.storage().collect(new FindExemplars(selectors, startMs, endMs), budget);
    List<Long> indexes = read.storage().indexes();
    if (selectors.isEmpty()) { // Prometheus returns no result here either
      return read.mark(HttpReply.noContent(), indexes);
    }
    List<SeriesExemplars> series = new ArrayList<>();
    for (SelectedExemplars shard : shards) {
      budget.charge((long) BudgetScope.SLOT_BYTES * shard.series().size());
      series.addAll(shard.series());
    }
    series.sort(Comparator.comparing(SeriesExemplars::labels));
    return read.mark(
        PrometheusApi.success(
            json -> json.array(series, each -> write(json, each)),
            read.storage().warnings(),
            List.of()),
        indexes);
  }

  private static void write(JsonOutput json, SeriesExemplars series) throws IOException {
    json.open().key("seriesLabels").labels(series.labels());
    json.key("exemplars").array(series.exemplars(), exemplar -> write(json, exemplar));
    json.close();
  }

  private static void write(JsonOutput json, Exemplar exemplar) throws IOException {
    json.open().key("labels").labels(exemplar.labels());
    json.field("value", FloatText.of(exemplar.value()))
        .key("timestamp")
        .time(exemplar.timestampMs());
    json.close();
  }

  private static final String PREFIX = "U__";
  private static final int HEX_DIGITS_MAX = 6;

  /**
   * Decodes a label name from a path. Prometheus escapes it with the prefix {@code U__}, doubled
   * underscores, and the hexadecimal code between underscores for any other character that is no
   * letter or digit. Text that is not escaped, or is malformed, is returned unchanged.
   */
  private static String unescaped(String text) {
    if (!text.startsWith(PREFIX)) {
      return text;
    }
    StringBuilder name = new StringBuilder();
    int at = PREFIX.length();
    while (at < text.length()) {
      char c = text.charAt(at);
      if (c != '_') {
        name.append(c);
        at++;
        continue;
      }
      int end = text.indexOf('_', at + 1);
      if (end < 0 || end - at - 1 > HEX_DIGITS_MAX) {
        return text;
      }
      if (end == at + 1) {
        name.append('_');
      } else {
        int code = code(text, at + 1, end);
        if (!Character.isValidCodePoint(code)) {
          return text;
        }
        name.appendCodePoint(code);
      }
      at = end + 1;
    }
    return name.toString();
  }

  private static int code(String text, int from, int end) {
    int code = 0;
    for (int i = from; i < end; i++) {
      int digit = Character.digit(text.charAt(i), 16);
      if (digit < 0) {
        return -1;
      }
      code = code << 4 | digit;
    }
    return code;
  }

  /** Whether the name is non-empty and has no lone surrogate or replacement character. */
  private static boolean isUnicode(String name) {
    return !name.isEmpty()
        && name.codePoints().noneMatch(code -> code >= 0xd800 && code <= 0xdfff)
        && name.indexOf('\ufffd') < 0;
  }
}
