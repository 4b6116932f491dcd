package io.rafttsdb.node.cluster.recovery;

import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.identity.StartRefused;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ScaleGoal;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.node.shard.ShardSplit;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.raft.offline.ReplicaRecovery;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Seal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Chooses the shards of a recovered cluster, so that each series is in exactly one. The old
 * placement table is not enough: shard 0's log may end before or after those of the other
 * directories.
 *
 * <p>A child that the table lists, or that has run, is newer than its parent, and has a higher
 * number. So such shards are taken from the highest number down. A parent supplies whatever its
 * children do not: whole if none is left, and otherwise by being split again.
 */
final class SplitRecovery {

  private final ReplicaRecovery replicas;
  private final SortedSet<Integer> found;
  private final int initialShards;
  private final Placement old;

  private final Map<Integer, Piece> chosen = new TreeMap<>();
  private int nextShard;

  /** Takes the shards that have an old directory, and the table in shard 0, stored or computed. */
  SplitRecovery(ReplicaRecovery replicas, Set<Integer> found, int initialShards, Placement old) {
    this.replicas = replicas;
    this.found = new TreeSet<>(found);
    this.initialShards = initialShards;
    this.old = old;
    this.nextShard = Math.max(old.nextShard(), this.found.last() + 1);
  }

  /** Has the chosen shards kept, and returns the new cluster's table, with no split in progress. */
  Placement run(UUID clusterId, Member self) throws IOException, DirectoryRefused {
    Map<Integer, Piece> idleForks = new LinkedHashMap<>();
    for (int shard : found.reversed()) {
      if (replicas.read(shard).isReleased()) {
        continue;
      }
      Piece piece = pieceOf(shard).orElse(null);
      if (piece == null || isBetterForkedAgain(shard)) {
        replicas.noteLoss(
            Placement.HOME_SHARD,
            "any that only shard-"
                + shard
                + " has: it has no readable snapshot, and is left out. Import its blocks directory afterwards");
      } else if (shard < initialShards || rowOf(shard).isPresent() || replicas.hasRun(shard)) {
        take(shard, piece);
      } else {
        idleForks.put(shard, piece);
      }
    }
    // They may be left over from an aborted split, after which the parent took more writes.
    for (Map.Entry<Integer, Piece> fork : idleForks.entrySet()) {
      if (isFree(fork.getValue())) {
        take(fork.getKey(), fork.getValue());
        replicas.noteLoss(
            fork.getKey(),
            "any written since this shard was forked; it has not run on these nodes");
      }
    }
    for (ShardRow row : old.rows()) {
      fillGaps(row);
    }
    List<String> holders = List.of(self.id());
    List<ShardRow> rows = new ArrayList<>();
    chosen.forEach((shard, piece) -> rows.add(new ShardRow(shard, piece, holders, holders, "")));
    int copies = chosen.containsKey(Placement.HOME_SHARD) ? Placement.ALL_NODES : old.replicas();
    return new Placement(clusterId, KeyValue.ABSENT, copies, nextShard, rows, null, ScaleGoal.NONE)
        .withPolicy(old.policy());
  }

  /** Of a child without an image only blocks are left, while its parent has the Head too. */
  private boolean isBetterForkedAgain(int shard) throws IOException, DirectoryRefused {
    ShardSplit split = old.split();
    return split != null
        && split.children().contains(shard)
        && found.contains(split.parent().shard())
        && !hasState(shard)
        && hasState(split.parent().shard());
  }

  private boolean hasState(int shard) throws IOException, DirectoryRefused {
    ShardReader state = replicas.read(shard);
    return state.settings() != null && !state.isReleased();
  }

  private Optional<ShardRow> rowOf(int shard) {
    return old.row(shard)
        .or(() ->
            Optional.ofNullable(old.split())
                .map(ShardSplit::parent)
                .filter(parent -> parent.shard() == shard));
  }

  private Optional<Piece> pieceOf(int shard) throws IOException, DirectoryRefused {
    ShardReader state = replicas.read(shard);
    return state
        .manifest()
        .piece()
        .or(() -> state.seal().map(Seal::piece))
        .or(() -> rowOf(shard).map(ShardRow::piece))
        .or(() ->
            shard < initialShards
                ? Optional.of(new Piece(shard, initialShards))
                : Optional.empty());
  }

