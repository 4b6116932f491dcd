package io.rafttsdb.node.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Base64;
import java.util.Map;
import java.util.TreeMap;

/**
 * What became of a write's samples, for the operator. A leader sends it to the forwarding node in a
 * header. Not thread-safe.
 */
public final class WriteReceipt {

  public static final String HEADER = "X-Raft-Tsdb-Receipt";
  public static final long NO_TIME = Long.MIN_VALUE;

  private static final int EXAMPLE_CHARS_MAX = 300;

  /** Examples beyond this are left out of the header, which must stay below 8 KiB. */
  private static final int HEADER_CHARS_MAX = 3000;

  private final Map<RefusalReason, Refused> refused = new TreeMap<>();

  /** Not in the header, since the node that receives a write finds them. */
  private final Map<WriteWarning.Reason, WriteWarning> warnings = new TreeMap<>();

  private long newestMs = NO_TIME;
  private long dropped;
  private long newSeries;

  public record Refused(long count, String example) {}

  public boolean has(RefusalReason reason) {
    return refused.containsKey(reason);
  }

  /** The first example of a reason stays. */
  public void refuse(RefusalReason reason, long count, String example) {
    if (count > 0) {
      refused.merge(
          reason,
          new Refused(count, Caller.shortened(example, EXAMPLE_CHARS_MAX)),
          (first, _) -> new Refused(first.count + count, first.example));
    }
  }

  /** The first warning of a reason stays. */
  public void warn(WriteWarning warning) {
    warnings.putIfAbsent(warning.reason(), warning);
  }

  public Map<WriteWarning.Reason, WriteWarning> warnings() {
    return warnings;
  }

  public void saw(long timestampMs) {
    newestMs = Math.max(newestMs, timestampMs);
  }

  /** Series that the Head did not know, and has taken. */
  public void introduce(long series) {
    newSeries += series;
  }

  public long newSeries() {
    return newSeries;
  }

  /** By relabeling, or as an HA pair's duplicates. */
  public void drop(long samples) {
    dropped += samples;
  }

  public void addAll(WriteReceipt other) {
    other.refused.forEach((reason, each) -> refuse(reason, each.count, each.example));
    other.warnings.forEach(warnings::putIfAbsent);
    saw(other.newestMs);
    drop(other.dropped);
    introduce(other.newSeries);
  }

  public Map<RefusalReason, Refused> refused() {
    return refused;
  }

  public long newestMs() {
    return newestMs;
  }

  public long dropped() {
    return dropped;
  }

  /**
   * The newest timestamp, a comma and the new series, then {@code ,REASON:COUNT:EXAMPLE} for each
   * reason, with the example in Base64.
   */
  public String toHeader() {
    StringBuilder text = new StringBuilder().append(newestMs).append(',').append(newSeries);
    refused.forEach((reason, each) -> {
      text.append(',').append(reason.name()).append(':').append(each.count).append(':');
      text.append(
          text.length() > HEADER_CHARS_MAX
              ? ""
              : Base64.getEncoder().encodeToString(each.example.getBytes(UTF_8)));
    });
    return text.toString();
  }

  public void addHeader(String header) {
    String[] parts = header.replace(':', ',').split(",", -1); // needs no regular expression
    try {
      saw(Long.parseLong(parts[0]));
      introduce(parts.length > 1 ? Long.parseLong(parts[1]) : 0);
      for (int i = 2; i + 2 < parts.length; i += 3) {
        refuse(
            RefusalReason.valueOf(parts[i]),
            Long.parseLong(parts[i + 1]),
            new String(Base64.getDecoder().decode(parts[i + 2]), UTF_8));
      }
    } catch (IllegalArgumentException e) {
      // A later release may have more reasons, which then count as unknown.
    }
  }
}
