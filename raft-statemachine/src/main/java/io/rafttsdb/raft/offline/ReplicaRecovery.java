package io.rafttsdb.raft.offline;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ReplicaConfig;
import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.DirectoryLock;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.raft.log.DirectoryRefused.Forked;
import io.rafttsdb.raft.log.DirectoryRefused.LossNotAccepted;
import io.rafttsdb.raft.log.DurableFiles;
import io.rafttsdb.raft.log.HardState;
import io.rafttsdb.raft.log.RaftPaths;
import io.rafttsdb.raft.log.ReadableLog;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardFork;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.HeadStats;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Seal;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.manifest.ManifestPart;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Builds the directories of single-member groups from surviving directories of lost groups, with no
 * process running on either. Every entry in the log is treated as committed: it may have been, and
 * no other member is left to ask.
 *
 * <p>The state after the last readable entry becomes a snapshot with a higher index and the last
 * term, so that both keep growing.
 *
 * <p>The caller reads the shards, says which to keep, and finishes. Closing it before that deletes
 * all that was made. Of the old directories, only the lock files are touched.
 */
public final class ReplicaRecovery implements Closeable {

  private static final Pattern GROUP = Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");

  private final UUID oldCluster;
  private final Map<Integer, List<Path>> from;
  private final BiFunction<Path, Path, Optional<String>> forkBetween;
  private final NewNode to;
  private final Consumer<String> progress;

  private final Resources resources = new Resources();
  private final Map<Integer, SalvagedShard> replayed = new HashMap<>();
  private final SortedMap<Integer, SalvagedShard> kept = new TreeMap<>();
  private boolean isFinished;

  /**
   * Takes the old directories of each shard by its number.
   *
   * @param forkBetween the caller's evidence that two of them have different histories. It counts
   *     unless the logs show that one only lags
   */
  public ReplicaRecovery(
      UUID oldCluster,
      Map<Integer, List<Path>> from,
      BiFunction<Path, Path, Optional<String>> forkBetween,
      NewNode to,
      Consumer<String> progress) {
    this.forkBetween = forkBetween;
    this.oldCluster = oldCluster;
    this.from = new TreeMap<>(from);
    this.to = to;
    this.progress = progress;
  }

  /**
   * The result for one shard.
   *
   * @param source the old directory; null if the shard had none
   * @param lastIndex the last entry of the old log
   * @param markIndex the last entry known to be committed; -1 if unknown
   * @param uncertainEntries entries after it, which are in the new state whether acknowledged or
   *     not
   * @param newestSampleMs time of the newest sample in the Head; Long.MIN_VALUE if it is empty
   */
  public record Report(
      int shard,
      @Nullable Path source,
      Settings settings,
      long lastIndex,
      long markIndex,
      long uncertainEntries,
      long newestSampleMs,
      long series,
      int blocks,
      DamageReport damage) {}

  /**
   * The only member of the new cluster.
   *
   * @param directories of its shards by number, which must not exist
   * @param firstSettings those of a new cluster, in case none are left
   */
  public record NewNode(
      UUID clusterId, IntFunction<Path> directories, Member self, Settings firstSettings) {}

  /**
   * The state of a shard's most advanced replica after its whole log.
   *
   * @throws DirectoryRefused if a directory is in use, or two have different histories
   */
  public ShardReader read(int shard) throws IOException, DirectoryRefused {
    return salvaged(shard).storage.shard();
  }

  /** The directory of that replica. */
  public Path sourceOf(int shard) throws IOException, DirectoryRefused {
    return salvaged(shard).replica.directory();
  }

  /** Whether a shard's group has ever had a leader, unlike a fork that waits for the switch. */
  public boolean hasRun(int shard) throws IOException, DirectoryRefused {
    ReadableLog log = salvaged(shard).replica.log();
    return Math.max(log.lastIndex(), log.lastNamedIndex()) >= 0;
  }

