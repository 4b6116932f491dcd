package io.rafttsdb.node.cluster.replica;

import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.cluster.identity.CheckedText;
import io.rafttsdb.node.cluster.identity.StartRefused;
import io.rafttsdb.raft.ReplicaConfig;
import io.rafttsdb.raft.StartupCheck;
import io.rafttsdb.raft.log.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The shard directories of a node, and its file {@code replicas}, which remembers those that have
 * run (docs/format/replicas.md). A directory appears and disappears by one rename. For one thread
 * at a time.
 */
public final class ReplicaDirectories {
  private static final String STARTED_FILE = DataDirectory.REPLICAS_FILE;
  private static final String HELD_FILE = "held";

  private final Path root;
  private final Set<Integer> present = new TreeSet<>();
  private final Map<Integer, ReplicaOrigin> origins = new HashMap<>();
  private final Set<Integer> partialCopies = new TreeSet<>();
  private Set<Integer> started;

  /** Reads a data directory without changing it. */
  public ReplicaDirectories(Path root) throws IOException, StartRefused {
    this.root = root;
    this.started = readStarted(root.resolve(STARTED_FILE));
    for (int shard : DataDirectory.shardNumbers(root)) {
      if (!StartupCheck.isBlank(of(shard))) {
        present.add(shard);
        ReplicaOrigin.read(of(shard)).ifPresent(origin -> origins.put(shard, origin));
      }
    }
  }

  private static Set<Integer> readStarted(Path file) throws IOException, StartRefused {
    if (Files.notExists(file)) {
      return Set.of();
    }
    try {
      return CheckedText.parse(STARTED_FILE, Files.readAllBytes(file)).all("started").stream()
          .map(Integer::valueOf)
          .collect(Collectors.toSet());
    } catch (CheckedText.Malformed | NumberFormatException e) {
      throw new StartRefused(
          "the file "
              + file.toAbsolutePath()
              + " "
              + e.getMessage()
              + "; it is damaged or from a newer version. If no shard directory of this node is missing,"
              + " delete the file; otherwise have this node replaced (raft-tsdb replace-node)",
          e);
    }
  }

  /** Whether no replica has ever run here. Only then may one start empty. */
  public boolean isNew() {
    return started.isEmpty()
        && present.stream().map(this::of).noneMatch(StartupCheck::hasRaftState);
  }

  /** The replicas that start without the placement table: all but waiting forks and held ones. */
  public List<Integer> runnable() {
    return present.stream().filter(shard -> isRunnable(shard) && !isHeld(shard)).toList();
  }

  /**
   * Keeps a stopped replica from ever running again. After a restart it could otherwise help to
   * elect a leader, and acknowledge writes that the shard's successor lacks.
   */
  void hold(int shard) throws IOException {
    DurableFiles.forceParent(Files.write(of(shard).resolve(HELD_FILE), new byte[0]));
  }

  boolean isHeld(int shard) {
    return Files.exists(of(shard).resolve(HELD_FILE));
  }

  boolean isRunnable(int shard) {
    return has(shard) && (hasStarted(shard) || forkHash(shard).isEmpty());
  }

  /** Notes a directory that the node's first start has made. */
  void notePresent(int shard) {
    present.add(shard);
  }

  /** Deletes what a crash has left behind, but for copies that can be resumed. */
  void removeLeftovers() throws IOException {
    for (int shard = 0; shard < ReplicaConfig.SHARD_NUMBERS; shard++) {
      DurableFiles.delete(deleted(shard));
      if (isCopy(temporary(shard))) {
        partialCopies.add(shard);
      } else {
        DurableFiles.delete(temporary(shard));
      }
    }
  }

  private static boolean isCopy(Path directory) throws IOException {
    try {
      return ReplicaOrigin.read(directory).equals(Optional.of(ReplicaOrigin.COPY));
    } catch (StartRefused damaged) {
      return false;
    }
  }

  /** The shards of which this node has any trace. */
  Set<Integer> known() {
    Set<Integer> known = new TreeSet<>(present);
    known.addAll(started);
    known.addAll(partialCopies);
    return known;
  }

  boolean has(int shard) {
    return present.contains(shard);
  }

  boolean hasStarted(int shard) {
    return started.contains(shard);
  }

  boolean hasPartialCopy(int shard) {
    return partialCopies.contains(shard);
  }

  Optional<ReplicaOrigin> origin(int shard) {
    return Optional.ofNullable(origins.get(shard));
  }

  String forkHash(int shard) {
    return origin(shard).map(ReplicaOrigin::forkHash).orElse("");
  }

  Path of(int shard) {
    return DataDirectory.shard(root, shard);
  }

  Path temporary(int shard) {
    return root.resolve(of(shard).getFileName() + ".tmp");
  }

  private Path deleted(int shard) {
    return root.resolve(of(shard).getFileName() + ".deleted");
  }

  /** Call before a fork starts. Returns whether any of the shards was not recorded yet. */
  boolean recordStarted(Collection<Integer> shards) throws IOException {
    Set<Integer> more = new TreeSet<>(started);
    boolean isChanged = more.addAll(shards);
    if (isChanged) {
      writeStarted(more);
    }
    return isChanged;
  }

  private void writeStarted(Set<Integer> shards) throws IOException {
    CheckedText text = new CheckedText(STARTED_FILE);
    shards.forEach(shard -> text.with("started", shard));
    DurableFiles.replace(
        root.resolve(STARTED_FILE), root.resolve(STARTED_FILE + ".tmp"), text.toBytes());
    started = shards;
  }

  void beginCopy(int shard) throws IOException {
    if (!hasPartialCopy(shard)) {
      discardTemporary(shard);
      ReplicaOrigin.COPY.write(Files.createDirectory(temporary(shard)));
      partialCopies.add(shard);
    }
  }

  void discardTemporary(int shard) throws IOException {
    remove(shard, temporary(shard));
    partialCopies.remove(shard);
  }

  /** Makes a complete temporary directory the shard's, in the place of any other. */
  void publish(int shard, ReplicaOrigin origin) throws IOException {
    origin.write(temporary(shard));
    removeReplica(shard);
    rename(temporary(shard), of(shard));
    partialCopies.remove(shard);
    present.add(shard);
    origins.put(shard, origin);
  }

  /** Removes every trace of a shard, whose replica must not be running. */
  void delete(int shard) throws IOException {
    discardTemporary(shard);
    removeReplica(shard);
    Set<Integer> fewer = new TreeSet<>(started);
    if (fewer.remove(shard)) {
      writeStarted(fewer);
    }
  }

  private void removeReplica(int shard) throws IOException {
    try {
      remove(shard, of(shard));
    } finally {
      boolean _ = confirmPresent(shard);
    }
  }

  /** Looks at the disk again, since a replica whose directory has vanished would start empty. */
  boolean confirmPresent(int shard) {
    if (StartupCheck.isBlank(of(shard))) {
      present.remove(shard);
      origins.remove(shard);
    }
    return has(shard);
  }

  private void remove(int shard, Path directory) throws IOException {
    DurableFiles.delete(deleted(shard));
    if (Files.exists(directory)) {
      rename(directory, deleted(shard));
      DurableFiles.delete(deleted(shard));
    }
  }

  private static void rename(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.forceParent(to);
  }
}
