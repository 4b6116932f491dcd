package io.rafttsdb.node.cluster.bootstrap;

import io.rafttsdb.node.admission.Ballast;
import io.rafttsdb.node.cluster.bootstrap.Bootstrap.IdentityStore;
import io.rafttsdb.node.cluster.identity.CheckedText;
import io.rafttsdb.node.cluster.identity.CheckedText.Malformed;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.identity.Identity.IdentityText;
import io.rafttsdb.node.cluster.identity.StartRefused;
import io.rafttsdb.node.cluster.identity.StartsFile;
import io.rafttsdb.raft.ReplicaConfig;
import io.rafttsdb.raft.log.DirectoryLock;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.raft.log.DurableFiles;
import io.rafttsdb.raft.log.PrivateDirectory;
import io.rafttsdb.raft.offline.ReplicaRecovery;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A node's data directory with its {@code identity} file, locked by this process while open. */
public final class DataDirectory implements IdentityStore, AutoCloseable {

  /** Lists the shards that have run here. */
  public static final String REPLICAS_FILE = "replicas";

  public static final String BACKUPS = "backups";

  /** Holds files only for a moment, and exists only where /tmp can't hold them. */
  public static final String NATIVE_LIBRARIES = ".native";

  /** A new node may fetch these keys before it has an identity. */
  public static final String ISSUER_KEYS = "issuer-keys";

  static final String SHARD_PREFIX = "shard-";
  static final String IDENTITY = "identity";
  private static final String IDENTITY_TMP = "identity.tmp";

  private static final String WITHOUT_IDENTITY =
      ". If there is no copy of it, replace this node (raft-tsdb replace-node); if it is the only"
          + " one, raft-tsdb recover makes a new data directory of this one";

  /**
   * Allowed in an empty directory. A fresh ext4 volume has lost+found. Dot files are ignored too,
   * since NAS devices and file browsers create them.
   */
  private static final Set<String> NOT_DATA =
      Set.of(DirectoryLock.FILE_NAME, IDENTITY_TMP, Ballast.NAME, ISSUER_KEYS, "lost+found");

  private final Path path;
  private final String name;
  private final DirectoryLock lock;

  private DataDirectory(Path path, String name, DirectoryLock lock) {
    this.path = path;
    this.name = name;
    this.lock = lock;
  }

  /** Creates the directory if it is missing, locks it, and checks that it can hold a node. */
  public static DataDirectory open(Path path, String name) throws IOException, StartRefused {
    DirectoryLock lock;
    try {
      lock = DirectoryLock.take(path);
    } catch (DirectoryRefused e) {
      throw new StartRefused(String.valueOf(e.getMessage()), e);
    }
    try {
      HardLinks.require(path);
      DurableFiles.forceParent(path);
      Files.deleteIfExists(path.resolve(IDENTITY_TMP));
      DataDirectory directory = new DataDirectory(path, name, lock);
      // A mistaken path, such as /tmp, is about to be refused, and must keep its mode.
      if (Files.exists(path.resolve(IDENTITY))
          || shardsIn(path) > 0
          || directory.foreignFiles().isEmpty()) {
        PrivateDirectory.closeToOthers(path);
      }
      return directory;
    } catch (IOException | StartRefused | RuntimeException e) {
      lock.close();
      throw e;
    }
  }

  /**
   * A node vouches for whatever it finds here, although an operator may have copied it in a moment
   * ago. Reading can't tell whether a file is on the disk or only in the page cache.
   */
  public static void force(Path dataDirectory) throws IOException {
    for (String file : List.of(IDENTITY, REPLICAS_FILE, StartsFile.FILE)) {
      DurableFiles.forceAll(dataDirectory.resolve(file));
    }
    for (int shard : shardNumbers(dataDirectory)) {
      DurableFiles.forceAll(shard(dataDirectory, shard));
    }
    DurableFiles.forceAll(new SetAside(dataDirectory).path()); // its blocks may be reused
    DurableFiles.forceParent(dataDirectory.resolve(IDENTITY));
  }

  public Path path() {
    return path;
  }

  public static Path shard(Path dataDirectory, int shard) {
    return dataDirectory.resolve(SHARD_PREFIX + shard);
  }

  /** The shards that have a directory, in ascending order. */
  public static List<Integer> shardNumbers(Path dataDirectory) {
    return IntStream.range(0, ReplicaConfig.SHARD_NUMBERS)
        .filter(shard -> Files.isDirectory(shard(dataDirectory, shard)))
        .boxed()
        .toList();
  }

  public static int shardsIn(Path dataDirectory) {
    int shards = 0;
    while (Files.isDirectory(shard(dataDirectory, shards))) {
      shards++;
    }
    return shards;
  }

  @Override
  public Identity load() throws IOException, StartRefused {
    Path file = path.resolve(IDENTITY);
    if (!Files.exists(file)) {
      Set<String> found = foreignFiles();
      if (!found.isEmpty()) {
        throw new StartRefused(
            "data directory "
                + path.toAbsolutePath()
                + " has no file "
                + IDENTITY
                + ", but is not empty: it holds "
                + found
                + "; put the file back, or give an empty directory (--storage.tsdb.path)"
                + (shardsIn(path) > 0 ? WITHOUT_IDENTITY : ""),
            new NoSuchFileException(file.toString()));
      }
      return new Identity.Empty(name);
    }
    Identity identity = read(file);
    if (identity instanceof Identity.Vacant) {
      new SetAside(path).moveAll(); // in case a crash has interrupted that
    }
    return identity;
  }

  @Override
  public Optional<UUID> clusterDespite(StartRefused refusal) {
    return ReplicaRecovery.groupIn(shard(path, 0)).filter(_ -> refusal.isDamage());
  }

  /** Reads a directory's identity without locking it; empty if it has none. */
  public static Optional<Identity> identityOf(Path directory) throws IOException, StartRefused {
    Path file = directory.resolve(IDENTITY);
    return Files.exists(file) ? Optional.of(read(file)) : Optional.empty();
  }

  private static Identity read(Path file) throws IOException, StartRefused {
    try {
      if (Files.size(file) > CheckedText.BYTES_MAX) {
        throw new Malformed(
            "has "
                + Files.size(file)
                + " bytes, which exceeds the limit of "
                + CheckedText.BYTES_MAX);
      }
      return IdentityText.decode(Files.readAllBytes(file));
    } catch (Malformed e) {
      throw new StartRefused(
          "identity file "
              + file.toAbsolutePath()
              + " "
              + e.getMessage()
              + "; it is damaged or from another version: restore the correct file"
              + WITHOUT_IDENTITY,
          e);
    }
  }

  private Set<String> foreignFiles() throws IOException {
    try (Stream<Path> files = Files.list(path)) {
      Set<String> names = new TreeSet<>();
      files.map(file -> file.getFileName().toString()).forEach(names::add);
      names.removeAll(NOT_DATA);
      names.removeIf(file -> file.startsWith("."));
      return names;
    }
  }

  @Override
  public void save(Identity identity) throws IOException {
    DurableFiles.replace(
        path.resolve(IDENTITY), path.resolve(IDENTITY_TMP), IdentityText.encode(identity));
  }

  /** Releases the directory. The lock file stays: removing it would let two processes in. */
  @Override
  public void close() throws IOException {
    lock.close();
  }
}
