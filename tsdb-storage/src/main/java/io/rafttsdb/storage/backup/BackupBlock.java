package io.rafttsdb.storage.backup;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.BlockChecksum;
import io.rafttsdb.storage.block.TombstoneFile;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.OutrankedSamples;
import io.rafttsdb.storage.shard.part.BlockFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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

  public static final String WRONG_CHECKSUM =
      "its checksum differs from the one in " + BackupDirectory.DESCRIPTION;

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
    try {
      return damageIn(new LocalSource(backup));
    } catch (IOException e) {
      return Optional.of(FailureText.of(e));
    }
  }

  /**
   * Reads all its files from a source, and says what is wrong with them. Throws if that can't be
   * read.
   */
  public Optional<String> damageIn(BackupSource source) throws IOException {
    try {
      source.checkTombstones(ulid); // the checksum does not cover them
      return stream(source, (_, _, _) -> {}) ? Optional.empty() : Optional.of(WRONG_CHECKSUM);
    } catch (CorruptFile | NoSuchFileException e) {
      return Optional.of(FailureText.of(e));
    }
  }

  @FunctionalInterface
  public interface FileSink {
    void take(String file, long sizeBytes, InputStream content) throws IOException;
  }

  /** Passes on its index and chunk segments, and returns whether they have the right checksum. */
  public boolean stream(BackupSource source, FileSink sink) throws IOException {
    Map<String, Long> sizes = source.files(ulid);
    BlockChecksum checksum;
    try (InputStream meta = source.open(ulid, Block.META)) {
      checksum = BlockChecksum.beginningWith(meta);
    } catch (CorruptFile e) {
      return false;
    }
    List<String> files = new ArrayList<>(List.of(Block.INDEX));
    sizes.keySet().stream()
        .filter(file -> file.matches("chunks/[0-9]{6}"))
        .sorted()
        .forEach(files::add);
    for (String file : files) {
      long sizeBytes = sizes.getOrDefault(file, 0L);
      try (InputStream content = checksum.along(file, sizeBytes, source.open(ulid, file))) {
        sink.take(file, sizeBytes, content);
        long _ = content.transferTo(OutputStream.nullOutputStream());
      }
    }
    return Digest.of(checksum.finish()).equals(facts.checksum());
  }

  /** The {@link Source} that a block converted from this one would record. */
  public Source asSource(BackupSource files) throws IOException {
    return BlockConverter.sourceOf(facts.checksum(), files.open(ulid, Block.TOMBSTONES));
  }

  /** The tombstones file of a converted block. */
  public static byte[] noTombstones() {
    return TombstoneFile.empty();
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
