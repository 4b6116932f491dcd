package io.rafttsdb.storage.api;

import java.time.Instant;

/**
 * A time range in which samples are lost, and why.
 *
 * @param minMs {@link Long#MIN_VALUE} if the range has no known beginning
 * @param maxMs inclusive; {@link Long#MAX_VALUE} if it has no known end
 */
public record LostSamples(long minMs, long maxMs, String cause) {

  public static LostSamples ofAnyTime(String cause) {
    return new LostSamples(Long.MIN_VALUE, Long.MAX_VALUE, cause);
  }

  @Override
  public String toString() {
    if (minMs == Long.MIN_VALUE) {
      return "samples of any time: " + cause;
    }
    String end = maxMs == Long.MAX_VALUE ? " on" : " to " + Instant.ofEpochMilli(maxMs);
    return "samples from " + Instant.ofEpochMilli(minMs) + end + ": " + cause;
  }
}
