package io.rafttsdb.node.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.storage.model.Transaction.KeyValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The alerts of a group as the store holds them. Parsed alerts take several times the memory of
 * their text, so they are not cached: each evaluation or request parses them within its budget.
 *
 * @param json empty without alerts
 */
record StoredAlerts(String json) {

  static final StoredAlerts NONE = new StoredAlerts("");

  private static final String BEFORE = "{\"alerts\":[";
  private static final String AFTER = "]}";

  /** Limit on the sum of {@link Alert#storedLength()} over a group. */
  static final int LENGTH_MAX = KeyValue.VALUE_LENGTH_MAX - BEFORE.length() - AFTER.length();

  /** The text as UTF-8, and its strings. */
  private static final int BYTES_PER_CHARACTER = 4;

  /** A label has four quotes, two strings, and an entry in the parser's map and in the alert's. */
  private static final int BYTES_PER_QUOTE = 48;

  static StoredAlerts of(List<Alert> alerts) {
    return alerts.isEmpty()
        ? NONE
        : new StoredAlerts(
            alerts.stream()
                .map(each -> each.json().toLine())
                .collect(Collectors.joining(",", BEFORE, AFTER)));
  }

  /** Removes resolved alerts, the oldest first, until the rest fit or none is resolved. */
  static void dropResolvedToFit(List<Alert> alerts) {
    long excess = alerts.stream().mapToLong(Alert::storedLength).sum() - LENGTH_MAX;
    if (excess <= 0) {
      return;
    }
    List<Alert> resolved =
        alerts.stream()
            .filter(each -> !each.isActive())
            .sorted(Comparator.comparingLong(Alert::resolvedMs))
            .toList();
    Set<Alert> dropped = Collections.newSetFromMap(new IdentityHashMap<>());
    for (int i = 0; i < resolved.size() && excess > 0; i++) {
      dropped.add(resolved.get(i));
      excess -= resolved.get(i).storedLength();
    }
    alerts.removeIf(dropped::contains);
  }

  /** The memory for {@link #parse}; what it leaves as garbage is enough to store them again. */
  long parsedBytes() {
    long quotes = 0;
    for (int at = json.indexOf('"'); at >= 0; at = json.indexOf('"', at + 1)) {
      quotes++;
    }
    return (long) BYTES_PER_CHARACTER * json.length() + BYTES_PER_QUOTE * quotes;
  }

  List<Alert> parse() {
    try {
      return json.isEmpty()
          ? List.of()
          : JsonObject.parse(json.getBytes(UTF_8), all -> all.list("alerts", Alert::of));
    } catch (IOException e) {
      throw new UncheckedIOException("the stored alerts of a group can't be read", e);
    }
  }
}
