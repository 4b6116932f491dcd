package io.rafttsdb.node.backup;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.node.admission.DiskGauge;
import io.rafttsdb.node.backup.BackupFailure.Kind;
import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.api.BackgroundWork;
import io.rafttsdb.storage.api.BackgroundWork.Permit;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.RateLimiter;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.BackupDirectory;
import io.rafttsdb.storage.backup.BackupSource;
import io.rafttsdb.storage.backup.ShardBackup;
import io.rafttsdb.storage.manifest.Beginning;
import io.rafttsdb.storage.manifest.RetentionStep;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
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
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes backups on this node, one at a time. A backup has each shard's state at an entry appended
 * to the log for it. So it includes everything acknowledged before the request, and no write that
 * began after the reply.
 *
 * <p>Shards that this node lacks are written by other nodes. A backup that stays here gathers their
 * files; one that is copied elsewhere only passes them through.
 */
public final class Backups {

  static final String DIRECTORY = DataDirectory.BACKUPS;

  private static final Logger log = LoggerFactory.getLogger(Backups.class);
  private static final Duration KEEP_ALIVE_PERIOD = Duration.ofMinutes(10);

  /** With this many temporary backups here, no further share is written for another node. */
  private static final int SHARES_MAX = 64;

  /** Size of the pieces in which a file is downloaded; each request holds one in memory. */
  private static final int PIECE_BYTES = 8 << 20;

  /** The node that fetches a piece of a share holds it twice: as it arrives, and joined. */
  private static final int SHARE_PIECE_BYTES = PIECE_BYTES / 2;

  private static final String SHARE_PREFIX = "share-";

  /** The files of a backup; no others are served. */
  private static final Pattern FILE =
      Pattern.compile(
          "raft-tsdb\\.json|exemplars|[0-9A-Z]{26}/(index|meta\\.json|tombstones|chunks/[0-9]{6})");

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
  private final ShardJobs jobs;
  private final ShareWriter writer;
  private final InstantSource clock;
  private final RateLimiter limiter;
  private final BackgroundWork background;
  private final Semaphore exclusive = new Semaphore(1);

  /** Of the staged backups that have any, by name. */
  private final Map<String, RemoteShares> remoteShares = new ConcurrentHashMap<>();

  /** Those of the backup that is being made. */
  private volatile @Nullable RemoteShares gathering;

  private long keptAliveNanos = System.nanoTime(); // owned by expire

  enum Extent {
    ALL,
    /** Without the Head: cheap, since blocks are only linked. */
    WITHOUT_HEAD
  }

  public Backups(
      Path data,
      ShardTable table,
      ShardJobs jobs,
      PeerClient peers,
      DiskGauge disk,
      InstantSource clock,
      BackgroundWork background) {
    this.root = data.resolve(DIRECTORY);
    this.directory = ShardFiles.backups(root);
    this.staged = ShardFiles.backups(root.resolve(STAGED));
    this.pulled = new PulledBackups(staged, clock);
    this.jobs = jobs;
    this.writer = new ShareWriter(new ShardCommands(table, peers), disk, background);
    this.clock = clock;
    this.limiter = background.reading(BackgroundWork.Kind.BACKUP);
    this.background = background;
  }

  /** Waits for the memory to convert one block. */
  Permit beginConversion() throws InterruptedIOException {
    try {
      return background.begin(BackgroundWork.Kind.BACKUP);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting to convert a block");
    }
  }

  void beforeRead(long bytes) {
    limiter.beforeRead(bytes);
  }

  /** Removes what a crash left unfinished. Call before the first backup. */
  void sweep() throws IOException {
    directory.sweep();
  }

  BackupDescription take(Extent extent) throws BackupFailure, IOException, InterruptedException {
    BackupDescription backup = take(directory, extent);
    log.info("created backup {}", root.resolve(backup.name()));
    return backup;
  }

