package io.rafttsdb.node.query;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.FloatText;
import io.rafttsdb.node.api.JsonOutput;
import io.rafttsdb.node.api.PrometheusApi;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Selection;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalDouble;
import org.jspecify.annotations.Nullable;

/**
 * {@code search/metric_names}, {@code search/label_names} and {@code search/label_values}: fuzzy
 * search for autocompletion. Results are sent in batches, one JSON object per line.
 */
record SearchEndpoints(PromQl engine, Reads reads, InstantSource clock) {

  private static final int TEXTS_MAX = 32;
  private static final int LIMIT_DEFAULT = 100;
  private static final int LIMIT_MAX = 10_000;
  private static final int BATCH_DEFAULT = 100;
  private static final int PERCENT = 100;
  private static final Duration RANGE_DEFAULT = Duration.ofHours(1);

  /** A result without its name, and its slot in a list. */
  private static final int FOUND_BYTES = 24 + BudgetScope.SLOT_BYTES;

  private static final List<String> SUFFIXES = List.of("_bucket", "_sum", "_count");

  void register(Router.Builder router) {
    router
        .getOrPost(
            "/api/v1/search/metric_names",
            Access.READ_OWN,
            PrometheusApi.handler(this::metricNames))
        .getOrPost(
            "/api/v1/search/label_names", Access.READ_OWN, PrometheusApi.handler(this::labelNames))
        .getOrPost(
            "/api/v1/search/label_values",
            Access.READ_OWN,
            PrometheusApi.handler(this::labelValues));
  }

  private record Found(String name, double score) {}

  private HttpReply metricNames(HttpRequest request) throws ApiError, InterruptedException {
    boolean withMetadata = isTrue(new ReadParameters(request), "include_metadata", false);
    return answer(
        request,
        "name",
        withMetadata,
        (storage, selections, budget) ->
            storage.labelValues(Labels.METRIC_NAME, selections, budget));
  }

  private HttpReply labelNames(HttpRequest request) throws ApiError, InterruptedException {
    return answer(request, "name", false, ShardedStorage::labelNames);
  }

  private HttpReply labelValues(HttpRequest request) throws ApiError, InterruptedException {
    String label = new ReadParameters(request).text("label");
    if (label.isEmpty()) {
      throw ApiError.badParameter("label", "expected the name of a label");
    }
    return answer(
        request,
        "value",
        false,
        (storage, selections, budget) -> storage.labelValues(label, selections, budget));
  }

  private HttpReply answer(
      HttpRequest request, String key, boolean withMetadata, ShardedStorage.StringLookup lookup)
      throws ApiError, InterruptedException {
    ReadParameters parameters = new ReadParameters(request);
    NameSearch search = search(parameters);
    Comparator<Found> order = order(parameters, !search.texts().isEmpty());
    boolean withScore = isTrue(parameters, "include_score", false);
    int limit = number(parameters, "limit", LIMIT_DEFAULT, 1, LIMIT_MAX);
    int batch = number(parameters, "batch_size", BATCH_DEFAULT, 1, Integer.MAX_VALUE);
    return reads.answer(
        Reads.Kind.LOOKUP,
        request,
        parameters.demand(),
        parsing -> {
          List<Selection> selections = selections(parameters, parsing);
          return read -> {
            ShardedStorage storage = read.storage();
            Best best =
                read.lookUp(budget -> {
                  try (BudgetScope all = budget.nested()) {
                    List<String> names = lookup.in(storage, selections, all);
                    return Best.of(fitting(names, search, order, all), limit, budget);
                  }
                });
            Map<String, MetricMetadata> families =
                withMetadata ? read.lookUp(budget -> families(storage, budget)) : Map.of();
            Results results =
                new Results(
                    key, best.found, batch, withScore, families, best.hasMore, storage.warnings());
            return read.mark(
                HttpReply.streamed(200, "application/x-ndjson", results::write), storage.indexes());
          };
        });
  }

  /** The first results, copied so that the others are not held while the reply is sent. */
  private record Best(List<Found> found, boolean hasMore) {
    static Best of(List<Found> all, int limit, BudgetScope budget) {
      List<Found> first = all.subList(0, Math.min(limit, all.size()));
      first.forEach(each -> budget.charge(FOUND_BYTES + BudgetScope.bytesOf(each.name)));
      return new Best(List.copyOf(first), all.size() > limit);
    }
  }

  private static List<Found> fitting(
      List<String> names, NameSearch search, Comparator<Found> order, BudgetScope budget) {
    List<Found> found = new ArrayList<>();
    for (String name : names) {
      OptionalDouble score = search.score(name, budget);
      if (score.isPresent()) {
        budget.charge(FOUND_BYTES);
        found.add(new Found(name, score.getAsDouble()));
      }
    }
    found.sort(budget.counting(order));
    return found;
  }

