package io.rafttsdb.jepsen;

import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigSyntax;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An answer of Prometheus's HTTP API, of either program.
 *
 * @param body the JSON as maps, lists, texts and numbers
 */
record ApiAnswer(int status, Map<String, Object> body) {

  /** Java's and Go's exp, log, pow, sin and so on differ in the last bits, and sums add them up. */
  private static final double RELATIVE_MAX = 1e-9;

  private static final int DIGITS = 9;
  private static final Pattern NUMBER = Pattern.compile("-?\\d+(\\.\\d+)?(e[-+]?\\d+)?");

  /** Sends parameters as a form. */
  static ApiAnswer of(HttpClient client, URI server, String path, Map<String, String> parameters)
      throws IOException, InterruptedException {
    return of(client, server, path, parameters, Map.of());
  }

  static ApiAnswer of(
      HttpClient client,
      URI server,
      String path,
      Map<String, String> parameters,
      Map<String, String> headers)
      throws IOException, InterruptedException {
    HttpRequest.Builder request = HttpRequest.newBuilder(server.resolve(path));
    headers.forEach(request::header);
    String form =
        parameters.entrySet().stream()
            .map(each -> each.getKey() + "=" + encoded(each.getValue()))
            .collect(Collectors.joining("&"));
    HttpResponse<String> response =
        client.send(
            request
                .header("Content-Type", "application/x-www-form-urlencoded")
                .POST(BodyPublishers.ofString(form))
                .build(),
            BodyHandlers.ofString());
    return new ApiAnswer(response.statusCode(), parse(response.body()));
  }

