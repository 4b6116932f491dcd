package io.rafttsdb.node.rules.notify;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.rules.state.Alert;
import io.rafttsdb.node.text.JsonRecords;
import java.io.ByteArrayOutputStream;
import java.net.URLEncoder;
import java.time.Instant;
import java.util.Map;
import java.util.SortedMap;
import java.util.function.BooleanSupplier;

/**
 * An alert that waits to be sent, shared by the queues of all Alertmanagers. It is kept as JSON,
 * which is much smaller than its maps and strings. The link is added only when it is sent, since it
 * repeats the rule's whole expression in each alert. Immutable.
 */
final class Notification {

  /** This object, its arrays' headers, its key and its entry in a queue. */
  private static final int OVERHEAD_BYTES = 200;

  /**
   * To the graph of a rule's expression.
   *
   * @param tenant whose rule it is; empty for the operator's, whatever labels its alerts have
   */
  record Link(String url, String expr, String tenant) {
    String text() {
      return url
          + "/graph?g0.expr="
          + URLEncoder.encode(expr, UTF_8)
          + "&g0.tab=1"
          + (tenant.isEmpty() ? "" : "&tenant=" + tenant);
    }
  }

  private record Fields(SortedMap<String, String> annotations, String startsAt, String endsAt) {}

  private final String tenant;
  private final byte[] labels;
  private final byte[] fields;
  private final Link link;
  private final long validMs;
  private final BooleanSupplier isOutdated;

  /**
   * Encodes the alert.
   *
   * @param tenant empty if it has none
   * @param labels identify the alert to an Alertmanager
   * @param validMs when a firing alert expires; it is not sent after that
   * @param isOutdated whether another node may send a newer state, which this must not overtake
   */
  Notification(
      String tenant,
      SortedMap<String, String> labels,
      Alert alert,
      Link link,
      long validMs,
      BooleanSupplier isOutdated) {
    this.tenant = tenant;
    this.labels = json(labels);
    this.fields =
        json(
            new Fields(
                alert.annotations(),
                Instant.ofEpochMilli(alert.firedMs()).toString(),
                Instant.ofEpochMilli(alert.isActive() ? validMs : alert.resolvedMs()).toString()));
    this.link = link;
    this.validMs = validMs;
    this.isOutdated = isOutdated;
  }

  private static byte[] json(Object value) {
    return JsonRecords.toLine(value).getBytes(UTF_8);
  }

  /** Equal in content for all states of an alert. Not to be modified. */
  byte[] labels() {
    return labels;
  }

  String tenant() {
    return tenant;
  }

  /** Whether its rule is the operator's, whatever tenant its labels name. */
  boolean isOperators() {
    return link.tenant.isEmpty();
  }

  long validMs() {
    return validMs;
  }

  boolean isOutdated() {
    return isOutdated.getAsBoolean();
  }

  long memoryBytes() {
    return (long) OVERHEAD_BYTES + tenant.length() + labels.length + fields.length;
  }

  Link link() {
    return link;
  }

  /** Of its JSON, in bytes. Encoding can make the link several times as long as its expression. */
  int length() {
    ByteArrayOutputStream json = new ByteArrayOutputStream();
    writeTo(json);
    return json.size();
  }

  void writeTo(ByteArrayOutputStream json) {
    json.writeBytes("{\"labels\":".getBytes(UTF_8));
    json.writeBytes(labels);
    for (byte[] object : new byte[][] {fields, json(Map.of("generatorURL", link.text()))}) {
      json.write(',');
      json.write(object, 1, object.length - 2); // without its braces
    }
    json.write('}');
  }
}