  /** Makes a backup that expires if it is no longer read, and that a restart removes. */
  BackupDescription takeTemporary(Extent extent, String owner)
      throws BackupFailure, IOException, InterruptedException {
    Files.createDirectories(root);
    BackupDescription backup = take(staged, extent);
    pulled.add(backup.name(), owner);
    return backup;
  }

  /** For temporary files while a backup is staged. A restart removes them. */
  Path scratch() {
    return root.resolve(STAGED);
  }

  PulledBackups pulled() {
    return pulled;
  }

  /** Makes a full backup to be copied elsewhere. It stays until {@link #unstage}. */
  Path stage() throws BackupFailure, IOException, InterruptedException {
    Files.createDirectories(root);
    return root.resolve(STAGED).resolve(take(staged, Extent.ALL).name());
  }

  /** The blocks of a staged backup, on whichever node they are. */
  BackupSource sourceOf(Path backup) {
    BackupSource local = BackupCopies.sourceOf(backup);
    RemoteShares remote = remoteShares.get(String.valueOf(backup.getFileName()));
    return remote == null ? local : new Gathered(local, remote);
  }

  private record Gathered(BackupSource local, RemoteShares remote) implements BackupSource {
    @Override
    public Map<String, Long> files(Ulid block) throws IOException {
      return (remote.has(block) ? remote : local).files(block);
    }

    @Override
    public InputStream open(Ulid block, String file) throws IOException {
      return (remote.has(block) ? remote : local).open(block, file);
    }

    @Override
    public InputStream openExemplars() throws IOException {
      return local.openExemplars();
    }
  }

  /** Deletes abandoned backups, and keeps other nodes from doing so with the rest. One thread. */
  void expire() {
    pulled.expire();
    remoteShares.keySet().stream()
        .filter(name -> staged.find(name).isEmpty())
        .forEach(this::deleteRemoteShares);
    if (System.nanoTime() - keptAliveNanos >= KEEP_ALIVE_PERIOD.toNanos()) {
      keptAliveNanos = System.nanoTime();
      remoteShares.values().forEach(RemoteShares::keepAlive);
      RemoteShares present = gathering;
      if (present != null) {
        present.keepAlive();
      }
    }
  }

  private void deleteRemoteShares(String name) {
    RemoteShares remote = remoteShares.remove(name);
    if (remote != null) {
      remote.close();
    }
  }

  void unstage(Path backup) throws IOException {
    deleteRemoteShares(String.valueOf(backup.getFileName()));
    staged.delete(String.valueOf(backup.getFileName()));
  }

