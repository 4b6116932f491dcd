package io.rafttsdb.raft.offline;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.raft.FirstMembers;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.RatisProperties;
import io.rafttsdb.raft.ReplicaConfig;
import io.rafttsdb.raft.StartupCheck;
import io.rafttsdb.raft.fault.OpenFiles;
import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.DirectoryLock;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.raft.log.DirectoryRefused.LossNotAccepted;
import io.rafttsdb.raft.log.DurableFiles;
import io.rafttsdb.raft.log.FileAccess;
import io.rafttsdb.raft.log.HardState;
import io.rafttsdb.raft.log.LogContents;
import io.rafttsdb.storage.LogPosition;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardInspection;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Settings;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.jspecify.annotations.Nullable;

/**
 * Makes the shards of a stopped node start again, in place. It first examines them all, and changes
 * nothing before {@link ShardRepair#carryOut}. What it replaces is moved aside, never deleted.
 *
 * <p>The only member of a cluster gets a new snapshot of whatever is intact. A node with other
 * members must not have a state that their log doesn't lead to, so its log is only truncated.
 */
public final class ReplicaRepair implements Closeable {

  /** In a shard's directory, while it is examined. */
  private static final String WORK = "repairing";

  private final Resources resources = new Resources();
  private final List<ShardRepair> shards = new ArrayList<>();

  /**
   * The node to repair.
   *
   * @param directories of its shards, by number
   * @param self null if it was removed from its cluster
   * @param firstVoters of a shard; none if its replica began as a listener
   * @param knowsOthers whether it has noted other voters outside of its shards
   * @param configured the settings of a new cluster, in case none are left
   */
  public record StoppedNode(
      UUID clusterId,
      SortedMap<Integer, Path> directories,
      @Nullable Member self,
      IntFunction<List<Member>> firstVoters,
      boolean knowsOthers,
      Settings configured,
      Layout layout) {
    public StoppedNode {
      directories = Collections.unmodifiableSortedMap(new TreeMap<>(directories));
    }
  }

  /** Compares the directories of a cluster's only member with what is left of its shard 0. */
  @FunctionalInterface
  public interface Layout {

    /**
     * Returns the pieces of the shards that were made by splits.
     *
     * @param damage of all shards, a line each
     * @throws DirectoryRefused if repairing each shard by itself would not make a whole cluster
     */
    Map<Integer, Piece> check(ShardReader home, List<String> damage) throws DirectoryRefused;
  }

  private ReplicaRepair() {}

  /**
   * Locks and examines the directories.
   *
   * @throws DirectoryRefused if one is in use, or damaged beyond what a repair may do
   */
  public static ReplicaRepair examine(StoppedNode node, Consumer<String> progress)
      throws IOException, DirectoryRefused {
    ReplicaRepair repair = new ReplicaRepair();
    try {
      SortedMap<Integer, SalvagedShard> rebuilt = new TreeMap<>();
      for (int shard : node.directories.keySet()) {
        repair.shards.add(repair.examine(node, shard, rebuilt, progress));
      }
      restorePieces(node.layout, rebuilt);
      SalvagedShard.restoreSettings(List.copyOf(rebuilt.values()), node.configured);
      return repair;
    } catch (IOException | DirectoryRefused | RuntimeException | Error e) {
      repair.close();
      throw e;
    }
  }

  private static void restorePieces(Layout layout, Map<Integer, SalvagedShard> rebuilt)
      throws DirectoryRefused {
    SalvagedShard home = rebuilt.get(0);
    if (home == null) {
      return;
    }
    List<String> damage = new ArrayList<>();
    for (SalvagedShard each : rebuilt.values()) {
      damage.addAll(each.report().damage());
      each.report().lost().forEach(lost -> damage.add(lost.toString()));
    }
    Map<Integer, Piece> pieces = layout.check(home.storage.shard(), damage);
    rebuilt.forEach(
        (shard, each) -> Optional.ofNullable(pieces.get(shard)).ifPresent(each::restorePiece));
  }

  private ShardRepair examine(
      StoppedNode node, int shard, Map<Integer, SalvagedShard> rebuilt, Consumer<String> progress)
      throws IOException, DirectoryRefused {
    Path directory = requireNonNull(node.directories.get(shard));
    UUID group = ReplicaConfig.groupId(node.clusterId, shard);
    resources.add(DirectoryLock.take(directory));
    FileAccess.check(directory, group);
    Path work = directory.resolve(WORK);
    DurableFiles.delete(work);
    resources.add(() -> DurableFiles.delete(work));
    progress.accept("reading the log and the snapshots in " + directory);
    Member self = node.self;
    FirstMembers first =
        self == null ? null : new FirstMembers(self, node.firstVoters.apply(shard));
    OfflineReplica replica = OfflineReplica.of(directory, group, first);
    boolean knowsOthers = shard == 0 ? node.knowsOthers : !rebuilt.containsKey(0);
    if (first != null && isAlone(first, replica, knowsOthers)) {
      SalvagedShard salvaged = resources.add(SalvagedShard.salvage(replica, work, progress));
      salvaged.storage.searchAlso(List.copyOf(node.directories.values()));
      salvaged.keepBlocks();
      rebuilt.put(shard, salvaged);
      return new ShardRepair(
          shard, first, salvaged, aside -> rebuild(salvaged, first.self(), aside));
    }
    if (replica.refusal().isEmpty()) {
      return new ShardRepair(shard, first, null, _ -> {});
    }
    LogContents kept = truncatable(replica);
    SalvagedShard salvaged =
        resources.add(SalvagedShard.replay(replica, work, kept.lastIndex(), progress));
    salvaged.noteLostEntries();
    return new ShardRepair(
        shard,
        first,
        salvaged,
        aside -> {
          kept.truncate(replica.logDirectory(), aside);
          new CommitMark(kept.lastTerm(), kept.lastIndex()).write(directory);
        });
  }

