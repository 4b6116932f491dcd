package io.rafttsdb.node.backup;

import io.rafttsdb.node.backup.BackupFailure.Kind;
import io.rafttsdb.node.cluster.PeerClient;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.SnapshotRequests;
import io.rafttsdb.storage.BackupDirectory;
import io.rafttsdb.storage.ShardBackup;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.RateLimiter;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes backups on this node, one at a time. A backup has each shard's state at an entry appended
 * to the log for it. So it includes everything acknowledged before the request, and no write that
 * began after the reply.
 */
public final class Backups {

  static final String DIRECTORY = "backups";

  private static final Logger log = LoggerFactory.getLogger(Backups.class);
  private static final Duration APPLY_LIMIT = Duration.ofSeconds(60);

  /** Size of the pieces in which a file is downloaded; each request holds one in memory. */
  private static final int PIECE_BYTES = 8 << 20;

  /** The files of a backup; no others are served. */
  private static final Pattern FILE =
      Pattern.compile(
          "raft-tsdb\\.json|[0-9A-Z]{26}/(index|meta\\.json|tombstones|chunks/[0-9]{6})");

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  /**
   * The subdirectory for backups that are copied elsewhere and then deleted. Removed at startup.
   */
  private static final String STAGED = "staged.tmp";

  private final Path root;
  private final BackupDirectory directory;
  private final BackupDirectory staged;
  private final PulledBackups pulled;
  private final ShardCommands commands;
  private final InstantSource clock;
  private final RateLimiter limiter;
  private final Semaphore exclusive = new Semaphore(1);

  enum Extent {
    ALL,
    /** Without the Head: cheap, since blocks are only linked. */
    WITHOUT_HEAD
  }

  /** {@code bytesPerSecond} limits reading when a backup is copied elsewhere. */
  public Backups(Path data, PeerClient peers, InstantSource clock, long bytesPerSecond) {
    this.root = data.resolve(DIRECTORY);
    this.directory = ShardFiles.backups(root);
    this.staged = ShardFiles.backups(root.resolve(STAGED));
    this.pulled = new PulledBackups(staged, clock);
    this.commands = new ShardCommands(peers);
    this.clock = clock;
    this.limiter = new RateLimiter(bytesPerSecond, System::nanoTime);
  }

  void beforeRead(long bytes) {
    limiter.beforeRead(bytes);
  }

  /** Removes what a crash left unfinished. Call before the first backup. */
  void sweep() throws IOException {
    directory.sweep();
  }

  BackupDescription take(ShardMap shards, Extent extent)
      throws BackupFailure, IOException, InterruptedException {
    BackupDescription backup = take(directory, shards, extent);
    log.info("created backup {}", root.resolve(backup.name()));
    return backup;
  }

  /** Makes a backup that expires if it is no longer read, and that a restart removes. */
  BackupDescription takeTemporary(ShardMap shards, Extent extent)
      throws BackupFailure, IOException, InterruptedException {
    Files.createDirectories(root);
    BackupDescription backup = take(staged, shards, extent);
    pulled.add(backup.name());
    return backup;
  }

  PulledBackups pulled() {
    return pulled;
  }

  /** Makes a full backup to be copied elsewhere. It stays until {@link #unstage}. */
  Path stage(ShardMap shards) throws BackupFailure, IOException, InterruptedException {
    Files.createDirectories(root);
    return root.resolve(STAGED).resolve(take(staged, shards, Extent.ALL).name());
  }

  void unstage(Path backup) throws IOException {
    staged.delete(String.valueOf(backup.getFileName()));
  }

  /** The size of a block in an encoding. Takes the memory of a backup, so it counts as one. */
  long sizeAs(BlockEncoding encoding, Path block) throws BackupFailure, IOException {
    if (!exclusive.tryAcquire()) {
      throw new BackupFailure(Kind.NOT_NOW, "this node is busy with another backup; try again");
    }
    try {
      return ShardFiles.sizeAs(
          encoding, block, Files.createDirectories(root.resolve(STAGED)), this::beforeRead);
    } finally {
      exclusive.release();
    }
  }

  List<String> names() throws IOException {
    return directory.names();
  }

  SortedMap<String, Long> files(String name) throws IOException {
    Path backup = find(name);
    return sizes(backup, path -> isFile(backup, path));
  }