  private void take(int shard, Piece piece) throws IOException, DirectoryRefused {
    if (!isFree(piece)) {
      forkRest(shard, piece);
      return;
    }
    if (shard < initialShards) {
      replicas.keep(shard);
    } else {
      replicas.keepChild(shard, piece);
    }
    chosen.put(shard, piece);
    if (shard < old.nextShard() && old.row(shard).isEmpty()) {
      noteStandIn(shard, shard);
    }
    noteIfLeftOver(shard);
  }

  /** A node that was replaced or removed while it was down keeps replicas of any age. */
  private void noteIfLeftOver(int shard) throws IOException, DirectoryRefused {
    ShardRow row = old.row(shard).orElse(null);
    ShardSplit split = old.split();
    if (row == null || row.holders().isEmpty() || (split != null && split.involves(shard))) {
      return; // nothing moves during a split
    }
    memberOf(replicas.sourceOf(shard).resolveSibling(""))
        .filter(member -> !old.isHolder(member, shard))
        .ifPresent(member ->
            replicas.noteLoss(
                shard,
                "those written since shard "
                    + shard
                    + " left "
                    + member
                    + "; later deletes are undone too. Add a --from for a node that still had it ("
                    + String.join(", ", row.holders())
                    + ")"));
  }

  private static Optional<String> memberOf(Path data) throws IOException {
    try {
      return switch (DataDirectory.identityOf(data).orElse(null)) {
        case Identity.Joined joined -> Optional.of(joined.self().inRaft().id());
        case Identity.Removed removed ->
            Optional.of(Member.idOf(removed.name(), removed.incarnation()));
        case null, default -> Optional.empty();
      };
    } catch (StartRefused unreadable) {
      return Optional.empty(); // a recovery can do without the identity file
    }
  }

  private void forkRest(int parent, Piece piece) throws IOException, DirectoryRefused {
    List<Piece> parts = partsOf(piece);
    if (parts.stream().noneMatch(this::isFree) || !hasState(parent)) {
      return;
    }
    List<Integer> all = new ArrayList<>();
    List<Integer> missing = new ArrayList<>();
    for (Piece part : parts) {
      all.add(newNumber());
      if (isFree(part)) {
        missing.add(all.getLast());
        chosen.put(all.getLast(), part);
      }
    }
    replicas.fork(parent, new Seal(piece, all), missing);
    missing.forEach(child -> noteStandIn(child, parent));
  }

  /** During a split, this is the lag that any survivor may have. Afterwards it can be any age. */
  private void noteStandIn(int shard, int parent) {
    String text =
        "written to piece "
            + chosen.get(shard)
            + " since shard "
            + parent
            + " was split: no directory has the children, so that shard's last state is used";
    if (rowOf(parent).isPresent()) {
      replicas.warn(shard, "samples are missing if any were " + text);
    } else {
      replicas.noteLoss(shard, "those " + text);
    }
  }

  private void fillGaps(ShardRow row) throws IOException, DirectoryRefused {
    for (Piece part : partsOf(row.piece())) {
      if (isFree(part)) {
        int shard = newNumber();
        replicas.create(shard, part);
        replicas.noteLoss(
            shard,
            "all of piece "
                + part
                + " of the series. No directory has it: add a --from for a node that had shard "
                + row.shard()
                + (row.holders().isEmpty() ? "" : " (" + String.join(", ", row.holders()) + ")"));
        chosen.put(shard, part);
      }
    }
  }

  /** Divides a piece so that each part is either free or wholly chosen. */
  private List<Piece> partsOf(Piece piece) {
    int count = piece.count();
    for (Piece taken : chosen.values()) {
      int step = count;
      while (piece.covers(taken) && count % taken.count() != 0) {
        count += step;
      }
    }
    return piece.split(count / piece.count());
  }

  private boolean isFree(Piece piece) {
    return chosen.values().stream().noneMatch(piece::intersects);
  }

  private int newNumber() throws IOException {
    if (nextShard > Seal.CHILD_MAX) {
      throw new IOException(
          "no shard number is left for a missing shard: add a --from that has it, or restore a backup");
    }
    return nextShard++;
  }
}