  private static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }

  private static Map<String, Object> parse(String json) {
    return ConfigFactory.parseString(
            json, ConfigParseOptions.defaults().setSyntax(ConfigSyntax.JSON))
        .root()
        .unwrapped();
  }

  boolean isSuccess() {
    return status == 200;
  }

  /** What an error is of, and its text. */
  String error() {
    return body.get("errorType") + ": " + body.get("error");
  }

  /** Whether there is a series or a number in it. */
  boolean hasResult() {
    return body.get("data") instanceof Map<?, ?> data
        && data.get("result") instanceof List<?> result
        && !result.isEmpty();
  }

  boolean hasRemarks() {
    return body.containsKey("warnings") || body.containsKey("infos");
  }

  /** The text of an error. */
  String message() {
    return String.valueOf(body.get("error"));
  }

  boolean isOfType(ApiAnswer other) {
    return status == other.status
        && Objects.equals(body.get("errorType"), other.body.get("errorType"));
  }

  /** The remarks of a kind, {@code warnings} or {@code infos}. */
  Set<String> remarks(String kind) {
    return body.get(kind) instanceof List<?> remarks
        ? remarks.stream().map(String::valueOf).collect(Collectors.toCollection(TreeSet::new))
        : Set.of();
  }

  ApiAnswer withoutWarnings(String text) {
    Map<String, Object> rest = new TreeMap<>(body);
    rest.put(
        "warnings", remarks("warnings").stream().filter(each -> !each.contains(text)).toList());
    return new ApiAnswer(status, rest);
  }

  /** Whether a remark or the error has a text. */
  boolean has(Pattern text) {
    return text.matcher(body.toString()).find();
  }

  /** Whether both have the same data: numbers all but equal, a vector or matrix in any order. */
  boolean hasDataOf(ApiAnswer other) {
    return isLike(sorted(body.get("data")), sorted(other.body.get("data")));
  }

  /** This vector, less the buckets that count NaN and that the other's series does not have. */
  ApiAnswer withoutNanBucketsMissingFrom(ApiAnswer other) {
    Map<Map<?, ?>, List<?>> others = new HashMap<>();
    other.series().forEach(each -> others.put(labels(each), buckets(each)));
    return vector(
        series().stream()
            .map(each -> withoutNanBuckets(each, others.getOrDefault(labels(each), List.of())))
            .toList());
  }

  private static Map<?, ?> withoutNanBuckets(Map<?, ?> sample, List<?> except) {
    if (!(sample.get("histogram") instanceof List<?> point)) {
      return sample;
    }
    List<?> kept = new ArrayList<>(buckets(sample));
    kept.removeIf(bucket ->
        ((List<?>) bucket).get(3).equals("NaN")
            && except.stream().noneMatch(each -> isLike(each, bucket)));
    Map<Object, Object> histogram = new HashMap<>((Map<?, ?>) point.get(1));
    histogram.compute("buckets", (_, _) -> kept.isEmpty() ? null : kept);
    return Map.of("metric", labels(sample), "histogram", List.of(point.getFirst(), histogram));
  }

  private static List<?> buckets(Map<?, ?> sample) {
    return sample.get("histogram") instanceof List<?> point
            && ((Map<?, ?>) point.get(1)).get("buckets") instanceof List<?> buckets
        ? buckets
        : List.of();
  }

  /** The series of this vector whose labels pass a test. */
  ApiAnswer where(Predicate<Map<?, ?>> test) {
    return vector(series().stream().filter(each -> test.test(labels(each))).toList());
  }

  static Map<?, ?> labels(Map<?, ?> series) {
    return (Map<?, ?>) Objects.requireNonNull(series.get("metric"));
  }

  /** The same, less what only the syntax trees of later versions have, where it says nothing. */
  ApiAnswer withoutNewerKeys() {
    Map<String, Object> copy = new TreeMap<>();
    body.forEach((key, value) -> copy.put(key, withoutNewerKeys(value)));
    return new ApiAnswer(status, copy);
  }

  private static Object withoutNewerKeys(Object json) {
    return switch (json) {
      case List<?> list -> list.stream().<Object>map(ApiAnswer::withoutNewerKeys).toList();
      case Map<?, ?> map -> {
        Map<Object, Object> copy = new HashMap<>();
        map.forEach((key, value) -> {
          boolean isNew =
              switch (String.valueOf(key)) {
                case "anchored", "smoothed" -> Boolean.FALSE.equals(value);
                case "offsetExpr", "rangeExpr", "stepExpr" -> value == null;
                case "fillValues" ->
                    value == null
                        || (value instanceof Map<?, ?> sides
                            && sides.values().stream().allMatch(Objects::isNull));
                default -> false;
              };
          if (!isNew) {
            copy.put(key, value == null ? null : withoutNewerKeys(value));
          }
        });
        yield copy;
      }
      default -> json;
    };
  }

  /** The series of a vector or matrix: each its labels and its points, a time and a value. */
  List<Map<?, ?>> series() {
    return body.get("data") instanceof Map<?, ?> data && data.get("result") instanceof List<?> list
        ? list.stream()
            .filter(Map.class::isInstance)
            .<Map<?, ?>>map(each -> (Map<?, ?>) each)
            .toList()
        : List.of();
  }

  /** When any series has a point. */
  SortedSet<Long> timesMs() {
    return series().stream()
        .flatMap(series -> points(series).stream())
        .map(ApiAnswer::timeMs)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** The points of one time, as a vector. */
  ApiAnswer at(long timeMs) {
    List<Object> vector = new ArrayList<>();
    for (Map<?, ?> series : series()) {
      for (List<?> point : points(series)) {
        if (timeMs(point) == timeMs) {
          String kind = point.get(1) instanceof String ? "value" : "histogram";
          vector.add(Map.of("metric", labels(series), kind, point));
        }
      }
    }
    return vector(vector);
  }

  private ApiAnswer vector(List<?> series) {
    return new ApiAnswer(status, Map.of("data", Map.of("resultType", "vector", "result", series)));
  }

  private static long timeMs(List<?> point) {
    return Math.round(number(point.getFirst()) * 1000);
  }

  static double number(Object json) {
    return Double.parseDouble(json.toString().replace("Inf", "Infinity"));
  }

  static List<List<?>> points(Map<?, ?> series) {
    List<List<?>> points = new ArrayList<>();
    for (String key : List.of("value", "histogram")) {
      if (series.get(key) instanceof List<?> point) {
        points.add(point);
      }
    }
    for (String key : List.of("values", "histograms")) {
      if (series.get(key) instanceof List<?> list) {
        list.forEach(point -> points.add((List<?>) point));
      }
    }
    return points;
  }

  /** A text with its numbers cut to the digits that Go and Java share. */
  static String rounded(Object label) {
    Matcher number = NUMBER.matcher(String.valueOf(label));
    return number.replaceAll(
        match -> String.format("%." + (DIGITS - 1) + "e", Double.parseDouble(match.group())));
  }

  private static @Nullable Object sorted(@Nullable Object data) {
    if (data instanceof Map<?, ?> map
        && map.get("result") instanceof List<?> result
        && result.stream().allMatch(Map.class::isInstance)) {
      List<?> series =
          result.stream()
              .map(each -> (Map<?, ?>) each)
              .collect(Collectors.groupingBy(each -> String.valueOf(each.get("metric"))))
              .entrySet()
              .stream()
              .sorted(Map.Entry.comparingByKey())
              .map(each -> List.of(each.getKey(), each.getValue()))
              .toList();
      return List.of(String.valueOf(map.get("resultType")), series);
    }
    return data;
  }

  /** Whether two pieces of data are alike: numbers in texts need only be all but equal. */
  static boolean isLike(@Nullable Object a, @Nullable Object b) {
    if (a instanceof List<?> left && b instanceof List<?> right) {
      Iterator<?> others = right.iterator();
      return left.size() == right.size()
          && left.stream().allMatch(each -> isLike(each, others.next()));
    }
    if (a instanceof Map<?, ?> left && b instanceof Map<?, ?> right) {
      return left.keySet().equals(right.keySet())
          && left.keySet().stream().allMatch(key -> isLike(left.get(key), right.get(key)));
    }
    return Objects.equals(a, b)
        || (a instanceof String left && b instanceof String right && areNear(left, right));
  }

  private static boolean areNear(String a, String b) {
    try {
      double left = Double.parseDouble(a);
      double right = Double.parseDouble(b);
      return Double.isFinite(left - right)
          && Math.abs(left - right) <= RELATIVE_MAX * Math.max(Math.abs(left), Math.abs(right));
    } catch (NumberFormatException _) {
      return false;
    }
  }
}
