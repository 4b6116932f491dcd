package io.rafttsdb.node.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.BackupDirectory;
import io.rafttsdb.storage.backup.ExemplarFile;
import io.rafttsdb.storage.backup.ShardBackup;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A backup's {@code raft-tsdb.json} (docs/format/backup.md).
 *
 * @param state null in backups of release 0.1.0 and before
 * @param follows backups that its directory or bucket had before it, for {@link BackupOrder}; null
 *     in a snapshot, and in backups of release 0.3.0 and before
 * @param exemplars null if it has none
 */
public record BackupDescription(
    String name,
    String clusterId,
    String node,
    List<ShardBackup> shards,
    @Nullable BackupState state,
    @Nullable List<String> follows,
    @Nullable ExemplarFile exemplars) {

  /**
   * Above what a cluster's limits on rules and metadata allow, even with every character escaped.
   */
  static final int BYTES_MAX = 512 << 20;

  /** The checksum covers all bytes before this line. */
  private static final String CRC_LINE = ",\n  \"crc32c\" : \"";

  /** How far from the end the checksum is looked for. */
  private static final int TAIL_BYTES = 1 << 10;

  public BackupDescription {
    shards = List.copyOf(shards);
  }

  public BackupDescription(
      String name,
      String clusterId,
      String node,
      List<ShardBackup> shards,
      @Nullable BackupState state) {
    this(name, clusterId, node, shards, state, null, null);
  }

  BackupDescription following(List<String> earlier) {
    return new BackupDescription(name, clusterId, node, shards, state, earlier, exemplars);
  }

  BackupDescription withExemplars(@Nullable ExemplarFile file) {
    return new BackupDescription(name, clusterId, node, shards, state, follows, file);
  }

  /** All that a node needs to take the blocks in. */
  public BackupDescription withoutState() {
    return new BackupDescription(name, clusterId, node, shards, null);
  }

  /** Turns may take megabytes, and only a restore reads them. */
  public BackupDescription withoutTurns() {
    List<ShardBackup> smaller = shards.stream().map(ShardBackup::withoutTurns).toList();
    return new BackupDescription(name, clusterId, node, smaller, state, follows, exemplars);
  }

  /** The backup after a conversion: these blocks replace those of their names, and others go. */
  public BackupDescription withBlocks(List<BackupBlock> blocks) {
    Map<Ulid, BackupBlock> byName = new HashMap<>();
    blocks.forEach(block -> byName.put(block.ulid(), block));
    List<ShardBackup> replaced = shards.stream().map(shard -> shard.withBlocks(byName)).toList();
    return new BackupDescription(name, clusterId, node, replaced, state, follows, exemplars);
  }

  /** If so, Prometheus can't open the backup. */
  public boolean hasDenseBlocks() {
    return shards.stream()
        .flatMap(shard -> shard.blocks().stream())
        .anyMatch(block -> block.encoding() == BlockEncoding.DENSE);
  }

  /** Exclusive upper bound of the sample times; {@link Long#MIN_VALUE} if there are no samples. */
  public long upToMs() {
    return shards.stream().mapToLong(ShardBackup::upToMs).max().orElse(Long.MIN_VALUE);
  }

  long newestMs() {
    return shards.stream().mapToLong(ShardBackup::newestMs).max().orElse(Long.MIN_VALUE);
  }

  /**
   * In the order in which to import them: oldest first, except that a block comes before those of
   * its shard that it overlaps and wins over, since an import keeps the value that came first.
   */
  public List<BackupBlock> blocks() {
    List<BackupBlock> all = new ArrayList<>();
    Map<Ulid, Long> dueMs = new HashMap<>();
    for (ShardBackup shard : shards) {
      List<BackupBlock> ranked = byPrecedence(shard);
      long[] due = ranked.stream().mapToLong(BackupBlock::minMs).toArray();
      for (int i = ranked.size() - 1; i >= 0; i--) {
        for (int loser = i + 1; loser < ranked.size(); loser++) {
          if (ranked.get(i).overlaps(ranked.get(loser))) {
            due[i] = Math.min(due[i], due[loser]);
          }
        }
        dueMs.put(ranked.get(i).ulid(), due[i]);
      }
      all.addAll(ranked);
    }
    all.sort(Comparator.comparingLong(block -> dueMs.getOrDefault(block.ulid(), block.minMs())));
    return List.copyOf(all);
  }

  /**
   * Without a recorded order, blocks rank by their time of creation. The last one made is the
   * Head's, which wins unless it may hold out-of-order samples.
   */
  private static List<BackupBlock> byPrecedence(ShardBackup shard) {
    List<BackupBlock> ranked = new ArrayList<>(shard.blocks());
    if (!shard.precedence().isEmpty()) {
      Map<Ulid, Integer> ranks = new HashMap<>();
      shard.precedence().forEach(ulid -> ranks.put(ulid, ranks.size()));
      ranked.sort(Comparator.comparingInt(block -> ranks.getOrDefault(block.ulid(), ranks.size())));
      return ranked;
    }
    ranked.sort(Comparator.comparing(BackupBlock::ulid));
    Settings settings = shard.settings();
    if (!ranked.isEmpty() && settings != null && settings.outOfOrderWindowMs() == 0) {
      ranked.addFirst(ranked.removeLast());
    }
    return ranked;
  }

  /** The overlapping blocks that win over this one on equal timestamps, by rank. */
  public List<BackupBlock> winnersOver(BackupBlock block) {
    return shards.stream()
        .filter(shard -> shard.blocks().contains(block))
        .flatMap(shard -> byPrecedence(shard).stream().takeWhile(other -> !other.equals(block)))
        .filter(block::overlaps)
        .toList();
  }

  /**
   * Counts the samples of a block that the backup's cluster did not serve, since other blocks have
   * other values. None if the backup does not record the ranks, which are then only a guess.
   *
   * <p>An import after its winners meets this many conflicts, and any more are wrong values in the
   * cluster. It meets fewer only where the cluster lacks a winner's value, and that is a conflict
   * of the winner. So compare the counts block by block, never their sums.
   */
  public long outrankedSamples(BackupBlock block, Path backup) throws IOException {
    return isRanked(block) ? block.samplesOutrankedBy(winnersOver(block), backup) : 0;
  }

  /** Whether the backup records the rank of this block. */
  public boolean isRanked(BackupBlock block) {
    return shards.stream().anyMatch(shard -> shard.precedence().contains(block.ulid()));
  }

  /** Whether this is the directory of one of the backup's blocks, judging by its name. */
  public boolean names(Path block) {
    String name = String.valueOf(block.getFileName());
    return Ulid.isUlid(name) && block(Ulid.parse(name)).isPresent();
  }

  public Optional<BackupBlock> block(Ulid ulid) {
    Stream<BackupBlock> all = shards.stream().flatMap(shard -> shard.blocks().stream());
    return all.filter(block -> block.ulid().equals(ulid)).findFirst();
  }

  boolean isIn(Path backup) {
    return blocks().stream().allMatch(block -> block.isIn(backup));
  }

  @JsonValue
  BackupFormat toJson() {
    return BackupFormat.of(this);
  }

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static BackupDescription from(BackupFormat json) throws IOException {
    return json.toDescription();
  }

  public byte[] toBytes() {
    return withChecksum(toJson());
  }

  /** A converted block's entry as a file of its own. */
  static byte[] receiptOf(BackupBlock block) {
    return withChecksum(BackupFormat.Block.of(block));
  }

  static BackupBlock parseReceipt(byte[] bytes) throws IOException {
    checkChecksum(bytes);
    try {
      return JsonRecords.read(bytes, BackupFormat.Block.class).toBlock();
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private static byte[] withChecksum(Record json) {
    byte[] text = JsonRecords.toBytes(json); // may be large, so it is copied only once
    int end = text.length - "}\n".length();
    while (Character.isWhitespace(text[end - 1])) {
      end--;
    }
    byte[] tail = (CRC_LINE + crc(text, end) + "\"\n}\n").getBytes(UTF_8);
    byte[] all = Arrays.copyOf(text, end + tail.length);
    System.arraycopy(tail, 0, all, end, tail.length);
    return all;
  }

  private static String crc(byte[] bytes, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, length);
    return HexFormat.of().toHexDigits((int) crc.getValue());
  }

  public static BackupDescription read(Path backup) throws IOException {
    Path file = backup.resolve(BackupDirectory.DESCRIPTION);
    if (Files.size(file) > BYTES_MAX) {
      throw new IOException(
          "corrupt backup description: it exceeds the limit of " + BYTES_MAX + " bytes");
    }
    return parse(Files.readAllBytes(file));
  }

  /** Parses the output of {@link #toBytes}; throws if it is corrupt or of another version. */
  static BackupDescription parse(byte[] bytes) throws IOException {
    checkChecksum(bytes);
    JsonRecords.read(bytes, BackupFormat.Header.class).requireKnown();
    return JsonRecords.read(bytes, BackupDescription.class);
  }

  private static void checkChecksum(byte[] bytes) throws IOException {
    int tailAt = Math.max(0, bytes.length - TAIL_BYTES);
    String tail = new String(bytes, tailAt, bytes.length - tailAt, ISO_8859_1);
    int crcAt = tail.lastIndexOf(CRC_LINE);
    if (crcAt < 0) {
      throw new IOException("invalid backup description: the checksum is missing");
    }
    String crc = crc(bytes, tailAt + crcAt);
    if (!tail.endsWith(CRC_LINE + crc + "\"\n}\n")) {
      throw new IOException(
          "corrupt backup description: it ends with "
              + tail.substring(crcAt + CRC_LINE.length()).replaceAll("\\W", "")
              + ", but the computed checksum is "
              + crc);
    }
  }
}
