package io.rafttsdb.node.query;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.wire.ProtoWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.function.Predicate;

/**
 * The names that a scraper gets. Those that it can't read get underscores, which can make different
 * names equal. Series that would become equal are {@linkplain #reversible kept apart}.
 */
record FederatedNames(boolean isAnyRead) {

  private static final String INSTANCE = "instance";
  private static final byte[] STORED_INSTANCE = strings(List.of(INSTANCE));
  private static final byte[] STORED_METRIC_NAME = strings(List.of(Labels.METRIC_NAME));

  /** Whether no name of a label needs quotes or escaping. */
  static boolean arePlain(Labels stored) {
    byte[] bytes = stored.canonical();
    for (int name = 0; name < bytes.length; ) {
      int value = Labels.endOfString(bytes, name);
      if (!Quoting.isPlainLabelName(bytes, Labels.startOfString(bytes, name), value)) {
        return false;
      }
      name = Labels.endOfString(bytes, value);
    }
    return true;
  }

  String metric(String stored) {
    return escaped(stored, Quoting::isPlainMetricName);
  }

  /**
   * The names and values of {@link #labels(Labels)}, each after its length as in {@link
   * Labels#canonical}. Those of most series are copied as they are stored.
   */
  byte[] labels(FederatedSample sample) {
    if (!sample.hasPlainNames()) {
      List<String> all = new ArrayList<>();
      labels(sample.labels()).forEach((name, value) -> Collections.addAll(all, name, value));
      return strings(all);
    }
    Labels stored = sample.labels();
    byte[] bytes = stored.canonical();
    int start = find(stored, STORED_METRIC_NAME);
    int end = stored.endOfLabel(start);
    int kept = bytes.length - (end - start);
    boolean hasInstance = find(stored, STORED_INSTANCE) >= 0;
    byte[] labels = new byte[hasInstance ? kept : kept + STORED_INSTANCE.length + 1];
    System.arraycopy(bytes, 0, labels, 0, start);
    System.arraycopy(bytes, end, labels, start, bytes.length - end);
    if (!hasInstance) { // the last byte stays 0, the length of the value
      System.arraycopy(STORED_INSTANCE, 0, labels, kept, STORED_INSTANCE.length);
    }
    return labels;
  }

  /** The offset of the label with this stored name, or -1. */
  private static int find(Labels labels, byte[] name) {
    byte[] bytes = labels.canonical();
    for (int at = 0; at < bytes.length; at = labels.endOfLabel(at)) {
      if (bytes[at] == name[0]
          && Arrays.equals(bytes, at, at + name.length, name, 0, name.length)) {
        return at;
      }
    }
    return -1;
  }

  private static byte[] strings(List<String> texts) {
    ProtoWriter out = new ProtoWriter();
    for (String text : texts) {
      byte[] utf8 = text.getBytes(UTF_8);
      out.varint(utf8.length);
      out.raw(utf8, 0, utf8.length);
    }
    return out.copy();
  }

  /**
   * A scraper rejects the whole answer if a series has a name twice, so the values of labels whose
   * names become equal are joined by semicolons, as OTLP attributes are. Adds {@code instance=""}
   * if the series has no such label, so that the scraper does not attach its own.
   */
  Map<String, String> labels(Labels stored) {
    Map<String, String> labels = new LinkedHashMap<>();
    stored.forEach((name, value) -> {
      if (!name.equals(Labels.METRIC_NAME)) {
        labels.merge(labelName(name), value, (first, next) -> first + ";" + next);
      }
    });
    labels.putIfAbsent(INSTANCE, "");
    return labels;
  }

  /** The series that the scraper stores. */
  Labels series(Labels stored) {
    Labels.Builder series = new Labels.Builder();
    labels(stored).forEach(series::set);
    return series.set(Labels.METRIC_NAME, metric(stored.metricName())).build();
  }

  /**
   * The series with names that a scraper can read, and that tell the stored ones. A name that is
   * taken even so, as by a series that was stored in this form, is escaped again.
   */
  static Labels reversible(Labels stored, Predicate<Labels> isTaken) {
    Labels.Builder labels = new Labels.Builder();
    stored.forEach((name, value) -> {
      String shown = name;
      if (!Quoting.isPlainLabelName(name)) {
        do {
          shown = withCodes(shown, Quoting::isPlainLabelName);
        } while (stored.has(shown));
      }
      labels.set(shown, value);
    });
    Labels series = labels.build();
    while (!Quoting.isPlainMetricName(series.metricName()) || isTaken.test(series)) {
      String metric = withCodes(series.metricName(), Quoting::isPlainMetricName);
      series = series.with(Labels.METRIC_NAME, metric);
    }
    return series;
  }

  /** Prometheus's escaping scheme {@code values}, in which {@code a.b} is {@code U__a_2e_b}. */
  private static String withCodes(String name, Predicate<String> isPlain) {
    return "U__"
        + replaced(name.replace("_", "__"), isPlain, c -> "_" + Integer.toHexString(c) + "_");
  }

  /** A label that would become the metric's name gets Prometheus's prefix for conflicts. */
  private String labelName(String name) {
    String escaped = escaped(name, Quoting::isPlainLabelName);
    return escaped.equals(Labels.METRIC_NAME) ? "exported_" + escaped : escaped;
  }

  private String escaped(String name, Predicate<String> isPlain) {
    return isAnyRead || isPlain.test(name) ? name : replaced(name, isPlain, _ -> "_");
  }

  private static String replaced(
      String name, Predicate<String> isPlain, IntFunction<String> replacement) {
    StringBuilder escaped = new StringBuilder();
    name.codePoints()
        .forEach(c -> {
          String one = Character.toString(c);
          escaped.append(
              isPlain.test(escaped.isEmpty() ? one : "_" + one) ? one : replacement.apply(c));
        });
    return escaped.toString();
  }
}