  private List<Selection> selections(ReadParameters parameters, RequestBudget budget)
      throws ApiError {
    long nowMs = clock.millis();
    long startMs = parameters.timeMs("start", nowMs - RANGE_DEFAULT.toMillis());
    long endMs = parameters.timeMs("end", nowMs);
    if (endMs < startMs) {
      throw ApiError.badParameter("end", "end timestamp must not be before start time");
    }
    return ReadParameters.selections(parameters.matcherSets(engine, budget), startMs, endMs);
  }

  private static NameSearch search(ReadParameters parameters) throws ApiError {
    List<String> texts =
        parameters.request().parameterValues("search[]").stream()
            .filter(text -> !text.isEmpty())
            .toList();
    if (texts.size() > TEXTS_MAX) {
      throw ApiError.badParameter(
          "search[]", "expected at most " + TEXTS_MAX + ", got " + texts.size());
    }
    NameSearch.Algorithm algorithm =
        switch (parameters.text("fuzz_alg")) {
          case "", "subsequence" -> NameSearch.Algorithm.SUBSEQUENCE;
          case "jarowinkler" -> NameSearch.Algorithm.JAROWINKLER;
          default -> throw unexpected(parameters, "fuzz_alg", "subsequence or jarowinkler");
        };
    int threshold = number(parameters, "fuzz_threshold", 0, 0, PERCENT);
    return new NameSearch(
        texts, algorithm, threshold / (double) PERCENT, isTrue(parameters, "case_sensitive", true));
  }

  private static Comparator<Found> order(ReadParameters parameters, boolean hasTexts)
      throws ApiError {
    Comparator<Found> byName = Comparator.comparing(Found::name);
    String direction = parameters.text("sort_dir");
    return switch (parameters.text("sort_by")) {
      case "", "alpha" ->
          switch (direction) {
            case "", "asc" -> byName;
            case "dsc" -> byName.reversed();
            default -> throw unexpected(parameters, "sort_dir", "asc or dsc");
          };
      case "score" -> {
        if (!hasTexts || !direction.isEmpty()) {
          throw ApiError.badParameter(
              "sort_by", "score requires search[] and cannot be combined with sort_dir");
        }
        yield Comparator.comparingDouble(Found::score).reversed().thenComparing(byName);
      }
      default -> throw unexpected(parameters, "sort_by", "alpha or score");
    };
  }

  private static ApiError unexpected(ReadParameters parameters, String name, String expected) {
    return ApiError.badParameter(
        name, "expected " + expected + ", got " + Quoting.quote(parameters.text(name)));
  }

  private static boolean isTrue(ReadParameters parameters, String name, boolean absent)
      throws ApiError {
    return switch (parameters.text(name)) {
      case "" -> absent;
      case "true", "1" -> true;
      case "false", "0" -> false;
      default -> throw unexpected(parameters, name, "true or false");
    };
  }

  private static int number(ReadParameters parameters, String name, int absent, int min, int max)
      throws ApiError {
    String expected = "a whole number up to " + max;
    long number = parameters.number(name, absent, _ -> unexpected(parameters, name, expected));
    if (number < min || number > max) {
      throw unexpected(parameters, name, expected);
    }
    return (int) number;
  }

  private static Map<String, MetricMetadata> families(ShardedStorage storage, BudgetScope budget) {
    Map<String, MetricMetadata> families = new HashMap<>();
    List<MetricMetadata> all = storage.metadata(budget).families();
    budget.charge((long) BudgetScope.ENTRY_BYTES * all.size());
    all.forEach(each -> families.put(each.family(), each));
    return families;
  }

  /** {@code families} is empty unless metadata were asked for. */
  private record Results(
      String key,
      List<Found> found,
      int batch,
      boolean withScore,
      Map<String, MetricMetadata> families,
      boolean hasMore,
      List<String> warnings) {

    void write(OutputStream out) throws IOException {
      JsonOutput json = new JsonOutput(out);
      int next = 0;
      do {
        int end = (int) Math.min(found.size(), (long) next + batch);
        json.open().key("results").array(found.subList(next, end), each -> write(json, each));
        json.close().raw("\n");
        next = end;
      } while (next < found.size());
      json.open().field("status", "success").field("has_more", hasMore);
      if (!warnings.isEmpty()) {
        json.key("warnings").strings(warnings);
      }
      json.close().raw("\n");
      json.flush();
    }

    private void write(JsonOutput json, Found one) throws IOException {
      json.open().field(key, one.name);
      if (withScore) {
        json.key("score").raw(FloatText.of(one.score));
      }
      MetricMetadata metadata = families.isEmpty() ? null : metadata(one.name);
      if (metadata != null) {
        json.field("type", metadata.type().text());
        json.field("help", metadata.help()).field("unit", metadata.unit());
      }
      json.close();
    }

    /** A metric's metadata, by its own name or that of its histogram or summary. */
    private @Nullable MetricMetadata metadata(String metric) {
      MetricMetadata family = families.get(metric);
      for (String suffix : SUFFIXES) {
        if (family == null && metric.endsWith(suffix)) {
          family = families.get(metric.substring(0, metric.length() - suffix.length()));
        }
      }
      return family;
    }
  }

