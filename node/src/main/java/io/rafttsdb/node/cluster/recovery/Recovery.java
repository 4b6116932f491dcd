package io.rafttsdb.node.cluster.recovery;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.cluster.bootstrap.SetAside;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.identity.Identity.ClusterMember;
import io.rafttsdb.node.cluster.identity.Identity.ClusterShape;
import io.rafttsdb.node.cluster.identity.KnownStarts;
import io.rafttsdb.node.cluster.identity.StartRefused;
import io.rafttsdb.node.cluster.identity.StartsFile;
import io.rafttsdb.node.cluster.replica.ReplicaDirectories;
import io.rafttsdb.node.cluster.replica.ReplicaSetups;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.config.ShardCounts;
import io.rafttsdb.node.settings.SettingsTable;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.PlacementFormat;
import io.rafttsdb.node.shard.SeriesRoutes;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ReplicaConfig;
import io.rafttsdb.raft.StartupCheck;
import io.rafttsdb.raft.log.DirectoryLock;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.raft.log.DirectoryRefused.Forked;
import io.rafttsdb.raft.log.DirectoryRefused.LossNotAccepted;
import io.rafttsdb.raft.offline.ReplicaRecovery;
import io.rafttsdb.raft.offline.ReplicaRepair.StoppedNode;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Seal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Works on the data directory of a stopped node: repairs it, or creates a one-node cluster from it.
 * An interrupted recovery leaves no usable data directory.
 */
public final class Recovery {

  private Recovery() {}

  public record Recovered(UUID oldClusterId, UUID clusterId, List<ReplicaRecovery.Report> shards) {
    public Recovered {
      shards = List.copyOf(shards);
    }
  }

  /** No process may be using the old directories. Only their lock files are touched. */
  public static Recovered run(
      List<Path> given,
      NodeConfig config,
      boolean acceptLoss,
      RandomGenerator random,
      Consumer<String> progress)
      throws IOException, StartRefused, DirectoryRefused {
    List<Path> named = given.stream().map(each -> each.toAbsolutePath().normalize()).toList();
    List<Path> from = withSetAside(named);
    from.stream()
        .filter(each -> !named.contains(each))
        .forEach(each ->
            progress.accept(
                "also reading "
                    + each
                    + ", which a healing has set aside; a shard that comes from there may be much older than the others"));
    OldMember old = OldMember.of(from, config);
    Map<Integer, List<Path>> found = new TreeMap<>();
    for (Path each : from) {
      shardsOf(each)
          .forEach((shard, path) -> found.computeIfAbsent(shard, _ -> new ArrayList<>()).add(path));
    }
    if (!found.containsKey(Placement.HOME_SHARD)) {
      throw new StartRefused(
          DataDirectory.shard(from.getFirst(), Placement.HOME_SHARD).toAbsolutePath()
              + " does not exist; check the path of the old data directory");
    }
    List<DirectoryLock> locks = new ArrayList<>();
    try {
      for (Path each : from) {
        locks.add(DirectoryLock.take(each));
      }
      return recover(old, found, config, acceptLoss, random, progress);
    } catch (Forked e) {
      throw refusalOf(e);
    } finally {
      for (DirectoryLock lock : locks) {
        lock.close();
      }
    }
  }

  /** A node that was being healed may have more in its old files than in its new ones. */
  private static List<Path> withSetAside(List<Path> given) {
    Stream<Path> aside =
        given.stream()
            .flatMap(each -> new SetAside(each).all().reversed().stream())
            .filter(each -> !shardsOf(each).isEmpty());
    return Stream.concat(given.stream(), aside).distinct().toList();
  }

  private static Path dataDirectoryOf(Path shard) {
    return requireNonNull(shard.getParent());
  }