  private SalvagedShard salvaged(int shard) throws IOException, DirectoryRefused {
    SalvagedShard known = replayed.get(shard);
    if (known != null) {
      return known;
    }
    List<OfflineReplica> replicas = new ArrayList<>();
    for (Path directory : requireNonNull(from.get(shard))) {
      resources.add(DirectoryLock.take(directory));
      progress.accept("reading the log and the snapshots in " + directory);
      OfflineReplica next = OfflineReplica.of(directory, ReplicaConfig.groupId(oldCluster, shard));
      for (OfflineReplica earlier : replicas) {
        requireOneHistory(earlier, next);
      }
      replicas.add(next);
    }
    SalvagedShard best = replay(shard, OfflineReplica.mostAdvanced(replicas));
    if (from.size() > 1) {
      best.expectState();
    }
    long committed = OfflineReplica.committedIndex(replicas);
    if (committed > Math.max(best.lastKeptIndex(), best.replica.knownIndex())) {
      best.noteLoss(
          "those of entries "
              + (best.lastKeptIndex() + 1)
              + " to "
              + committed
              + ", which only a damaged replica had");
    }
    // Other replicas have the same blocks, and so have parents and siblings after a split.
    best.storage.searchAlso(from.values().stream().flatMap(List::stream).toList());
    return best;
  }

  private void requireOneHistory(OfflineReplica one, OfflineReplica other)
      throws IOException, Forked {
    Optional<String> evidence = one.contradiction(other);
    if (evidence.isEmpty() && !one.endsWithin(other) && !other.endsWithin(one)) {
      evidence = forkBetween.apply(one.directory(), other.directory());
    }
    if (evidence.isPresent()) {
      throw new Forked(one.directory(), other.directory(), evidence.get());
    }
  }

  private SalvagedShard replay(int shard, OfflineReplica replica) throws IOException {
    Path made = to.directories.apply(shard);
    resources.add(() -> {
      if (!isFinished || !kept.containsKey(shard)) {
        DurableFiles.delete(made);
      }
    });
    SalvagedShard salvaged = resources.add(SalvagedShard.salvage(replica, made, progress));
    replayed.put(shard, salvaged);
    return salvaged;
  }

  /** Keeps a shard with its series, and opens it if it is sealed. */
  public void keep(int shard) throws IOException, DirectoryRefused {
    SalvagedShard salvaged = salvaged(shard);
    salvaged.unseal();
    salvaged.keepBlocks();
    kept.put(shard, salvaged);
  }

  /** The same for a shard that was made by a split. */
  public void keepChild(int shard, Piece piece) throws IOException, DirectoryRefused {
    keep(shard);
    salvaged(shard).restorePiece(piece);
  }

  /** Makes and keeps some children of a shard. Their numbers must have no old directory. */
  public void fork(int parent, Seal seal, List<Integer> children)
      throws IOException, DirectoryRefused {
    SalvagedShard salvaged = salvaged(parent);
    salvaged.unseal();
    salvaged.raiseVersion(ClusterVersions.FLOOR);
    salvaged.keepBlocks();
    try (ShardFork fork = salvaged.storage.fork(seal)) {
      for (int child : children) {
        progress.accept("making shard " + child + " of shard " + parent);
        Path scratch = scratch(child);
        UUID group = ReplicaConfig.groupId(oldCluster, child);
        var _ = fork.write(child, group, scratch, List.of(to.self.description()));
        HardState.begin(RaftPaths.logDirectory(scratch, group), fork.position().term());
        new CommitMark(fork.position().term(), fork.position().index()).write(scratch);
        replay(child, OfflineReplica.of(scratch, group)).inheritFindings(salvaged);
        keep(child);
      }
    } catch (IOException e) {
      throw new IOException(
          "failed to split "
              + salvaged.replica.directory()
              + " in place of its missing children: "
              + e.getMessage()
              + ". Add a --from that has them, or recover from that node's directory alone",
          e);
    }
  }

  /** Makes and keeps an empty shard. Its number must have no old directory. */
  public void create(int shard, Piece piece) throws IOException, DirectoryRefused {
    var _ =
        replay(shard, OfflineReplica.of(scratch(shard), ReplicaConfig.groupId(oldCluster, shard)));
    keepChild(shard, piece);
  }

  private Path scratch(int shard) throws IOException {
    Path scratch = Path.of(to.directories.apply(shard) + ".tmp");
    resources.add(() -> DurableFiles.delete(scratch));
    return Files.createDirectories(scratch);
  }

  /** Adds a loss, which must be accepted, to the report of a shard that is kept. */
  public void noteLoss(int shard, String cause) {
    requireNonNull(replayed.get(shard)).noteLoss(cause);
  }