  /**
   * Scores names against search terms. A name that starts with a term scores 1.
   *
   * @param texts the terms, of which one must match; with none, all names match
   * @param leastScore from 0 to 1
   */
  record NameSearch(
      List<String> texts, Algorithm algorithm, double leastScore, boolean isCaseSensitive) {

    /** How much of the score depends on where in the name the term starts. */
    private static final double PLACE_WEIGHT = 0.9;

    /** Best score of a name that does not begin with the text. */
    private static final double NO_PREFIX = 0.999;

    private static final double PREFIX_BONUS = 0.1;
    private static final int PREFIX_MAX = 4;

    /** How a name may differ from a term. */
    enum Algorithm {
      /** Other characters may come between those of the term. */
      SUBSEQUENCE,
      /** Wrong or transposed characters are allowed if a minimum score is set. */
      JAROWINKLER
    }

    NameSearch {
      texts =
          isCaseSensitive
              ? List.copyOf(texts)
              : texts.stream().map(text -> text.toLowerCase(Locale.ROOT)).toList();
    }

    /** From 0 to 1; empty if the name does not match. */
    OptionalDouble score(String name, BudgetScope budget) {
      if (texts.isEmpty()) {
        return OptionalDouble.of(1);
      }
      String given = isCaseSensitive ? name : name.toLowerCase(Locale.ROOT);
      return texts.stream()
          .mapToDouble(text -> score(text, given, budget))
          .filter(score -> score >= 0 && score >= leastScore)
          .max();
    }

    /** Negative if the name does not match. */
    private double score(String text, String name, BudgetScope budget) {
      budget.workOn(name);
      if (name.startsWith(text)) {
        return 1;
      }
      return switch (algorithm) {
        case SUBSEQUENCE -> subsequence(text, name, budget);
        case JAROWINKLER -> {
          int place = name.indexOf(text);
          if (place >= 0) {
            yield 1 - PLACE_WEIGHT * place / (name.length() - text.length());
          }
          yield leastScore > 0 ? similarity(text, name, budget) : -1;
        }
      };
    }

    /** The best score over all start positions. Long consecutive runs count most. */
    private static double subsequence(String text, String name, BudgetScope budget) {
      double best = -1;
      for (int start = name.indexOf(text.charAt(0));
          start >= 0;
          start = name.indexOf(text.charAt(0), start + 1)) {
        budget.workOn(name);
        best = Math.max(best, subsequence(text, name, start));
      }
      return best;
    }

    private static double subsequence(String text, String name, int start) {
      double sum = 0;
      int gaps = start;
      int run = 0;
      int at = start;
      for (int i = 0; i < text.length(); i++) {
        int next = name.indexOf(text.charAt(i), at);
        if (next < 0) {
          return -1;
        }
        if (next > at) {
          sum += (double) run * run;
          gaps += next - at;
          run = 0;
        }
        run++;
        at = next + 1;
      }
      sum += (double) run * run;
      double length = name.length();
      double missed = gaps / length + (length - at) / (2 * length);
      return Math.max(0, NO_PREFIX * (sum - missed) / ((double) text.length() * text.length()));
    }

    /** Jaro-Winkler similarity: 1 for equal strings, 0 if they have nothing in common. */
    static double similarity(String one, String other, BudgetScope budget) {
      int reach = Math.max(0, Math.max(one.length(), other.length()) / 2 - 1);
      boolean[] taken = new boolean[other.length()];
      StringBuilder common = new StringBuilder();
      for (int i = 0; i < one.length(); i++) {
        budget.workOn(other);
        int end = Math.min(other.length(), i + reach + 1);
        for (int j = Math.max(0, i - reach); j < end; j++) {
          if (!taken[j] && one.charAt(i) == other.charAt(j)) {
            taken[j] = true;
            common.append(one.charAt(i));
            break;
          }
        }
      }
      if (common.isEmpty()) {
        return 0;
      }
      int exchanged = 0;
      int at = 0;
      for (int j = 0; j < taken.length; j++) {
        if (taken[j] && other.charAt(j) != common.charAt(at++)) {
          exchanged++;
        }
      }
      double matches = common.length();
      double jaro =
          (matches / one.length()
                  + matches / other.length()
                  + (matches - exchanged / 2.0) / matches)
              / 3;
      int prefix = 0;
      int prefixMax = Math.min(PREFIX_MAX, Math.min(one.length(), other.length()));
      while (prefix < prefixMax && one.charAt(prefix) == other.charAt(prefix)) {
        prefix++;
      }
      return jaro + prefix * PREFIX_BONUS * (1 - jaro);
    }
  }
}