  /** A file that can't be read shows nothing. */
  private static KnownStarts startsBeside(Path shard) {
    Path directory = dataDirectoryOf(shard);
    try {
      return DataDirectory.identityOf(directory).orElse(null) instanceof Identity.Joined joined
          ? KnownStarts.of(joined.memberId(), StartsFile.read(directory))
          : KnownStarts.NONE;
    } catch (IOException | StartRefused _) {
      return KnownStarts.NONE;
    }
  }

  private static Optional<String> forkBetween(Path shard, Path other) {
    return startsBeside(shard).forkFrom(startsBeside(other));
  }

  private static StartRefused refusalOf(Forked fork) {
    Path one = dataDirectoryOf(fork.one());
    Path other = dataDirectoryOf(fork.other());
    return new StartRefused(
        one
            + " and "
            + other
            + " have different histories: "
            + fork.getMessage()
            + ". This happens when nodes are put back to older copies of their disks, and each side may have samples that the other lacks."
            + " Nothing was recovered. Recover each side alone, into a directory of its own:\n  "
            + howToRecoverAlone(one)
            + "\n  "
            + howToRecoverAlone(other)
            + "\nThen go on with one of them, and import a backup of the other.",
        fork);
  }

  private static String howToRecoverAlone(Path directory) {
    String aside =
        new SetAside(directory)
            .all().stream().map(Path::toString).collect(Collectors.joining(", "));
    return "--from "
        + directory
        + (aside.isEmpty()
            ? ""
            : " (first move " + aside + " out of " + directory + ", and keep what you move)");
  }

  private static void requireShards(NodeConfig config, int initialShards, boolean hasScaledOut)
      throws StartRefused {
    Integer asked = config.shards();
    if (asked != null && (hasScaledOut ? asked < initialShards : asked != initialShards)) {
      throw new StartRefused(
          "shards is "
              + asked
              + " in the configuration, the lost cluster had "
              + initialShards
              + ": a recovered cluster must have the same number");
    }
  }

  private static Recovered recover(
      OldMember old,
      Map<Integer, List<Path>> found,
      NodeConfig config,
      boolean acceptLoss,
      RandomGenerator random,
      Consumer<String> progress)
      throws IOException, StartRefused, DirectoryRefused {
    try (DataDirectory directory = DataDirectory.open(config.storagePath(), config.name())) {
      if (!(directory.load() instanceof Identity.Empty)) {
        throw new StartRefused(
            "data directory "
                + config.storagePath().toAbsolutePath()
                + " already belongs to a node; use an empty one (--storage.tsdb.path)");
      }
      UUID clusterId = Identity.newClusterId(random);
      ClusterMember self = new ClusterMember(config.self(), Identity.newIncarnation(random));
      ReplicaRecovery.NewNode node =
          new ReplicaRecovery.NewNode(
              clusterId,
              shard -> DataDirectory.shard(directory.path(), shard),
              self.inRaft(),
              SettingsTable.inPlaceOfLost(config, old.blockRangeMs()));
      int initialShards;
      List<ReplicaRecovery.Report> reports;
      try (ReplicaRecovery replicas =
          new ReplicaRecovery(old.clusterId(), found, Recovery::forkBetween, node, progress)) {
        initialShards =
            old.isShapeKnown()
                ? old.shards()
                : initialShards(replicas, found.keySet(), old, config);
        Placement table = tableIn(replicas.read(Placement.HOME_SHARD), initialShards);
        // The table may be lost with a damaged log, but the numbers of children show a split too.
        boolean hasScaledOut =
            table.hasScaledOut() || Collections.max(found.keySet()) >= initialShards;
        requireShards(config, initialShards, hasScaledOut);
        reports =
            replicas.finish(choose(replicas, found.keySet(), initialShards, node), acceptLoss);
      }
      DataDirectory.force(directory.path()); // blocks are links to the old directory's files
      directory.save(
          new Identity.Joined(
              clusterId,
              self.name(),
              new ClusterShape(reports.getFirst().settings().blockRangeMs(), initialShards),
              List.of(self)));
      return new Recovered(old.clusterId(), clusterId, reports);
    }
  }