  public void warn(int shard, String warning) {
    requireNonNull(replayed.get(shard)).warn(warning);
  }

  /**
   * Writes the shards that are kept. Shard 0 is always written, if need be without series.
   *
   * @param table the new placement table; null for a cluster that has never scaled out
   * @throws DirectoryRefused if data is missing and the loss not accepted; it lists all losses
   */
  public List<Report> finish(@Nullable String table, boolean acceptLoss)
      throws IOException, DirectoryRefused {
    SalvagedShard home = salvaged(0);
    boolean hasSeries = kept.put(0, home) != null;
    if (!hasSeries) {
      home.unseal();
      home.keepNoSeries();
    }
    SalvagedShard.restoreSettings(List.copyOf(kept.values()), to.firstSettings);
    if (!acceptLoss) {
      requireNoLoss();
    }
    if (table != null) {
      Settings settings = report(0, home).settings;
      kept.values().stream()
          .filter(each -> each.storage.shard().settings() == null)
          .forEach(each -> each.configure(settings));
      home.raiseVersion(ClusterVersions.KNOWN);
      if (!hasSeries) {
        home.storage.release();
      }
      store(table, home.storage.shard());
    }
    List<Report> reports = new ArrayList<>();
    for (Map.Entry<Integer, SalvagedShard> each : kept.entrySet()) {
      reports.add(report(each.getKey(), each.getValue()));
      each.getValue()
          .writeReplica(
              to.directories.apply(each.getKey()),
              ReplicaConfig.groupId(to.clusterId, each.getKey()),
              to.self);
    }
    isFinished = true;
    return reports;
  }

  private static void store(String table, Shard home) {
    Transaction.Change change = new Transaction.Change(KeyValue.PLACEMENT_KEY, table);
    Transaction.Outcome outcome = home.commit(new Transaction(List.of(), List.of(change), null));
    if (!(outcome instanceof Transaction.Outcome.Taken)) {
      throw new IllegalStateException("failed to store the placement table: " + outcome);
    }
    home.publish(home.publishedIndex() + 1);
  }

  @Override
  public void close() throws IOException {
    resources.close();
  }

  /**
   * The id of the one Raft group that has its directory in a shard's; empty if there is no such.
   */
  public static Optional<UUID> groupIn(Path shard) {
    String[] names =
        RaftPaths.raftDirectory(shard).toFile().list((_, name) -> GROUP.matcher(name).matches());
    return names != null && names.length == 1
        ? Optional.of(UUID.fromString(names[0]))
        : Optional.empty();
  }

  private void requireNoLoss() throws LossNotAccepted {
    List<String> lines = new ArrayList<>();
    for (Map.Entry<Integer, SalvagedShard> each : kept.entrySet()) {
      SalvagedShard shard = each.getValue();
      if (shard.hasLosses()) {
        lines.add(
            (from.containsKey(each.getKey()) ? shard.replica.directory() : "Shard " + each.getKey())
                + " has missing or damaged data.");
        lines.addAll(shard.report().lines());
      }
    }
    if (!lines.isEmpty()) {
      lines.add("Nothing was recovered. Use --accept-loss to recover the intact data.");
      throw new LossNotAccepted(String.join("\n", lines), List.of());
    }
  }

  private Report report(int number, SalvagedShard salvaged) throws LossNotAccepted {
    Shard shard = salvaged.storage.shard();
    Settings settings = shard.settings();
    if (settings == null) {
      throw new LossNotAccepted(
          salvaged.replica.directory() + " has no data: the cluster was never initialized",
          List.of());
    }
    CommitMark mark = salvaged.replica.mark();
    long markIndex = mark == null ? -1 : mark.index();
    long committed = Math.max(markIndex, salvaged.storage.origin().position().index());
    HeadStats head = shard.stats();
    return new Report(
        number,
        from.containsKey(number) ? salvaged.replica.directory() : null,
        settings,
        salvaged.lastKeptIndex(),
        markIndex,
        Math.max(0, salvaged.lastKeptIndex() - committed),
        head.minMs() > head.maxMs() ? Long.MIN_VALUE : head.maxMs(),
        head.seriesCount(),
        (int) shard.manifest().parts().stream().filter(ManifestPart::isBuilt).count(),
        salvaged.report());
  }
}
