package io.rafttsdb.node.query;

import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.query.Reads.Read;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.storage.model.Exemplar;
import io.rafttsdb.storage.model.Exemplar.SelectedExemplars;
import io.rafttsdb.storage.model.Exemplar.SelectedExemplars.SeriesExemplars;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.MetricMetadata.SelectedMetadata;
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
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * {@code series}, {@code labels}, the values of a label, {@code metadata} of metrics, and {@code
 * query_exemplars}.
 */
record LookupEndpoints(PromQl engine, Reads reads) {

  /** Memory of a string or label set excluding its text, with its slots in sets and lists. */
  static final int ENTRY_BYTES = 128;

  /** Memory of a series with exemplars, excluding its labels. */
  private static final int SERIES_BYTES = 160;

  /** Memory of a reference to an exemplar; the storage owns the exemplar itself. */
  private static final int EXEMPLAR_BYTES = 16;

  void register(Router.Builder router) {
    router
        .getOrPost("/api/v1/series", PrometheusApi.handler(this::series))
        .getOrPost("/api/v1/labels", PrometheusApi.handler(this::labels))
        .get("/api/v1/label/{name}/values", PrometheusApi.handler(this::values))
        .get("/api/v1/metadata", PrometheusApi.handler(this::metadata))
        .getOrPost("/api/v1/query_exemplars", PrometheusApi.handler(this::exemplars));
  }

  @FunctionalInterface
  private interface Lookup<T> {
    List<T> in(Read read, List<Selection> selections) throws ApiError, InterruptedException;
  }

  private HttpReply series(HttpRequest request) throws ApiError, InterruptedException {
    if (request.parameterValues("match[]").isEmpty()) {
      throw ApiError.badData("no match[] parameter provided");
    }
    return answer(
        request,
        (read, selections) -> read.call(() -> series(read, selections)),
        json -> json::labels);
  }

  /** The matching series, sorted and distinct, limited only by memory. */
  private static List<Labels> series(Read read, List<Selection> selections) {
    try (ShardedStorage.Querier querier =
        read.storage().querier(read.memory(), Integer.MAX_VALUE)) {
      List<List<SeriesView>> found = querier.select(selections);
      Collection<Labels> all = found.size() == 1 ? new ArrayList<>() : new TreeSet<>();
      for (List<SeriesView> series : found) {
        for (SeriesView view : series) {
          Labels labels = view.labels();
          read.memory().add(ENTRY_BYTES + labels.canonical().length);
          all.add(labels);
        }
      }
      return List.copyOf(all);
    }
  }

  private HttpReply labels(HttpRequest request) throws ApiError, InterruptedException {
    return strings(request, ShardedStorage::labelNames);
  }

  private HttpReply values(HttpRequest request) throws ApiError, InterruptedException {
    String name = unescaped(request.segment("name"));
    if (!isUnicode(name)) {
      throw ApiError.badData("invalid label name: " + Quoting.quote(name));
    }
    return strings(request, (storage, selections) -> storage.labelValues(name, selections));
  }

  private HttpReply strings(
      HttpRequest request, BiFunction<ShardedStorage, List<Selection>, List<String>> lookup)
      throws ApiError, InterruptedException {
    Lookup<String> charged =
        (read, selections) -> {
          List<String> found = read.lookUp(() -> lookup.apply(read.storage(), selections));
          found.forEach(text -> read.memory().add(ENTRY_BYTES + text.length()));
          return found;
        };
    return answer(request, charged, json -> json::string);
  }

  private <T> HttpReply answer(
      HttpRequest request, Lookup<T> lookup, Function<JsonOutput, JsonOutput.Part<T>> writer)
      throws ApiError, InterruptedException {
    request.client().whenGone(Thread.currentThread()::interrupt);
    ReadParameters parameters = new ReadParameters(request);
    int limit = parameters.limit();
    long startMs = parameters.timeMs("start", Long.MIN_VALUE);
    long endMs = parameters.timeMs("end", Long.MAX_VALUE);
    List<List<Matcher>> matcherSets = parameters.matcherSets(engine);
    return reads.answer(
        Reads.Kind.LOOKUP,
        parameters.demand(),
        read -> {
          // The lookup sees these indexes or later ones.
          List<Long> indexes = read.storage().publishedIndexes();
          List<T> found = List.of();
          if (startMs <= endMs) {
            found = lookup.in(read, ReadParameters.selections(matcherSets, startMs, endMs));
          }
          boolean isTruncated = found.size() > limit;
          List<T> sent = isTruncated ? found.subList(0, limit) : found;
          List<String> warnings = isTruncated ? List.of(PrometheusApi.TRUNCATED) : List.of();
          return read.mark(
              PrometheusApi.success(
                  json -> json.array(sent, writer.apply(json)), warnings, List.of()),
              indexes);
        });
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
    return reads.answer(
        Reads.Kind.LOOKUP,
        parameters.demand(),
        read -> {
          List<SelectedMetadata> shards = read.lookUp(read.storage()::metadata);
          Stream<MetricMetadata> families =
              shards.stream()
                  .flatMap(shard -> shard.families().stream())
                  .filter(each -> metric.isEmpty() || metric.equals(each.family()));
          List<MetricMetadata> sent = (limit < 0 ? families : families.limit(limit)).toList();
          return read.mark(
              PrometheusApi.success(json -> writeMetadata(json, sent)),
              shards.stream().map(SelectedMetadata::index).toList());
        });
  }

  private static void writeMetadata(JsonOutput json, List<MetricMetadata> families)
      throws IOException {
    Map<String, MetricMetadata> byName = new LinkedHashMap<>();
    families.forEach(family -> byName.put(family.family(), family));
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
    Reads.Demand demand = parameters.demand();
    List<List<Matcher>> selectors =
        Expr.selectors(engine.parse(parameters.text("query"))).stream()
            .map(VectorSelector::matchers)
            .toList();
    return reads.answer(
        Reads.Kind.QUERY, demand, read -> exemplars(read, selectors, startMs, endMs));
  }

  private static HttpReply exemplars(
      Read read, List<List<Matcher>> selectors, long startMs, long endMs) {
    List<SelectedExemplars> shards = read.storage().exemplars(selectors, startMs, endMs);
    List<Long> indexes = shards.stream().map(SelectedExemplars::index).toList();
    if (selectors.isEmpty()) { // Prometheus returns no result here either
      return read.mark(HttpReply.noContent(), indexes);
    }
    List<SeriesExemplars> series = new ArrayList<>();
    for (SelectedExemplars shard : shards) {
      shard.series().forEach(each -> read.memory().add(SERIES_BYTES + bytes(each)));
      series.addAll(shard.series());
    }
    series.sort(Comparator.comparing(SeriesExemplars::labels));
    return read.mark(
        PrometheusApi.success(json -> json.array(series, each -> write(json, each))), indexes);
  }

  private static long bytes(SeriesExemplars series) {
    return series.labels().canonical().length + (long) EXEMPLAR_BYTES * series.exemplars().size();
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
