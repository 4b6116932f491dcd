package io.rafttsdb.node.config;

import static io.rafttsdb.storage.api.HistorySettings.BLOCK_ENCODING;
import static io.rafttsdb.storage.api.HistorySettings.RETENTION_FILTER;
import static io.rafttsdb.storage.api.IngestSettings.CLUSTERS_MAX;
import static io.rafttsdb.storage.api.IngestSettings.CLUSTER_LABEL;
import static io.rafttsdb.storage.api.IngestSettings.FAILOVER_TIMEOUT;
import static io.rafttsdb.storage.api.IngestSettings.RELABEL_CONFIGS;
import static io.rafttsdb.storage.api.IngestSettings.REPLICA_LABEL;
import static io.rafttsdb.storage.api.IngestSettings.SERIES_MAX;
import static io.rafttsdb.storage.api.IngestSettings.SERIES_OF_METRIC_MAX;
import static io.rafttsdb.storage.api.ProtocolSettings.BUCKET_LABEL;
import static io.rafttsdb.storage.api.ProtocolSettings.INSTANCE_FROM_HOST;
import static io.rafttsdb.storage.api.ProtocolSettings.PROMOTED_ATTRIBUTES;
import static io.rafttsdb.storage.api.ProtocolSettings.START_TIME_ZEROS;

import io.rafttsdb.node.relabel.RelabelRules;
import io.rafttsdb.node.relabel.StoredRelabeling;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.HistorySettings;
import io.rafttsdb.storage.api.IngestSettings;
import io.rafttsdb.storage.api.RetentionFilter;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Parses and formats the replicated settings, under the names that users see. */
public final class SettingsText {

  private static final String OUT_OF_ORDER_WINDOW = "out_of_order_window";
  private static final String RETENTION_TIME = "retention_time";
  private static final String RETENTION_SIZE = "retention_size";
  private static final String BLOCK_RANGE_FACTOR = "block_range_factor";
  private static final String BLOCK_RANGE = "block_range";

  private static final List<String> CHANGEABLE =
      List.of(
          OUT_OF_ORDER_WINDOW,
          RETENTION_TIME,
          RETENTION_SIZE,
          BLOCK_RANGE_FACTOR,
          REPLICA_LABEL,
          CLUSTER_LABEL,
          FAILOVER_TIMEOUT,
          CLUSTERS_MAX,
          RELABEL_CONFIGS,
          SERIES_MAX,
          SERIES_OF_METRIC_MAX,
          BUCKET_LABEL,
          PROMOTED_ATTRIBUTES,
          INSTANCE_FROM_HOST,
          START_TIME_ZEROS,
          BLOCK_ENCODING,
          RETENTION_FILTER);

  /** Converts user input to the form that {@link IngestSettings} stores. */
  private static final Map<String, UnaryOperator<String>> INGEST =
      Map.ofEntries(
          Map.entry(REPLICA_LABEL, UnaryOperator.identity()),
          Map.entry(CLUSTER_LABEL, UnaryOperator.identity()),
          Map.entry(FAILOVER_TIMEOUT, text -> Long.toString(milliseconds(text))),
          Map.entry(CLUSTERS_MAX, text -> Integer.toString(number(text))),
          Map.entry(RELABEL_CONFIGS, SettingsText::rules),
          Map.entry(SERIES_MAX, SettingsText::count),
          Map.entry(SERIES_OF_METRIC_MAX, SettingsText::count),
          Map.entry(BUCKET_LABEL, UnaryOperator.identity()),
          Map.entry(PROMOTED_ATTRIBUTES, UnaryOperator.identity()),
          Map.entry(INSTANCE_FROM_HOST, SettingsText::trueOrFalse),
          Map.entry(START_TIME_ZEROS, SettingsText::trueOrFalse));

  /** Converts user input to the form that {@link HistorySettings} stores. */
  private static final Map<String, UnaryOperator<String>> HISTORY =
      Map.of(
          BLOCK_ENCODING,
          text -> BlockEncoding.parse(text).toString(),
          RETENTION_FILTER,
          text -> RetentionFilter.encodeAll(RetentionFilterText.parse(text)));

  private static final String NO_LIMIT = "none";

  private SettingsText() {}

  /** Parses new values for some settings; the exception says what was expected. */
  public static SettingsChange parse(Map<String, List<String>> values) {
    TreeSet<String> unknown = new TreeSet<>(values.keySet());
    CHANGEABLE.forEach(unknown::remove);
    if (unknown.contains(BLOCK_RANGE)) {
      throw new IllegalArgumentException(
          BLOCK_RANGE + " cannot be changed after the cluster is created");
    }
    if (!unknown.isEmpty() || values.isEmpty()) {
      throw new IllegalArgumentException(
          "expected one or more of "
              + CHANGEABLE
              + ", got "
              + (unknown.isEmpty() ? "none" : unknown));
    }
    Map<String, String> single = new TreeMap<>();
    values.forEach((name, all) -> {
      if (all.size() != 1 && !name.equals(RETENTION_FILTER)) {
        throw new IllegalArgumentException(name + ": expected one value, got " + all);
      }
      single.put(name, all.size() == 1 ? all.getFirst() : String.join(", ", all));
    });
    SettingsChange change =
        new SettingsChange(
            value(single, OUT_OF_ORDER_WINDOW, SettingsText::milliseconds),
            value(single, RETENTION_TIME, limit(SettingsText::milliseconds)),
            value(single, RETENTION_SIZE, limit(PrometheusSize::parse)),
            value(single, BLOCK_RANGE_FACTOR, SettingsText::number),
            stored(INGEST, single),
            stored(HISTORY, single));
    Settings _ = change.over(new Settings(Settings.BLOCK_RANGE_MIN_MS, 0)); // checks the values
    return change;
  }