  /**
   * Has the shards kept, and returns the new placement table. It is null if the old log has none to
   * replace, and the shards are those of the bootstrap.
   */
  private static @Nullable String choose(
      ReplicaRecovery replicas, Set<Integer> found, int initialShards, ReplicaRecovery.NewNode node)
      throws IOException, DirectoryRefused {
    ShardReader home = replicas.read(Placement.HOME_SHARD);
    Placement table = tableIn(home, initialShards);
    if (salvagedTable(home).isPresent()
        || !found.equals(Set.copyOf(SeriesRoutes.of(table).shards()))) {
      return PlacementFormat.write(
          new SplitRecovery(replicas, found, initialShards, table)
              .run(node.clusterId(), node.self()));
    }
    for (int shard : found) {
      replicas.keep(shard);
    }
    return null;
  }

  /** Empty if the table was lost with a damaged log, or the directory is of an earlier release. */
  private static Optional<Placement> salvagedTable(ShardReader home) {
    return PlacementFormat.findIn(home).map(PlacementFormat::read);
  }

  /** The salvaged table, or else the shards of the bootstrap, without cluster and holders. */
  private static Placement tableIn(ShardReader home, int initialShards) {
    Membership nobody = new Membership(Membership.NO_ENTRY, true, List.of(), List.of());
    return salvagedTable(home)
        .orElseGet(() -> Placement.initial(new UUID(0, 0), initialShards, nobody));
  }

  /**
   * Without an identity, the shards of the bootstrap show their number; they name no piece. Once
   * all of them are split it no longer matters, as long as no child counts as one.
   */
  private static int initialShards(
      ReplicaRecovery replicas, Set<Integer> found, OldMember old, NodeConfig config)
      throws IOException, DirectoryRefused {
    Optional<Placement> table = salvagedTable(replicas.read(Placement.HOME_SHARD));
    int last = 0;
    for (int shard : found) {
      ShardReader state = replicas.read(shard);
      if (state.manifest().piece().isPresent()) {
        ShardCounts counts = config.firstCounts();
        int configured =
            counts.isOnAllNodes() ? Math.min(counts.shards(), ReplicaConfig.SHARDS_MAX) : 1;
        return Math.clamp(configured, last + 1, shard);
      }
      if (state.settings() != null) {
        Optional<Piece> piece =
            state
                .seal()
                .map(Seal::piece)
                .or(() -> table.flatMap(its -> its.row(shard)).map(ShardRow::piece));
        if (piece.isPresent()) {
          return piece.get().count();
        }
        last = shard;
      }
    }
    return table.isPresent() ? last + 1 : Math.max(last + 1, old.shards());
  }

  private static SortedMap<Integer, Path> shardsOf(Path directory) {
    SortedMap<Integer, Path> shards = new TreeMap<>();
    DataDirectory.shardNumbers(directory)
        .forEach(shard -> shards.put(shard, DataDirectory.shard(directory, shard)));

    return shards;
  }

  /**
   * A repair does not rewrite the table. With one that lacks a split, the node would go back to the
   * parent, and delete the children with their samples.
   */
  private static Map<Integer, Piece> checkLayout(
      Placement table, Set<Integer> found, int initialShards, List<String> damage)
      throws LossNotAccepted {
    List<String> problems = new ArrayList<>();
    if (table.split() == null) {
      table.rows().stream()
          .filter(row -> !found.contains(row.shard()))
          .forEach(row -> problems.add("shard-" + row.shard() + " is missing"));
    } else if (!damage.isEmpty()) {
      problems.add("the readable log of shard 0 ends during a split");
    }
    found.stream()
        .filter(shard -> shard >= table.nextShard())
        .forEach(shard ->
            problems.add("the readable log of shard 0 ends before shard " + shard + " was made"));
    if (!problems.isEmpty()) {
      problems.addAll(damage);
      throw new LossNotAccepted(
          "This can't be repaired in place, since the list of shards has to be rewritten. raft-tsdb recover makes a new data directory of what is intact. Damaged",
          problems);
    }
    return table.rows().stream()
        .filter(row -> row.shard() >= initialShards)
        .collect(Collectors.toMap(ShardRow::shard, ShardRow::piece));
  }

