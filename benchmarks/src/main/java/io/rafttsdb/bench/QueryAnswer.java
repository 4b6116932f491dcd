package io.rafttsdb.bench;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/** Compares the query API responses of two systems. */
final class QueryAnswer {

  private static final JsonFactory JSON = new JsonFactory();

  /** Relative tolerance for values, because the order of summation differs between systems. */
  private static final double TOLERANCE = 1e-9;

  private QueryAnswer() {}

  /** Whether two responses are equal, ignoring the order of series. */
  static boolean areSame(byte[] one, byte[] other) throws IOException {
    return isSame(data(one), data(other));
  }

  /** The size of a lookup's or a range query's answer, to show how far two are apart. */
  static String summary(byte[] answer) throws IOException {
    Object data = data(answer);
    if (data instanceof List<?> found) {
      return String.format(Locale.ROOT, "%,d found", found.size());
    }
    List<?> series = (List<?>) of((TreeMap<?, ?>) data, "result");
    DoubleSummaryStatistics values =
        series.stream()
            .flatMap(each -> ((List<?>) of((TreeMap<?, ?>) each, "values")).stream())
            .map(point -> ((List<?>) point).get(1).toString().replace("Inf", "Infinity"))
            .mapToDouble(Double::parseDouble)
            .filter(Double::isFinite)
            .summaryStatistics();
    return String.format(
        Locale.ROOT,
        "%,d series, %,d values, sum %.6g",
        series.size(),
        values.getCount(),
        values.getSum());
  }

  /**
   * Compares answers of {@code series} that are too large to parse into maps, by checksums and
   * ignoring the order. Labels must not contain braces.
   */
  static boolean haveSameSeries(byte[] one, byte[] other) {
    return one.length == other.length && seriesChecksum(one) == seriesChecksum(other);
  }

  private static long seriesChecksum(byte[] answer) {
    CRC32C crc = new CRC32C();
    long sum = 0;
    int start = 0;
    for (int i = 0; i < answer.length; i++) {
      if (answer[i] == '{') {
        start = i;
      } else if (answer[i] == '}') {
        crc.reset();
        crc.update(answer, start, i - start);
        sum += crc.getValue();
        start = i;
      }
    }
    return sum;
  }

  /** Parses {@code data} into maps, strings and lists. Lists of maps are sorted. */
  private static Object data(byte[] answer) throws IOException {
    try (JsonParser json = JSON.createParser(answer)) {
      json.nextToken();
      Object root = value(json);
      if (root instanceof TreeMap<?, ?> map && "success".equals(map.get("status"))) {
        return String.valueOf(map.get("data")).isEmpty() ? "" : map.get("data");
      }
      throw new IOException("expected a success, got " + root);
    }
  }

  private static Object value(JsonParser json) throws IOException {
    switch (json.currentToken()) {
      case START_OBJECT -> {
        TreeMap<String, Object> map = new TreeMap<>();
        while (json.nextToken() != JsonToken.END_OBJECT) {
          String name = json.currentName();
          json.nextToken();
          map.put(name, value(json));
        }
        return map;
      }
      case START_ARRAY -> {
        List<Object> list = new ArrayList<>();
        while (json.nextToken() != JsonToken.END_ARRAY) {
          list.add(value(json));
        }
        if (!list.isEmpty() && list.getFirst() instanceof TreeMap<?, ?>) {
          list.sort((a, b) -> sortKey(a).compareTo(sortKey(b)));
        }
        return list;
      }
      default -> {
        return json.getText();
      }
    }
  }

  private static String sortKey(Object element) {
    TreeMap<?, ?> map = (TreeMap<?, ?>) element;
    Object labels = map.get("metric");
    return String.valueOf(labels == null ? map : labels);
  }

  private static boolean isSame(Object one, Object other) {
    if (one instanceof TreeMap<?, ?> map && other instanceof TreeMap<?, ?> map2) {
      return map.keySet().equals(map2.keySet())
          && map.keySet().stream().allMatch(key -> isSame(of(map, key), of(map2, key)));
    }
    if (one instanceof List<?> list && other instanceof List<?> list2) {
      if (list.size() != list2.size()) {
        return false;
      }
      for (int i = 0; i < list.size(); i++) {
        if (!isSame(list.get(i), list2.get(i))) {
          return false;
        }
      }
      return true;
    }
    return one.equals(other) || isSameNumber(one, other);
  }

  private static Object of(TreeMap<?, ?> map, Object key) {
    Object value = map.get(key);
    if (value == null) {
      throw new IllegalStateException("no " + key);
    }
    return value;
  }

  private static boolean isSameNumber(Object one, Object other) {
    try {
      double a = Double.parseDouble(one.toString());
      double b = Double.parseDouble(other.toString());
      return Math.abs(a - b) <= TOLERANCE * Math.max(Math.abs(a), Math.abs(b));
    } catch (NumberFormatException e) {
      return false;
    }
  }
}