  private static Map<String, String> stored(
      Map<String, UnaryOperator<String>> readers, Map<String, String> values) {
    Map<String, String> changed = new TreeMap<>();
    readers.forEach((name, reader) -> {
      String text = value(values, name, reader);
      if (text != null) {
        changed.put(name, text);
      }
    });
    return changed;
  }

  /** Checks relabeling rules, and returns their stored form. */
  static String rules(String yaml) {
    RelabelRules.check(yaml);
    return StoredRelabeling.of(yaml);
  }

  private static String trueOrFalse(String text) {
    String word = text.toLowerCase(Locale.ROOT);
    if (!word.equals("true") && !word.equals("false")) {
      throw new IllegalArgumentException("expected true or false, got \"" + text + "\"");
    }
    return word;
  }

  /** A series limit; stored as 0 if there is none. */
  private static String count(String text) {
    try {
      return text.equals(NO_LIMIT) ? "0" : Long.toString(Long.parseLong(text));
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("expected a number or none, got \"" + text + "\"", e);
    }
  }

  /** Null if there is no such value; a failure names the setting. */
  static <T> @Nullable T value(
      Map<String, String> values, String name, Function<String, T> reader) {
    String text = values.get(name);
    try {
      return text == null ? null : reader.apply(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(name + ": " + e.getMessage(), e);
    }
  }

  private static long milliseconds(String text) {
    return PrometheusDuration.parse(text).toMillis();
  }

  private static Function<String, Long> limit(Function<String, Long> reader) {
    return text -> text.equals(NO_LIMIT) ? Long.valueOf(Settings.UNLIMITED) : reader.apply(text);
  }

  private static int number(String text) {
    try {
      return Integer.parseInt(text);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("expected a number, got \"" + text + "\"", e);
    }
  }

  /** All settings by name, in the order in which they are shown. */
  public static Map<String, String> of(Settings settings) {
    Map<String, String> texts = new LinkedHashMap<>();
    texts.put(BLOCK_RANGE, duration(settings.blockRangeMs()));
    texts.put(OUT_OF_ORDER_WINDOW, duration(settings.outOfOrderWindowMs()));
    texts.put(RETENTION_TIME, retentionTime(settings, NO_LIMIT));
    texts.put(RETENTION_SIZE, retentionSize(settings, NO_LIMIT));
    texts.put(BLOCK_RANGE_FACTOR, Integer.toString(settings.rangeFactor()));
    IngestSettings ingest = settings.ingest();
    texts.put(REPLICA_LABEL, ingest.replicaLabel());
    texts.put(CLUSTER_LABEL, ingest.clusterLabel());
    texts.put(FAILOVER_TIMEOUT, duration(ingest.failoverTimeoutMs()));
    texts.put(CLUSTERS_MAX, Integer.toString(ingest.clustersMax()));
    texts.put(RELABEL_CONFIGS, StoredRelabeling.typed(ingest.relabelConfigs()));
    texts.put(SERIES_MAX, limit(ingest.seriesMax()));
    texts.put(SERIES_OF_METRIC_MAX, limit(ingest.seriesOfMetricMax()));
    texts.putAll(ingest.protocols().texts());
    texts.putAll(settings.history().texts());
    texts.put(RETENTION_FILTER, RetentionFilterText.format(settings.history().retentionFilters()));
    return texts;
  }

  /** The names of the settings that a change gives. */
  public static List<String> names(SettingsChange change) {
    Map<String, @Nullable Object> values = new TreeMap<>(change.ingest());
    values.putAll(change.history());
    values.put(OUT_OF_ORDER_WINDOW, change.outOfOrderWindowMs());
    values.put(RETENTION_TIME, change.retentionMs());
    values.put(RETENTION_SIZE, change.retentionBytes());
    values.put(BLOCK_RANGE_FACTOR, change.rangeFactor());
    return CHANGEABLE.stream().filter(name -> values.get(name) != null).toList();
  }

  /** Reads back from {@link #of} the settings that shape and drop blocks; ignores the others. */
  public static Settings ofBlocks(Map<String, String> texts) {
    Long rangeMs = value(texts, BLOCK_RANGE, SettingsText::milliseconds);
    return new SettingsChange(
            null,
            value(texts, RETENTION_TIME, limit(SettingsText::milliseconds)),
            value(texts, RETENTION_SIZE, limit(PrometheusSize::parse)),
            value(texts, BLOCK_RANGE_FACTOR, SettingsText::number))
        .withHistory(stored(HISTORY, texts))
        .over(new Settings(rangeMs == null ? Settings.BLOCK_RANGE_DEFAULT_MS : rangeMs, 0));
  }

  static String duration(long ms) {
    return PrometheusDuration.format(Duration.ofMillis(ms));
  }

  static String retentionTime(Settings settings, String unlimited) {
    long ms = settings.retentionMs();
    return ms == Settings.UNLIMITED ? unlimited : duration(ms);
  }

  static String retentionSize(Settings settings, String unlimited) {
    long bytes = settings.retentionBytes();
    return bytes == Settings.UNLIMITED ? unlimited : PrometheusSize.format(bytes);
  }

  private static String limit(long series) {
    return series == 0 ? NO_LIMIT : Long.toString(series);
  }
}
