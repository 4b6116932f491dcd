package io.rafttsdb.storage.shard.compact;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.WriterVersion;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.file.ForgetfulDisk;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.compact.Compactor.Source;
import io.rafttsdb.storage.shard.compact.PacedDisk.Pace;
import io.rafttsdb.storage.shard.compact.ShortLivedSeries.Deleted;
import io.rafttsdb.storage.shard.part.BlockFiles;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Blocks with so many series and symbols that their writer needs scratch files. */
final class LargeBlockTest {

  private static final Ulid RESULT = new Ulid(1, 1);
  private static final int SERIES = 20_000;

  @TempDir private Path directory;

  private Path build(BlockReader part, Compactor compactor) throws Exception {
    assertThat(compactor.build(RESULT, part, 0, SERIES, List.of())).isPresent();
    return directory.resolve(RESULT.toString());
  }

  private Compactor compactor(Pace pace) {
    return new Compactor(new ForgetfulDisk(), directory, pace);
  }

  /** The checksums are those that release 0.2.0 gives, with a larger heap. */
  @Test
  @Slow
  void everyKindOfWorkFitsASmallHeapAndKeepsItsBytes() throws Exception {
    Path output = directory.resolve("output");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx20m",
                "-Xmn3m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Work.class.getName(),
                directory.toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(process.waitFor()).as("%s", Files.readString(output)).isZero();
    } finally {
      process.destroy();
    }
    assertThat(Files.readAllLines(output))
        .contains(
            "merge 0abb5c8b83d4b6d016074c60f90a287a0cfae044a67a5e966c74cd62d6eb1c41",
            "piece c1859af9413d0e242aa7b18852cffef4437241bc95348fde489387ed50013d87",
            "rewrite aa0dbac50800c38e4685f406809d4b48ae8cd478882177cd55c7167a9be4009e",
            "exact 6dec95334bd066a5080f4c49ea2d8910ab6d5e6c3332f72e7290807aef5cc7db");
  }

  /** Writes and verifies blocks, and prints their checksums. */
  record Work(Path blocks) {
    private static final int HALF = 140_000;

    public static void main(String[] arguments) throws Exception {
      new Work(Path.of(arguments[0])).run();
    }

    private void run() throws Exception {
      Compactor xor = new Compactor(new ForgetfulDisk(), blocks, Pace.UNBOUNDED);
      Compactor dense = xor.writing(BlockEncoding.DENSE, 1_000);
      try (Block one = half(xor, 0);
          Block other = half(xor, HALF - 1_000)) {
        Source whole = new Source(one.meta(), one);
        print("merge", xor.compact(RESULT, List.of(whole, new Source(other.meta(), other))));
        print("piece", dense.piece(new Ulid(1, 2), whole, 5_000, 25_000));
        Source rest = new Source(one.meta(), new Deleted(one, 10_000, 120_000));
        print("rewrite", xor.compact(new Ulid(1, 3), List.of(rest.withoutUnusedSymbols())));
        print("exact", xor.by(WriterVersion.SECOND).compact(new Ulid(1, 4), List.of(whole)));
      }
    }

    private Block half(Compactor compactor, int first) throws Exception {
      Ulid ulid = new Ulid(0, first);
      var _ = compactor.build(ulid, new ShortLivedSeries(first, HALF), 0, 2L * HALF, List.of());
      return Block.open(blocks.resolve(ulid.toString()));
    }

    private void print(String name, Optional<BlockMeta> meta) throws IOException {
      Path block = blocks.resolve(meta.orElseThrow().ulid().toString());
      System.out.println(name + " " + BlockFiles.verify(block, _ -> {}).checksum());
    }
  }

  @Test
  void exactlyTheUsedSymbolsAreLeftAndNoScratchFile() throws Exception {
    BlockReader part = new Deleted(new ShortLivedSeries(0, SERIES + 500), 3, 9_000);
    Path path = build(part, compactor(Pace.UNBOUNDED).by(WriterVersion.SECOND));
    assertThat(BlockFiles.list(path))
        .map(file -> String.valueOf(file.getFileName()))
        .containsExactly(Block.CHUNKS, Block.INDEX, Block.META, Block.TOMBSTONES);
    assertThat(BlockFiles.verify(path, _ -> {}).series()).isEqualTo(SERIES - 8_998);
    try (Block block = Block.open(path)) {
      Set<String> used = new TreeSet<>(Set.of(""));
      block
          .series()
          .forEachRemaining(series ->
              series.labels().forEach((name, value) -> Collections.addAll(used, name, value)));
      assertThat(BlockReader.stream(block.symbols()).toList()).isEqualTo(List.copyOf(used));
    }
  }

  @Test
  void scratchFilesAreInTheUnfinishedBlockAndGoWithIt() {
    Path scratch = directory.resolve(RESULT + ".tmp-for-creation/scratch-symbols");
    Pace full =
        _ -> {
          if (Files.exists(scratch)) {
            throw new IOException("no space left");
          }
        };
    assertThatThrownBy(() -> build(new ShortLivedSeries(0, SERIES), compactor(full)))
        .hasMessage("no space left");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void verifyingAndHashingAreChargedForEachByteOnce() throws Exception {
    Path block = build(new ShortLivedSeries(0, SERIES), compactor(Pace.UNBOUNDED));
    AtomicLong read = new AtomicLong();
    BlockFacts facts = BlockFiles.verify(block, read::addAndGet);
    assertThat(read.getAndSet(0) - facts.sizeBytes()).isBetween(0L, 100L);
    assertThat(BlockFiles.checksum(block, read::addAndGet)).isEqualTo(facts.checksum());
    assertThat(read).hasValue(facts.sizeBytes());
  }
}