  /** Identifies the configured node for a repair. */
  public static StoppedNode stoppedNode(NodeConfig config) throws IOException, StartRefused {
    Path directory = config.storagePath();
    Identity identity = DataDirectory.identityOf(directory).orElse(null);
    OldMember member = OldMember.of(directory, identity, config);
    Identity.Joined joined = identity instanceof Identity.Joined found ? found : null;
    // Both refuse damaged files, as a start does.
    boolean knowsOthers = joined != null && !StartsFile.read(directory).others().isEmpty();
    ReplicaDirectories replicas = new ReplicaDirectories(directory);
    SortedMap<Integer, Path> shards = shardsOf(directory);
    shards.values().removeIf(StartupCheck::isBlank); // a start takes these for missing
    shards.put(Placement.HOME_SHARD, DataDirectory.shard(directory, Placement.HOME_SHARD));
    return new StoppedNode(
        member.clusterId(),
        shards,
        joined == null ? null : joined.self().inRaft(),
        shard -> joined == null ? List.of() : ReplicaSetups.firstVoters(joined, replicas, shard),
        knowsOthers,
        SettingsTable.inPlaceOfLost(config, member.blockRangeMs()),
        (home, damage) ->
            checkLayout(tableIn(home, member.shards()), shards.keySet(), member.shards(), damage));
  }

  /** {@code shards} is the number at the bootstrap; a guess unless {@code isShapeKnown}. */
  private record OldMember(UUID clusterId, int shards, long blockRangeMs, boolean isShapeKnown) {

    static OldMember of(List<Path> directories, NodeConfig config)
        throws IOException, StartRefused {
      OldMember best = of(directories.getFirst(), config);
      for (Path directory : directories) {
        OldMember other = of(directory, config);
        if (!other.clusterId.equals(best.clusterId)) {
          throw new StartRefused(
              directory.toAbsolutePath()
                  + " belongs to cluster "
                  + other.clusterId
                  + ", but "
                  + directories.getFirst().toAbsolutePath()
                  + " to "
                  + best.clusterId
                  + "; give only directories of one cluster");
        }
        best = other.isShapeKnown ? other : best;
      }
      return best;
    }

    /** Reads the directory without changing it. A recovery can do without the identity file. */
    static OldMember of(Path directory, NodeConfig config) throws IOException, StartRefused {
      try {
        return of(directory, DataDirectory.identityOf(directory).orElse(null), config);
      } catch (StartRefused e) {
        UUID clusterId =
            ReplicaRecovery.groupIn(DataDirectory.shard(directory, 0)).orElseThrow(() -> e);
        return new OldMember(
            clusterId, DataDirectory.shardsIn(directory), config.firstBlockRangeMs(), false);
      }
    }

    static OldMember of(Path directory, @Nullable Identity identity, NodeConfig config)
        throws StartRefused {
      return switch (identity) {
        case Identity.Joined joined ->
            new OldMember(
                joined.clusterId(), joined.shape().shards(), joined.shape().blockRangeMs(), true);
        case Identity.Removed removed ->
            new OldMember(
                removed.clusterId(),
                Math.max(1, DataDirectory.shardsIn(directory)),
                config.firstBlockRangeMs(),
                false);
        case Identity.Vacant vacant ->
            new OldMember(
                vacant.clusterId(),
                new SetAside(directory)
                    .all().stream().mapToInt(DataDirectory::shardsIn).reduce(1, Math::max),
                config.firstBlockRangeMs(),
                false);
        case null, default ->
            throw new StartRefused(
                directory.toAbsolutePath()
                    + " is not the data directory of a member of a cluster: its identity file is"
                    + " missing or names no cluster");
      };
    }
  }
}
