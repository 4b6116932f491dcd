package io.rafttsdb.storage.head;

import io.rafttsdb.storage.model.IngestSettings;
import io.rafttsdb.storage.model.Replica;
import io.rafttsdb.storage.model.ReplicaStats;
import io.rafttsdb.storage.model.ReplicaVerdict;
import io.rafttsdb.storage.model.ReplicaVerdict.Takeover;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * The HA replicas that own series, by two-byte id. A cut of the Head frees the ids that no series uses any more.
 *
 * <p>Owned by the apply thread; {@link #isSame} is thread-safe.
 */
final class Replicas {

  /** The id of no replica. */
  static final int NOBODY = 0;

  static final int ID_MAX = 0xffff;

  /**
 * Placeholder for a free id.
 */
  static final Replica FREE = new Replica("", "");

  private Map<Replica, Integer> ids = new HashMap<>();
  private final ConcurrentMap<TakeoverKind, LongAdder> takeovers = new ConcurrentHashMap<>();

  private record TakeoverKind(Replica replica, Takeover reason) {}

  /** By id; replaced at each change. */
  private volatile List<Replica> all = List.of(FREE);

  /**
 * Returns a replica's id, assigning one if needed; {@link #NOBODY} if none is free.
 */
  int enter(Replica replica) {
    Integer known = ids.get(replica);
    if (known != null) {
      return known;
    }
    List<Replica> changed = new ArrayList<>(all);
    int id = 1;
    while (id < changed.size() && !changed.get(id).equals(FREE)) {
      id++;
    }
    if (id > ID_MAX) {
      return NOBODY;
    }
    if (id == changed.size()) {
      changed.add(replica);
    } else {
      changed.set(id, replica);
    }
    ids.put(replica, id);
    all = List.copyOf(changed);
    return id;
  }

  /**
 * Decides what happens to a replica's sample of an existing series. Thread-safe.
 */
  ReplicaVerdict judge(
      MemSeries series,
      Replica replica,
      IngestSettings settings,
      long cutUpToMs,
      long timestampMs) {
    Ownership present = series.ownership();
    return present == null
        ? ReplicaVerdict.TAKEN
        : present.judge(
            id -> isSame(id, replica),
            settings.prefers(replica, timestampMs),
            series.newestMs(),
            () -> series.oldestMs(cutUpToMs),
            timestampMs);
  }

  /**
 * Whether an id denotes the same sender as the replica. Thread-safe.
 */
  boolean isSame(int id, Replica replica) {
    List<Replica> present = all;
    return id != NOBODY && id < present.size() && present.get(id).isSame(replica);
  }

  /**
 * Indexed by id; id 0 and unused ids are {@link #FREE}. Thread-safe.
 */
  List<Replica> all() {
    return all;
  }

  /**
 * Replaces all replicas, indexed by id.
 */
  void restore(List<Replica> replicas) {
    all = List.copyOf(replicas);
    ids = new HashMap<>();
    for (int id = 1; id < replicas.size(); id++) {
      if (!replicas.get(id).equals(FREE)) {
        ids.put(replicas.get(id), id);
      }
    }
  }

  /**
 * Counts owned series and takeovers per replica. Thread-safe; scans all series.
 */
  List<ReplicaStats> stats(SeriesTable table, long nextRef) {
    List<Replica> present = all;
    if (present.size() == 1) {
      return List.of();
    }
    long[] owned = new long[ID_MAX + 1];
    table.forEach(
        1,
        nextRef,
        series -> {
          Ownership ownership = series.ownership();
          if (ownership != null && series.page.isLive(series.ref)) {
            owned[ownership.owner()]++;
          }
        });
    List<ReplicaStats> stats = new ArrayList<>();
    for (int id = 1; id < present.size(); id++) {
      Replica replica = present.get(id);
      if (!replica.equals(FREE)) {
        Map<Takeover, Long> counts = new EnumMap<>(Takeover.class);
        takeovers.forEach((kind, count) -> {
          if (kind.replica.equals(replica)) {
            counts.put(kind.reason, count.sum());
          }
        });
        stats.add(new ReplicaStats(replica, owned[id], counts));
      }
    }
    return stats;
  }

  /**
 * Counts a takeover. The count is node-local.
 */
  void takenOver(int replica, Takeover reason) {
    takeovers
        .computeIfAbsent(new TakeoverKind(all.get(replica), reason), _ -> new LongAdder())
        .increment();
  }

  /**
 * After a cut, drops the holes before it and frees the ids that are no longer used.
 */
  void collect(SeriesTable table, long cutUpToMs) {
    if (all.size() == 1) {
      return;
    }
    BitSet owners = new BitSet();
    table.forEach(
        1,
        table.nextRef(),
        series -> {
          Ownership present = series.ownership();
          if (present != null && series.page.isLive(series.ref)) {
            Ownership left = present.after(cutUpToMs);
            series.ownership(left);
            owners.set(left.owner());
            left.holes().forEach(hole -> owners.set(hole.owner()));
          }
        });
    keep(owners);
  }

  private void keep(BitSet owners) {
    List<Replica> present = new ArrayList<>(all);
    for (int id = 1; id < present.size(); id++) {
      if (!owners.get(id)) {
        present.set(id, FREE);
      }
    }
    while (present.size() > 1 && present.getLast().equals(FREE)) {
      present.removeLast();
    }
    restore(present);
  }
}
