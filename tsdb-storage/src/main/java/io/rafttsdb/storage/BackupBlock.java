package io.rafttsdb.storage;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.TombstoneFile;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.OutrankedSamples;
import io.rafttsdb.storage.shard.part.BlockFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A block of a backup, or one that is to be imported, with samples in [minMs, endMs).
 *
 * @param source null unless it was converted
 */
public record BackupBlock(
    Ulid ulid,
    long minMs,
    long endMs,
    BlockFacts facts,
    BlockEncoding encoding,
    @Nullable Source source) {

  /** What a block was converted from. The checksum does not cover the tombstones file. */
  public record Source(Digest checksum, Digest tombstones) {}

  /** A block in Prometheus's encoding. */
  public BackupBlock(Ulid ulid, long minMs, long endMs, BlockFacts facts) {
    this(ulid, minMs, endMs, facts, BlockEncoding.PROMETHEUS);
  }

  public BackupBlock(Ulid ulid, long minMs, long endMs, BlockFacts facts, BlockEncoding encoding) {
    this(ulid, minMs, endMs, facts, encoding, null);
  }

  /** Whether all its files exist in a backup with the right size. Reads none of them. */
  public boolean isIn(Path backup) {
    Path directory = backup.resolve(ulid.toString());
    try {
      return BlockFiles.countedBytes(BlockFiles.of(directory)) == facts.sizeBytes()
          && Files.exists(directory.resolve(Block.TOMBSTONES));
    } catch (IOException e) {
      return false;
    }
  }

  /** Reads all its files in a backup, and says what is wrong with them; empty if nothing is. */
  public Optional<String> damageIn(Path backup) {
    Path directory = backup.resolve(ulid.toString());
    try {
      // The checksum does not cover the tombstones.
      long _ = TombstoneFile.check(directory.resolve(Block.TOMBSTONES), _ -> {});
      return BlockFiles.checksum(directory, _ -> {}).equals(facts.checksum())
          ? Optional.empty()
          : Optional.of("its checksum differs from the one in " + BackupDirectory.DESCRIPTION);
    } catch (IOException e) {
      return Optional.of(FailureText.of(e));
    }
  }

  /** Counts its samples for which these blocks of a backup, by rank, have other values. */
  public long samplesOutrankedBy(List<BackupBlock> winners, Path backup) throws IOException {
    List<Path> paths = winners.stream().map(each -> backup.resolve("" + each.ulid)).toList();
    return paths.isEmpty() ? 0 : OutrankedSamples.count(backup.resolve(ulid.toString()), paths);
  }

  public boolean overlaps(BackupBlock other) {
    return minMs < other.endMs && other.minMs < endMs;
  }
}