  /**
   * A fork or a copy that has not run yet has no file of members. But neither has a replica that
   * lost it, perhaps with the entries that added others, so nothing that is left may speak of any.
   */
  private static boolean isAlone(FirstMembers first, OfflineReplica replica, boolean knowsOthers)
      throws IOException {
    Member self = first.self();
    if (!replica.members().stream().allMatch(each -> isOnly(self, each))) {
      return false;
    }
    ShardInspection.NamedMembers newest = replica.storage().newestMembers();
    List<String> named = newest.members().stream().map(Member::idIn).toList();
    if (!named.stream().allMatch(self.id()::equals)) {
      return replica.hasFiledMembers()
          && replica.members().orElseThrow().getIndex() > newest.index();
    }
    boolean wasAlone = !named.isEmpty() || first.voters().size() == 1;
    return replica.hasFiledMembers() || (wasAlone && !knowsOthers);
  }

  private static boolean isOnly(Member self, LogEntryProto entry) {
    RaftConfigurationProto members = entry.getConfigurationEntry();
    return members.getPeersCount() == 1
        && members.getOldPeersCount() + members.getListenersCount() == 0
        && members.getPeers(0).getId().toStringUtf8().equals(self.id());
  }

  /**
   * Truncating helps only where term, vote and members are known, and the best state is a start's.
   */
  private static LogContents truncatable(OfflineReplica replica)
      throws IOException, LossNotAccepted {
    LogPosition start = replica.storage().start().position();
    LogContents kept =
        LogContents.read(
            replica.logDirectory(), start.term(), start.index(), RatisProperties.ENTRY_BYTES_MAX);
    boolean knowsMembers = replica.hasFiledMembers() || start.index() == Shard.NOTHING_PUBLISHED;
    if (HardState.term(replica.logDirectory()).isEmpty()
        || !knowsMembers
        || !replica.origins().getFirst().equals(replica.storage().start())
        || kept.lastIndex() == Shard.NOTHING_PUBLISHED) {
      throw new LossNotAccepted(
          "This node may not be the only member of its cluster, and it lacks more than the end of its log."
              + " While the others form a majority, use raft-tsdb replace-node. Otherwise"
              + " raft-tsdb recover makes a new cluster of what is intact. Damaged",
          replica.damage());
    }
    return kept;
  }

  /** After an interruption the new snapshot, if it is in place, outranks all that is left. */
  private static void rebuild(SalvagedShard salvaged, Member self, Path aside) throws IOException {
    OfflineReplica replica = salvaged.replica;
    CommitMark written = salvaged.writeSnapshot(replica.group(), self);
    LogEntryProto members =
        replica
            .members()
            .map(entry -> entry.toBuilder().setIndex(Math.min(entry.getIndex(), written.index())))
            .orElseGet(() ->
                LogEntryProto.newBuilder()
                    .setTerm(written.term())
                    .setIndex(written.index())
                    .setConfigurationEntry(
                        RaftConfigurationProto.newBuilder()
                            .addPeers(self.peer().getRaftPeerProto())))
            .build();
    HardState.begin(replica.logDirectory(), written.term());
    HardState.writeMembers(replica.logDirectory(), members);
    salvaged.storage.replaceOld(aside);
    LogContents.setAside(replica.logDirectory(), aside);
    written.write(replica.directory());
  }

  /** In shard order. */
  public List<ShardRepair> shards() {
    return List.copyOf(shards);
  }

  /** Deletes the working directories, and unlocks the shards. */
  @Override
  public void close() throws IOException {
    resources.close();
  }

  @FunctionalInterface
  private interface Change {
    void make(Path aside) throws IOException;
  }

  /** What was found in one shard, and its cure. */
  public static final class ShardRepair {
    private final int shard;
    private final @Nullable FirstMembers first;
    private final @Nullable SalvagedShard salvaged;
    private final Change change;

    private ShardRepair(
        int shard, @Nullable FirstMembers first, @Nullable SalvagedShard salvaged, Change change) {
      this.shard = shard;
      this.first = first;
      this.salvaged = salvaged;
      this.change = change;
    }

    public int shard() {
      return shard;
    }

    public DamageReport report() {
      return salvaged == null ? DamageReport.NONE : salvaged.report();
    }

    /**
     * Repairs a damaged shard, and returns the directory with the files that were replaced.
     *
     * @throws DirectoryRefused if a start would still refuse the shard
     */
    public Path carryOut() throws IOException, DirectoryRefused {
      if (salvaged == null || report().isIntact()) {
        throw new IllegalStateException("the shard needs no repair");
      }
      Path directory = salvaged.replica.directory();
      String name = "cut-from-" + (salvaged.lastIndex + 1);
      Path aside = directory.resolve(name);
      for (int copy = 2; Files.exists(aside); copy++) {
        aside = directory.resolve(name + "." + copy);
      }
      DurableFiles.forceParent(Files.createDirectory(aside));
      change.make(aside);
      UUID group = salvaged.replica.group();
      ShardInspection storage = Shard.inspect(directory, group, OpenFiles::isLimitExceeded);
      LogPosition start = storage.start().position();
      var _ = StartupCheck.judge(directory, group, start, storage.membersAt(start), first);
      return aside;
    }
  }
}