  /** The sizes of the wanted files under a directory, by their relative paths. */
  static SortedMap<String, Long> sizes(Path root, Predicate<String> isWanted) throws IOException {
    SortedMap<String, Long> sizes = new TreeMap<>();
    try (Stream<Path> all = Files.walk(root)) {
      for (Path file : all.toList()) {
        String path = root.relativize(file).toString();
        if (isWanted.test(path)) {
          sizes.put(path, Files.size(file));
        }
      }
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    return sizes;
  }

  private Path find(String name) throws NoSuchFileException {
    return directory
        .find(name)
        .or(() -> pulled.use(name))
        .orElseThrow(() -> new NoSuchFileException("backup \"" + name + "\""));
  }

  private static boolean isFile(Path backup, String path) {
    return FILE.matcher(path).matches()
        && Files.isRegularFile(backup.resolve(path), LinkOption.NOFOLLOW_LINKS);
  }

  /**
   * Reads a piece of one of {@link #files}; any other path is refused. Empty at the end of the
   * file.
   */
  byte[] read(String name, String file, long offset) throws IOException {
    Path backup = find(name);
    if (!isFile(backup, file) || offset < 0) {
      throw new NoSuchFileException("file \"" + file + "\" in backup " + name);
    }
    Path path = backup.resolve(file);
    int length = (int) Math.min(PIECE_BYTES, Math.max(0, Files.size(path) - offset));
    limiter.beforeRead(length);
    ByteBuffer piece = ByteBuffer.allocate(length);
    try (FileChannel channel = FileChannel.open(path)) {
      while (piece.hasRemaining() && channel.read(piece, offset + piece.position()) >= 0) {}
    }
    if (piece.hasRemaining()) {
      throw new IOException(file + " of backup " + name + " was truncated while it was being read");
    }
    return piece.array();
  }

  void delete(String name) throws IOException {
    directory.delete(name);
    pulled.delete(name);
  }

  static Instant timeOf(String name) {
    return TIME.parse(name.substring(0, name.indexOf('-')), Instant::from);
  }

  private BackupDescription take(BackupDirectory into, ShardMap shards, Extent extent)
      throws BackupFailure, IOException, InterruptedException {
    if (!exclusive.tryAcquire()) {
      throw new BackupFailure(Kind.NOT_NOW, "another backup is being made on this node");
    }
    try {
      return takeExclusively(into, shards, extent);
    } finally {
      exclusive.release();
    }
  }

  private BackupDescription takeExclusively(BackupDirectory into, ShardMap shards, Extent extent)
      throws BackupFailure, IOException, InterruptedException {
    String suffix = HexFormat.of().toHexDigits(shards.home().newUlid().low());
    String name = TIME.format(clock.instant()) + "-" + suffix;
    List<SnapshotRequests.Ticket> tickets = new ArrayList<>();
    try {
      for (ShardReplica shard : shards.requireAllReplicas()) {
        tickets.add(shard.requestSnapshot());
      }
      for (int i = 0; i < shards.shardCount(); i++) {
        commands.freeze(shards.requireReplica(i), tickets.get(i).name());
      }
      for (SnapshotRequests.Ticket ticket : tickets) {
        ticket.await(APPLY_LIMIT);
      }
      return write(into, name, shards, tickets, extent);
    } catch (TimeoutException e) {
      throw new BackupFailure(
          Kind.NOT_NOW,
          "timed out waiting for this node to apply the backup's log entry after "
              + APPLY_LIMIT.toSeconds()
              + " s");
    } finally {
      tickets.forEach(SnapshotRequests.Ticket::close);
    }
  }

  private static BackupDescription write(
      BackupDirectory into,
      String name,
      ShardMap shards,
      List<SnapshotRequests.Ticket> tickets,
      Extent extent)
      throws IOException, InterruptedException {
    Path blocks = into.begin(name);
    try {
      List<ShardBackup> written = new ArrayList<>();
      for (int i = 0; i < shards.shardCount(); i++) {
        Optional<Ulid> head =
            extent == Extent.ALL
                ? Optional.of(shards.requireReplica(i).newUlid())
                : Optional.empty();
        written.add(tickets.get(i).write(blocks, head));
      }
      String cluster = shards.clusterId().toString();
      String node = shards.self().name();
      BackupState state = BackupState.of(tickets.getFirst().state());
      BackupDescription description = new BackupDescription(name, cluster, node, written, state);
      byte[] bytes = description.toBytes();
      if (bytes.length > BackupDescription.BYTES_MAX) {
        throw new IOException(
            "the backup's description of " + bytes.length + " bytes would be too large to restore");
      }
      var _ = into.publish(name, bytes);
      return description;
    } catch (IOException | InterruptedException | RuntimeException e) {
      into.abandon(name);
      throw e;
    }
  }
}
