package io.rafttsdb.storage.api;

import io.rafttsdb.storage.model.Labels;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * How old samples are stored; part of {@link Settings} since {@link ClusterVersions#HISTORY}.
 *
 * @param blockEncoding of merged and imported blocks. It is read when a block is ordered, never
 *     when it is built, so that replicas agree even if it changes in between
 * @param retentionFilters in the order in which they were given
 */
public record HistorySettings(BlockEncoding blockEncoding, List<RetentionFilter> retentionFilters) {

  public static final String BLOCK_ENCODING = "block_encoding";
  public static final String RETENTION_FILTER = "retention_filter";

  public static final List<String> NAMES = List.of(BLOCK_ENCODING, RETENTION_FILTER);

  /** What releases without these settings do. */
  public static final HistorySettings DEFAULT =
      new HistorySettings(BlockEncoding.PROMETHEUS, List.of());

  public HistorySettings {
    retentionFilters = List.copyOf(retentionFilters);
    if (retentionFilters.size() > RetentionFilter.COUNT_MAX) {
      throw new IllegalArgumentException(
          "expected at most "
              + RetentionFilter.COUNT_MAX
              + " retention filters, got "
              + retentionFilters.size());
    }
  }

  /** The stored values by name. */
  public Map<String, String> texts() {
    Map<String, String> texts = new LinkedHashMap<>();
    texts.put(BLOCK_ENCODING, blockEncoding.toString());
    texts.put(RETENTION_FILTER, RetentionFilter.encodeAll(retentionFilters));
    return texts;
  }

  /**
   * Returns a copy with some of the {@link #texts} replaced.
   *
   * @throws IllegalArgumentException if a value is invalid
   */
  public HistorySettings with(Map<String, String> changed) {
    Map<String, String> texts = texts();
    texts.putAll(changed);
    return of(name -> texts.getOrDefault(name, ""));
  }

  /** Leaves out default values, so that old and new members store the same bytes. */
  void addTo(Labels.Builder stored) {
    Map<String, String> changed = texts();
    changed.entrySet().removeAll(DEFAULT.texts().entrySet());
    changed.forEach(stored::set);
  }

  /** Parses the texts by name; an empty one stands for the default. */
  static HistorySettings of(UnaryOperator<String> texts) {
    String encoding = texts.apply(BLOCK_ENCODING);
    return new HistorySettings(
        encoding.isEmpty() ? BlockEncoding.PROMETHEUS : BlockEncoding.parse(encoding),
        RetentionFilter.decodeAll(texts.apply(RETENTION_FILTER)));
  }
}
