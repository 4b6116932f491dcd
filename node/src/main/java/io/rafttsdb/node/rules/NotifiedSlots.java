package io.rafttsdb.node.rules;

import io.rafttsdb.node.rules.state.GroupKey;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The last slot of each group whose alerts this process has queued for the Alertmanagers. Alerts
 * are committed before they are sent, so those of any other slot may have been lost. Thread-safe.
 */
final class NotifiedSlots {
  private final Map<GroupKey, Long> slotsMs = new ConcurrentHashMap<>();

  void add(GroupKey key, long slotMs) {
    slotsMs.put(key, slotMs);
  }

  boolean contains(GroupKey key, long slotMs) {
    return Objects.equals(slotsMs.get(key), slotMs);
  }

  /** Forgets all other groups. */
  void retain(Set<GroupKey> groups) {
    slotsMs.keySet().retainAll(groups);
  }
}
