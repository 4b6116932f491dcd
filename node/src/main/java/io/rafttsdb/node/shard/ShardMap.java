package io.rafttsdb.node.shard;

import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.Settings;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The content of the {@link ShardTable} at one moment: the placement table as this node has applied
 * it, and the replicas that run here. Both are fixed; settings, version, members and leaders are
 * read at each call. Thread-safe.
 *
 * <p>A running node always has a replica of shard 0, and may lack any other.
 */
public final class ShardMap {

  static final ShardMap EMPTY = new ShardMap(List.of());

  private final List<ShardReplica> replicas;
  private final @Nullable ShardReplica[] byShard;
  private final int initialShards;
  private final LeaderHints hints;
  private final long revision;
  private final @Nullable Placement stored;
  private final SeriesRoutes routes;

  /** The table with the row of shard 0 for these members, which every query asks for. */
  private record Described(Membership members, Placement placement) {}

  private volatile @Nullable Described described;

  /** The last index of shard 0 at which the table was found unchanged, to skip the next look-up. */
  private volatile long checkedIndex = Long.MIN_VALUE;

  /** Takes one replica of each shard of the bootstrap. */
  public ShardMap(List<ShardReplica> replicas) {
    this(replicas, replicas.size(), new LeaderHints());
  }

  ShardMap(List<ShardReplica> running, int initialShards, LeaderHints hints) {
    this.replicas = running.stream().sorted(Comparator.comparingInt(ShardReplica::shard)).toList();
    this.byShard = new ShardReplica[replicas.isEmpty() ? 0 : replicas.getLast().shard() + 1];
    replicas.forEach(replica -> byShard[replica.shard()] = replica);
    this.initialShards = initialShards;
    this.hints = hints;
    KeyValue table = appliedTable(replicas);
    this.revision = table == null ? KeyValue.ABSENT : table.revision();
    this.stored = table == null ? null : PlacementFormat.read(table);
    this.routes = stored == null ? SeriesRoutes.initial(initialShards) : SeriesRoutes.of(stored);
  }

  private static @Nullable KeyValue appliedTable(List<ShardReplica> replicas) {
    return replicas.isEmpty()
        ? null
        : PlacementFormat.findIn(replicas.getFirst().storage()).orElse(null);
  }

  /** Whether shard 0 has applied another placement table since this map was made. */
  boolean isOutdated() {
    long index = isEmpty() ? checkedIndex : replicas.getFirst().storage().publishedIndex();
    if (index == checkedIndex) {
      return false;
    }
    KeyValue table = appliedTable(replicas);
    if (revision != (table == null ? KeyValue.ABSENT : table.revision())) {
      return true;
    }
    checkedIndex = index;
    return false;
  }

  ShardMap refreshed() {
    return new ShardMap(replicas, initialShards, hints);
  }

  /** Whether Raft is not running on this node. */
  public boolean isEmpty() {
    return replicas.isEmpty();
  }

  /** The number of shards that own series; 0 if the map is empty. */
  public int shardCount() {
    return routes.shards().size();
  }

  public SeriesRoutes routes() {
    return routes;
  }

  /** The map must not be empty. */
  public Placement placement() {
    if (stored == null) {
      return firstPlacement();
    }
    Membership members = members();
    Described last = described;
    if (last == null || !last.members.equals(members)) {
      last = new Described(members, stored.withHomeRowOf(members));
      described = last;
    }
    return last.placement;
  }

  /** Stands in for the table until {@code FirstTable} has stored it. */
  private Placement firstPlacement() {
    Membership members = members();
    Placement first = Placement.initial(clusterId(), initialShards, members);
    for (int shard = 1; shard < initialShards; shard++) {
      first = first.withHolders(shard, possibleHolders(shard, members));
    }
    return first;
  }

  /**
   * Release 0.4.0 may have left a change of members half done. The holders must include the shard's
   * group, or a member of it would delete its replica. They should have no node without a replica,
   * which would look like a silent copy.
   */
  private List<Member> possibleHolders(int shard, Membership members) {
    ShardReplica own = replica(shard).orElse(null);
    if (own == null) {
      return members.all().stream().filter(each -> !each.equals(self())).toList();
    }
    List<Member> group = own.membership().present().all();
    return own.hasCaughtUp()
        ? group
        : Stream.concat(group.stream(), members.all().stream()).toList();
  }

  /** See {@link Placement#hasScaledOut}; false if the map is empty. */
  public boolean hasScaledOut() {
    return stored != null && stored.hasScaledOut();
  }

  /** Whether the table has a split, or a replica on this node is still sealed for one. */
  public boolean isSplitting() {
    return (!isEmpty() && placement().split() != null)
        || localReplicas().stream().anyMatch(shard -> shard.storage().seal().isPresent());
  }

  /**
   * This node's replicas, in shard order. Shard 0 and the parent of a split are among them even if
   * they own no series.
   */
  public List<ShardReplica> localReplicas() {
    return replicas;
  }

  /** This node's replica of a shard, if it has one. It may still be joining its group. */
  public Optional<ShardReplica> replica(int shard) {
    return Optional.ofNullable(shard >= 0 && shard < byShard.length ? byShard[shard] : null);
  }

  /** The members that may have a replica of a shard, which may include this node. */
  public List<Member> holders(int shard) {
    Placement placement = placement();
    return members().all().stream().filter(each -> placement.isHolder(each.id(), shard)).toList();
  }

  /**
   * Whom to send a request for the shard's leader; null if there is none now. Without a replica of
   * its own this node guesses, and the caller reports a wrong guess to {@link #notLeader}.
   */
  public @Nullable Member leader(int shard) {
    ShardReplica local = replica(shard).orElse(null);
    Member known = local == null ? null : local.leader();
    if (known != null
        || (local != null
            && (shard == Placement.HOME_SHARD || local.membership().present().isVoter(self())))) {
      return known;
    }
    return hints.among(shard, otherHolders(shard));
  }

  /** Notes that a member was unreachable, or answered 421 with this {@link LeaderHints#HEADER}. */
  public void notLeader(int shard, Member asked, @Nullable String hint) {
    List<Member> holders = otherHolders(shard);
    if (hint != null && holders.stream().anyMatch(each -> each.id().equals(hint))) {
      hints.heard(shard, hint);
    } else {
      hints.failed(shard, asked, holders);
    }
  }

  private List<Member> otherHolders(int shard) {
    return holders(shard).stream().filter(each -> !each.id().equals(self().id())).toList();
  }

  /** The replica of the shard that holds members and settings. The map must not be empty. */
  public ShardReplica home() {
    return replica(Placement.HOME_SHARD)
        .orElseThrow(() -> new IllegalStateException("this node has no replica of shard 0"));
  }

  /** The cluster's settings as applied on this node; null until it knows them. */
  public @Nullable Settings settings() {
    return isEmpty() ? null : home().storage().settings();
  }

  /** As applied on this node; {@link ClusterVersions#NONE} if the map is empty. */
  public int clusterVersion() {
    return isEmpty() ? ClusterVersions.NONE : home().storage().clusterVersion();
  }

  /** The cluster's members as this node knows them. The map must not be empty. */
  public Membership members() {
    return home().membership().present();
  }

  /** Whether no election can undo {@code members} any more. The map must not be empty. */
  public boolean areCommitted(Membership members) {
    return members.settled() && members.index() <= home().status().commitIndex();
  }

  /** This node as a member. The map must not be empty. */
  public Member self() {
    return home().self();
  }

  /** The map must not be empty. */
  public UUID clusterId() {
    return home().clusterId();
  }
}
