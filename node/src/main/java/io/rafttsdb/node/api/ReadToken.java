package io.rafttsdb.node.api;

import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How much of the log of each shard a client has seen: {@code <cluster id>;<shard>:<index>}, shards
 * separated by commas. A read that carries it sees at least as much, on any node.
 *
 * @param indexes the log index seen, by shard number; absent for a shard of which nothing was seen
 */
public record ReadToken(UUID clusterId, SortedMap<Integer, Long> indexes) {

  /** Set on replies to writes and reads, and accepted on read requests. */
  public static final String HEADER = "X-Raft-Tsdb-Token";

  private static final Pattern FORM =
      Pattern.compile("([0-9a-fA-F-]{36});(\\d{1,3}:\\d{1,18}(?:,\\d{1,3}:\\d{1,18}){0,255})");

  public ReadToken {
    indexes = new TreeMap<>(indexes);
  }

  public ReadToken(UUID clusterId, int shard, long index) {
    this(clusterId, new TreeMap<>(Map.of(shard, index)));
  }

  /** From one index per shard, in shard order; negative if nothing was seen of the shard. */
  public static ReadToken ofAll(UUID clusterId, List<Long> indexes) {
    SortedMap<Integer, Long> seen = new TreeMap<>();
    for (int shard = 0; shard < indexes.size(); shard++) {
      if (indexes.get(shard) >= 0) {
        seen.put(shard, indexes.get(shard));
      }
    }
    return new ReadToken(clusterId, seen);
  }

  public static ReadToken parse(String text, UUID clusterId) throws ApiError {
    Matcher matcher = FORM.matcher(text);
    if (!matcher.matches()) {
      throw ApiError.badData(
          HEADER + ": expected <cluster id>;<shard>:<index>,..., got \"" + text + "\"");
    }
    if (!matcher.group(1).equalsIgnoreCase(clusterId.toString())) {
      throw ApiError.badData(
          HEADER
              + ": the token was issued by cluster "
              + matcher.group(1)
              + ", but this is cluster "
              + clusterId);
    }
    return new ReadToken(clusterId, indexes(matcher.group(2)));
  }

  private static SortedMap<Integer, Long> indexes(String text) {
    SortedMap<Integer, Long> indexes = new TreeMap<>();
    for (String pair : text.split(",", -1)) {
      int colon = pair.indexOf(':');
      indexes.merge(
          Integer.valueOf(pair.substring(0, colon)),
          Long.valueOf(pair.substring(colon + 1)),
          Math::max);
    }
    return indexes;
  }

  /** Merges the tokens of several shards' replies; ignores malformed and foreign ones. */
  public static ReadToken joined(UUID clusterId, List<String> tokens) {
    SortedMap<Integer, Long> joined = new TreeMap<>();
    for (String token : tokens) {
      Matcher matcher = FORM.matcher(token);
      if (matcher.matches() && matcher.group(1).equalsIgnoreCase(clusterId.toString())) {
        indexes(matcher.group(2)).forEach((shard, index) -> joined.merge(shard, index, Math::max));
      }
    }
    return new ReadToken(clusterId, joined);
  }

  /** The index seen of a shard, or -1. */
  public long indexOf(int shard) {
    return indexes.getOrDefault(shard, -1L);
  }

  @Override
  public String toString() {
    StringJoiner text = new StringJoiner(",", clusterId + ";", "");
    indexes.forEach((shard, index) -> text.add(shard + ":" + index));
    return text.toString();
  }
}
