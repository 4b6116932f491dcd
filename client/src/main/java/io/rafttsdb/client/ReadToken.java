package io.rafttsdb.client;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A position in a cluster's logs. A read that carries it sees at least that state, on any node and
 * at any consistency. {@link RaftTsdbClient#token} returns a client's token; pass it to another
 * process as text.
 *
 * @param clusterId empty if nothing was seen
 * @param indexes the last log index seen, by shard number
 */
public record ReadToken(String clusterId, SortedMap<Integer, Long> indexes) {

  /** Used in both requests and responses. */
  static final String HEADER = "X-Raft-Tsdb-Token";

  /** Nothing was seen. */
  public static final ReadToken NONE = new ReadToken("", new TreeMap<>());

  private static final Pattern FORM =
      Pattern.compile("([0-9a-fA-F-]{36});(\\d{1,9}:\\d{1,18}(?:,\\d{1,9}:\\d{1,18})*)");

  public ReadToken {
    indexes = Collections.unmodifiableSortedMap(new TreeMap<>(indexes));
  }

  /**
   * Reads what {@link #toString} wrote.
   *
   * @throws IllegalArgumentException if the text is not a token
   */
  public static ReadToken parse(String text) {
    if (text.isEmpty()) {
      return NONE;
    }
    Matcher matcher = FORM.matcher(text);
    if (!matcher.matches()) {
      throw new IllegalArgumentException(
          "expected a token CLUSTER_ID;SHARD:INDEX,..., got \"" + text + "\"");
    }
    SortedMap<Integer, Long> indexes = new TreeMap<>();
    for (String pair : matcher.group(2).split(",", -1)) {
      int colon = pair.indexOf(':');
      indexes.put(
          Integer.valueOf(pair.substring(0, colon)), Long.valueOf(pair.substring(colon + 1)));
    }
    return new ReadToken(matcher.group(1), indexes);
  }

  /**
   * A token that covers both. If they are from different clusters, {@code other} wins unless it is
   * empty.
   */
  public ReadToken with(ReadToken other) {
    if (!other.clusterId.equals(clusterId)) {
      return other.indexes.isEmpty() ? this : other;
    }
    SortedMap<Integer, Long> joined = new TreeMap<>(indexes);
    other.indexes.forEach((shard, index) -> joined.merge(shard, index, Math::max));
    return joined.equals(indexes) ? this : new ReadToken(clusterId, joined);
  }

  /** {@code CLUSTER_ID;SHARD:INDEX,...}, or the empty string. */
  @Override
  public String toString() {
    return indexes.isEmpty()
        ? ""
        : indexes.entrySet().stream()
            .map(shard -> shard.getKey() + ":" + shard.getValue())
            .collect(Collectors.joining(",", clusterId + ";", ""));
  }
}