  /** The size of a block in an encoding. Takes the memory of a backup, so it counts as one. */
  long sizeAs(BlockEncoding encoding, Path block) throws BackupFailure, IOException {
    if (!exclusive.tryAcquire()) {
      throw new BackupFailure(Kind.NOT_NOW, "this node is busy with another backup; try again");
    }
    try (Permit _ = beginConversion()) {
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
    SortedMap<String, Long> sizes = sizes(backup, path -> isFile(backup, path));
    RemoteShares remote = remoteShares.get(name);
    if (remote != null) {
      sizes.putAll(remote.sizes());
    }
    return sizes;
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
  byte[] read(String name, String file, long offset) throws IOException, InterruptedException {
    Path backup = find(name);
    RemoteShares remote = remoteShares.get(name);
    if (remote != null && remote.has(file) && offset >= 0) {
      return remote.read(file, offset);
    }
    if (!isFile(backup, file) || offset < 0) {
      throw new NoSuchFileException("file \"" + file + "\" in backup " + name);
    }
    Path path = backup.resolve(file);
    int lengthMax = name.startsWith(SHARE_PREFIX) ? SHARE_PIECE_BYTES : PIECE_BYTES;
    int length = (int) Math.min(lengthMax, Math.max(0, Files.size(path) - offset));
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
    if (staged.find(name).isEmpty()) {
      deleteRemoteShares(name);
    }
  }

  static Instant timeOf(String name) {
    return TIME.parse(name.substring(0, name.indexOf('-')), Instant::from);
  }

  private BackupDescription take(BackupDirectory into, Extent extent)
      throws BackupFailure, IOException, InterruptedException {
    if (!exclusive.tryAcquire()) {
      throw new BackupFailure(Kind.NOT_NOW, "another backup is being made on this node");
    }
    try {
      return jobs.acrossSplits(shards -> attempt(into, shards, extent));
    } finally {
      exclusive.release();
    }
  }

  /**
   * The suffix begins with the milliseconds, since a bucket can't tell which of two backups of one
   * second is the newer.
   */
  static String name(Instant time, long random) {
    return TIME.format(time)
        + "-"
        + HexFormat.of().toHexDigits(time.toEpochMilli() % 1000, 3)
        + HexFormat.of().toHexDigits(random, 13);
  }

  private BackupDescription attempt(BackupDirectory into, ShardMap shards, Extent extent)
      throws BackupFailure, IOException, InterruptedException {
    String name = name(clock.instant(), shards.home().newUlid().low());
    Path blocks = into.begin(name);
    RemoteShares remote = new RemoteShares();
    gathering = remote;
    try {
      List<Written> shares =
          jobs.run(
              shards,
              local -> writeOwn(shards, local, blocks, extent),
              holder ->
                  remote.order(holder, new ShardJob.ShareOrder(shards.home().newUlid(), extent)));
      Map<Integer, ShardBackup> byShard = withOneBeginning(shares, blocks, remote);
      remote.appendExemplarsTo(blocks);
      BackupDescription description =
          describe(name, shards, byShard, shares.getFirst().state)
              .withExemplars(ExemplarBatches.finish(blocks));
      byte[] bytes = description.toBytes();
      if (bytes.length > BackupDescription.BYTES_MAX) {
        throw new IOException(
            "the backup's description of " + bytes.length + " bytes would be too large to restore");
      }
      if (into.equals(directory) && !remote.isEmpty()) {
        gather(description, remote);
      }
      var _ = into.publish(name, bytes);
      if (!remote.isEmpty()) {
        remoteShares.put(name, remote);
      }
      return description;
    } catch (BackupFailure | IOException | InterruptedException | RuntimeException e) {
      remote.close();
      into.abandon(name);
      throw e;
    } finally {
      gathering = null;
    }
  }

  /**
   * One node's share, by shard number. Only this node's has the state, and one of release 0.4.0 has
   * no beginnings.
   */
  record Written(
      Map<Integer, ShardBackup> shards,
      Map<Integer, Beginning> beginnings,
      @Nullable BackupState state) {}

  /**
   * Makes each written shard take the steps of retention that any other had taken, or the backup's
   * oldest sums would lack series. Waiting for a shard would not do: it can lag for long, as with a
   * split vote.
   */
  private Map<Integer, ShardBackup> withOneBeginning(
      List<Written> shares, Path backup, RemoteShares remote)
      throws BackupFailure, IOException, InterruptedException {
    Map<Integer, ShardBackup> byShard = new HashMap<>();
    Map<Integer, Beginning> beginnings = new HashMap<>();
    for (Written share : shares) {
      byShard.putAll(share.shards);
      beginnings.putAll(share.beginnings);
    }
    List<RetentionStep> steps = Beginning.stepsToFollow(beginnings.values());
    for (Map.Entry<Integer, Beginning> each : beginnings.entrySet()) {
      long fromMs = each.getValue().deletedUpToMs(steps);
      ShardBackup shard = requireNonNull(byShard.get(each.getKey()));
      List<Ulid> early = shard.blocksBefore(fromMs);
      if (early.stream().anyMatch(remote::has)) {
        remote.trim(early, fromMs);
      } else {
        trim(backup, early, fromMs);
      }
      byShard.put(each.getKey(), shard.from(fromMs));
    }
    return byShard;
  }

  private void trim(Path backup, List<Ulid> blocks, long fromMs)
      throws IOException, InterruptedException {
    for (Ulid block : blocks) {
      try (Permit _ = background.begin(BackgroundWork.Kind.BACKUP)) {
        directory.deleteBefore(backup, block, fromMs);
      }
    }
  }

  /** For {@link RemoteShares#trim} on another node. Returns the files that the share has then. */
  AdminAnswer.FileSizes trimShare(ShardJob.TrimOrder order)
      throws IOException, InterruptedException {
    String name = shareName(order.id());
    trim(find(name), order.blocks(), order.fromMs());
    return new AdminAnswer.FileSizes(files(name));
  }

  /**
   * Shard 0's entry comes after the request. If the table still lists the same shards there, no
   * child of theirs had taken a write by then, and shard 0 had not released its series. So these
   * shards have all that the backup promises, even if they are sealed or replaced afterwards.
   */
  private Written writeOwn(ShardMap shards, List<HeldShard> local, Path blocks, Extent extent)
      throws BackupFailure, IOException, InterruptedException {
    List<ShardReplica> replicas =
        Stream.concat(Stream.of(shards.home()), local.stream().map(HeldShard::replica)).toList();
    try (ShareWriter.Frozen frozen = writer.freeze(replicas)) {
      if (jobs.haveChanged(shards)) {
        throw new BackupFailure(Kind.NOT_NOW, "a shard was split as the backup began; try again");
      }
      return new Written(
          frozen.write(local, blocks, extent),
          frozen.beginnings(local),
          BackupState.of(frozen.state(shards.home())));
    }
  }

  private static BackupDescription describe(
      String name, ShardMap shards, Map<Integer, ShardBackup> byShard, @Nullable BackupState state)
      throws IOException {
    List<ShardBackup> inOrder =
        shards.routes().shards().stream().map(shard -> requireNonNull(byShard.get(shard))).toList();
    return new BackupDescription(
        name,
        shards.clusterId().toString(),
        shards.self().name(),
        ShardBackup.withTurnsInFirst(inOrder),
        state);
  }

  private void gather(BackupDescription backup, RemoteShares remote)
      throws BackupFailure, IOException {
    List<BackupBlock> blocks =
        backup.blocks().stream().filter(block -> remote.has(block.ulid())).toList();
    long leftBytes = blocks.stream().mapToLong(block -> block.facts().sizeBytes()).sum();
    for (BackupBlock block : blocks) {
      writer.requireRoom(
          leftBytes,
          "for the shards of other nodes",
          "use `raft-tsdb backup --to DIR` or backup.directory, which copy them straight to the target");
      directory.fetch(backup.name(), block, remote, this::beforeRead);
      leftBytes -= block.facts().sizeBytes();
    }
    remote.close();
  }

  /** The name under which a share of another node's backup is read and deleted. */
  static String shareName(Ulid id) {
    return SHARE_PREFIX + id;
  }

  /** Writes some shards as a temporary backup, for {@link RemoteShares#order} on another node. */
  ShardJob.Share writeShare(ShardMap shards, List<HeldShard> local, ShardJob.ShareOrder order)
      throws BackupFailure, IOException, InterruptedException {
    if (pulled.count() >= SHARES_MAX) {
      throw new BackupFailure(
          Kind.NOT_NOW,
          SHARES_MAX + " temporary backups are already waiting to be copied from this node");
    }
    String name = shareName(order.id());
    Extent extent = order.extent();
    Files.createDirectories(root);
    try (ShareWriter.Frozen frozen =
        writer.freeze(local.stream().map(HeldShard::replica).toList())) {
      Path blocks = staged.begin(name);
      List<ShardBackup> written = List.copyOf(frozen.write(local, blocks, extent).values());
      BackupDescription share =
          new BackupDescription(
                  name, shards.clusterId().toString(), shards.self().name(), written, null)
              .withExemplars(ExemplarBatches.finish(blocks));
      var _ = staged.publish(name, share.toBytes());
      pulled.add(name, "");
      return new ShardJob.Share(share, files(name), List.copyOf(frozen.beginnings(local).values()));
    } finally {
      staged.abandon(name);
    }
  }
}
