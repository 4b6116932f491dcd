package io.rafttsdb.node.http;

import io.rafttsdb.node.activity.ActivityTracker;
import java.util.List;
import java.util.Map;

/** Describes a request for the log, without anything that could be a secret. */
final class RequestSummary {

  /**
   * Other parameters may be credentials, such as InfluxDB's {@code u} and {@code p}. The long ones
   * come last, since the text may be truncated.
   */
  private static final List<String> PARAMETERS =
      List.of("time", "start", "end", "step", "query", "match[]");

  private static final int CHARS_MAX = ActivityTracker.TEXT_BYTES_MAX;

  private RequestSummary() {}

  static String of(
      String method,
      String path,
      String client,
      int bodyBytes,
      Map<String, List<String>> parameters) {
    StringBuilder text = new StringBuilder(128).append(method).append(' ');
    append(text, path).append(" from ").append(client);
    if (bodyBytes > 0) {
      text.append(" with a body of ").append(bodyBytes).append(" bytes");
    }
    for (String name : PARAMETERS) {
      for (String value : parameters.getOrDefault(name, List.of())) {
        if (text.length() < CHARS_MAX) {
          append(text.append(", ").append(name).append('='), value);
        }
      }
    }
    return text.toString();
  }

  private static StringBuilder append(StringBuilder text, String value) {
    return text.append(value, 0, Math.min(value.length(), CHARS_MAX));
  }
}
