package io.rafttsdb.storage.block;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.chunk.XorWriter;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.ForgetfulDisk;
import io.rafttsdb.storage.file.Scratch;
import io.rafttsdb.storage.manifest.Manifest.BlockDelete;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.ForeignBlock;
import io.rafttsdb.storage.shard.part.BlockFiles;
import io.rafttsdb.storage.shard.part.PartDeletes;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Work on a delete of many series, in a process whose heap has no room for an object for each. */
final class ManyTombstonesTest {

  private static final int SIDE = 500;
  private static final int SERIES = SIDE * SIDE;
  private static final Ulid ULID = new Ulid(1, 1);

  @Test
  @Slow
  void theyAreCountedExportedAndImportedInSixteenMebibytes(@TempDir Path directory)
      throws Exception {
    writeBlock(directory);
    Path log = directory.resolve("log");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx16m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                ManyTombstonesTest.class.getName(),
                directory.toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(process.waitFor()).as("%s", Files.readString(log)).isZero();
    } finally {
      process.destroyForcibly();
    }
  }

  /** Each series has samples at 1, 3 and 5. Unsorted tombstones delete the first. */
  private static void writeBlock(Path directory) throws IOException {
    List<String> values = IntStream.range(0, SIDE).mapToObj(i -> "v" + i).sorted().toList();
    XorWriter xor = new XorWriter();
    LongStream.of(1, 3, 5).forEach(timeMs -> xor.append(timeMs, 0));
    List<Chunk> chunks = List.of(new Chunk(Encoding.XOR, 1, 5, xor.toBytes()));
    try (BlockWriter writer = new BlockWriter(new ForgetfulDisk(), directory, ULID)) {
      writer.symbols(Stream.concat(Stream.of("a", "b"), values.stream()).iterator());
      for (int i = 0; i < SERIES; i++) {
        writer.series(Labels.of("a", values.get(i / SIDE), "b", values.get(i % SIDE)), chunks);
      }
      var _ = writer.finish(0, 6, BlockMeta.Compaction.ofHead(ULID));
    }
    try (Block block = Block.open(directory.resolve(ULID.toString()))) {
      TombstonesTest.writeInThisOrder(
          block.directory().resolve(Block.TOMBSTONES),
          BlockReader.stream(block.table().ids())
              .map(id -> new TombstoneFile.Entry(id, 1, 1))
              .toList()
              .reversed());
    }
  }

  public static void main(String[] args) throws IOException {
    Path directory = Path.of(args[0]);
    Path path = directory.resolve(ULID.toString());
    Disk disk = new ForgetfulDisk();
    try (Block block = Block.open(path);
        Lease lease = block.acquire()) {
      assertThat(block.countSeries(List.of(), Intervals.NONE.with(3, 3))).isEqualTo(SERIES);
      Path backup = Files.createDirectory(directory.resolve("backup"));
      BlockFiles.export(
          disk, lease, new PartDeletes(List.of(new BlockDelete(1, List.of(), 3, 3))), backup);
      assertThat(TombstoneFile.check(backup.resolve(ULID.toString(), Block.TOMBSTONES), _ -> {}))
          .isEqualTo(2L * SERIES);
    }
    Path scratch = Files.createDirectory(directory.resolve("scratch"));
    BlockLabels withoutA = BlockLabels.of(Map.of(), Map.of("a", ""));
    try (ForeignBlock foreign =
        ForeignBlock.open(path, withoutA, List.of(Piece.WHOLE), Scratch.in(disk, scratch))) {
      assertThat(
              BlockReader.stream(foreign.part(0).series())
                  .map(each -> each.chunks().getFirst().minMs()))
          .hasSize(SIDE)
          .containsOnly(3L);
    }
    assertThat(scratch).isEmptyDirectory();
  }
}
