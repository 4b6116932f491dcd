package io.rafttsdb.node.backup;

import io.rafttsdb.storage.backup.ShardBackup;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The one definition of "newest" (docs/format/backup.md). Of two backups of a cluster, the newer is
 * the one that names the other as there before it; failing that, the one that is further in the
 * logs; and failing that, the one with the later date.
 *
 * <p>Dates alone won't do, since clocks jump. Nor will positions, since a recovery can set a log
 * back. A counter would give no place to the backups of earlier releases, or of another store.
 */
final class BackupOrder {

  /** So many of the newest are named, so that deleting some of them does not break the chain. */
  private static final int NAMED_AGAIN = 32;

  private record Position(long term, long index) {
    static final Comparator<Position> ORDER =
        Comparator.comparingLong(Position::term).thenComparingLong(Position::index);
  }

  /** The cluster is empty if the description can't be read. */
  private record Backup(
      String name, String cluster, List<Position> shards, long upToMs, List<String> follows) {

    /** Newer samples in the other show that the logs have been set back since this one. */
    boolean isFurtherThan(Backup other) {
      if (!cluster.equals(other.cluster) || upToMs < other.upToMs) {
        return false;
      }
      if (shards.size() != other.shards.size()) {
        return shards.size() > other.shards.size(); // shards split, but never join
      }
      for (int i = 0; i < shards.size(); i++) {
        if (Position.ORDER.compare(shards.get(i), other.shards.get(i)) < 0) {
          return false;
        }
      }
      return !shards.equals(other.shards);
    }
  }

  private final List<Backup> byDate = new ArrayList<>();
  private boolean hasChain;

  /** Call it for the latest date first. The description is null if it can't be read. */
  void add(String name, @Nullable BackupDescription description) {
    if (description == null) {
      byDate.add(new Backup(name, "", List.of(), Long.MIN_VALUE, List.of()));
      return;
    }
    List<Position> positions = new ArrayList<>();
    for (ShardBackup shard : description.shards()) {
      positions.add(new Position(shard.term(), shard.index()));
    }
    List<String> follows = description.follows();
    hasChain |= follows != null;
    byDate.add(
        new Backup(
            name,
            description.clusterId(),
            positions,
            description.upToMs(),
            follows == null ? List.of() : follows));
  }

  /** Of all clusters, between which the dates decide. */
  List<String> newestFirst() {
    return sorted().stream().map(Backup::name).toList();
  }

  List<String> newestFirst(String cluster) {
    return sorted().stream()
        .filter(each -> each.cluster.equals(cluster))
        .map(Backup::name)
        .toList();
  }

  /** What the cluster's next backup must name to come after all of these. */
  List<String> toFollow(String cluster) {
    List<Backup> own =
        sorted().stream()
            .filter(each -> each.cluster.equals(cluster) || each.cluster.isEmpty())
            .toList();
    Set<String> named = new HashSet<>();
    List<String> follows = new ArrayList<>();
    for (Backup each : own) {
      // An unreadable one is never pruned, so it outlives those that have named it.
      if (follows.size() < NAMED_AGAIN || !named.contains(each.name) || each.cluster.isEmpty()) {
        follows.add(each.name);
      }
      named.addAll(each.follows);
    }
    return follows;
  }

  private List<Backup> sorted() {
    Map<String, Integer> followers = new HashMap<>();
    byDate.forEach(each -> each.follows.forEach(name -> followers.merge(name, 1, Integer::sum)));
    List<Backup> left = new ArrayList<>(byDate);
    if (hasChain) { // an unreadable one that nobody names may be the newest, whatever its date
      left.sort(
          Comparator.comparing(
              each -> !each.cluster.isEmpty() || followers.containsKey(each.name)));
    }
    List<Backup> sorted = new ArrayList<>();
    while (!left.isEmpty()) {
      int newest = -1;
      for (int i = 0; i < left.size(); i++) {
        if (followers.getOrDefault(left.get(i).name, 0) == 0
            && (newest < 0 || left.get(i).isFurtherThan(left.get(newest)))) {
          newest = i;
        }
      }
      Backup next = left.remove(Math.max(0, newest)); // renamed backups may form a circle
      next.follows.forEach(name -> followers.merge(name, -1, Integer::sum));
      sorted.add(next);
    }
    return sorted;
  }
}
