package io.rafttsdb.node.rules;

import io.rafttsdb.node.rules.state.StoredGroup;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * When the scheduler has to look at each group again, so that a poll skips the idle ones. Not
 * thread-safe.
 */
final class Agenda {
  private record Entry(StoredGroup group, long timeMs) {}

  private final Queue<Entry> entries = new PriorityQueue<>(Comparator.comparingLong(Entry::timeMs));

  void add(StoredGroup group, long timeMs) {
    entries.add(new Entry(group, timeMs));
  }

  /** Removes the groups whose time has come, and returns them. */
  List<StoredGroup> takeUpTo(long nowMs) {
    List<StoredGroup> groups = new ArrayList<>();
    while (nextMs() <= nowMs) {
      groups.add(entries.remove().group);
    }
    return groups;
  }

  long nextMs() {
    Entry first = entries.peek();
    return first == null ? Long.MAX_VALUE : first.timeMs;
  }

  void clear() {
    entries.clear();
  }
}
