package io.rafttsdb.storage.block;

import static io.rafttsdb.storage.api.BlockEncoding.DENSE;
import static io.rafttsdb.storage.api.BlockEncoding.PROMETHEUS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.RandomSeries.Sample;
import io.rafttsdb.storage.block.merge.MergedSeries;
import io.rafttsdb.storage.block.merge.MergedSeries.PartChunks;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.ForgetfulDisk;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SeriesView.ChunkStream;
import io.rafttsdb.storage.model.SeriesView.EncodedChunk;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.compact.Compactor;
import io.rafttsdb.testing.Integration;
import io.rafttsdb.testing.Promtool;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.zip.CRC32C;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Integration
class DenseBlockTest {

  private static final Ulid ULID = Ulid.parse("01HF7XKM00000000000000000A");

  @TempDir private Path scratch = Path.of("");
  private long pacedBytes;

  private Path write(SortedMap<Labels, List<Sample>> series, long segmentBytes) throws IOException {
    return RandomSeries.write(
        new ForgetfulDisk(),
        Files.createTempDirectory(scratch, "blocks"),
        ULID,
        series,
        DENSE,
        segmentBytes);
  }

  private Path convert(Path source, BlockEncoding encoding) throws Exception {
    Path blocks = Files.createTempDirectory(scratch, "blocks");
    try (Block block = Block.open(source)) {
      new Compactor(new ForgetfulDisk(), blocks, bytes -> pacedBytes += bytes)
          .writing(encoding, RandomSeries.RANGE_MS)
          .compact(ULID, List.of(new Compactor.Source(block.meta(), block)));
    }
    return blocks.resolve(ULID.toString());
  }

  private static void assertHolds(
      Path path, BlockEncoding encoding, Map<Labels, List<Sample>> expected) throws IOException {
    assertThat(BlockVerifier.verify(path, _ -> {}).stats().series()).isEqualTo(expected.size());
    try (Block block = Block.open(path)) {
      assertThat(block.encoding()).isEqualTo(encoding);
      for (ChunkSeries series : BlockReader.stream(block.series()).toList()) {
        assertThat(BlockTest.samples(series)).isEqualTo(expected.get(series.labels()));
      }
    }
  }

  private static SortedMap<Labels, List<Sample>> constants(int series, int samples) {
    SortedMap<Labels, List<Sample>> all = new TreeMap<>();
    for (int i = 0; i < series; i++) {
      all.put(
          Labels.of("n", "s" + i),
          LongStream.range(0, samples)
              .mapToObj(t -> new Sample(RandomSeries.START_MS + t, 0))
              .toList());
    }
    return all;
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 3000, BlockWriter.SEGMENT_BYTES_MAX})
  void samplesSurviveSmallSegmentsAndConversionBothWays(long segmentBytes) throws Exception {
    SortedMap<Labels, List<Sample>> series = new RandomSeries(segmentBytes).exactly(30);
    series.putAll(constants(3, 2500));
    Path dense = write(series, segmentBytes);
    assertHolds(dense, DENSE, series);
    Path xor = convert(dense, PROMETHEUS);
    assertHolds(xor, PROMETHEUS, series);
    assertHolds(convert(xor, DENSE), DENSE, series);
  }

  @Test
  void theWriterKeepsItsBytes() throws Exception {
    SortedMap<Labels, List<Sample>> series = new RandomSeries(1).exactly(30);
    series.putAll(constants(3, 2500));
    assertThat(HexFormat.of().formatHex(BlockVerifier.checksum(write(series, 3000), _ -> {})))
        .isEqualTo("df2c88d00d2dc95cc61cc4761c17a1f191833602a3062e60894c4f5a8f40f749");
  }

  @Test
  void aSampleCountsAsTwoBytesTowardsTheRateLimit() throws Exception {
    convert(RandomSeries.write(scratch, ULID, constants(1, 300_000)), DENSE);
    assertThat(pacedBytes).isBetween(500_000L, 620_000L);
  }

  @Test
  void remoteReadGetsXorChunksOfTheRangeOnly() throws Exception {
    SortedMap<Labels, List<Sample>> series = constants(1, 2500);
    record Range(Labels labels, PartChunks chunks) implements MergedSeries.Part {}
    try (Block block = Block.open(write(series, 3000))) {
      PartChunks range =
          new PartChunks(
              block.series().next(),
              RandomSeries.START_MS + 100,
              RandomSeries.START_MS + 1999,
              UncheckedIOException::new);
      ChunkStream chunks = new MergedSeries(List.of(new Range(series.firstKey(), range))).chunks();
      List<Sample> read = new ArrayList<>();
      for (EncodedChunk chunk = chunks.next(); chunk != null; chunk = chunks.next()) {
        read.addAll(
            RandomSeries.samples(
                new Chunk(
                    Encoding.of(chunk.encoding()), chunk.minMs(), chunk.maxMs(), chunk.data())));
      }
      assertThat(read).isEqualTo(series.firstEntry().getValue().subList(100, 2000));
    }
  }

  /** Each forged reference has a valid checksum. */
  @Test
  void onlyReferencesToEarlierTimesRecordsVerify() throws Exception {
    SortedMap<Labels, List<Sample>> series = constants(2, 3);
    series.put(Labels.of("n", "z"), List.of(new Sample(RandomSeries.START_MS, 0)));
    Path block = write(series, 3000);
    Path segment = block.resolve("chunks/000001");
    byte[] bytes = Files.readAllBytes(segment);
    int second = SegmentReader.HEADER_BYTES;
    for (int record = 0; record < 2; record++) {
      second += 2 + bytes[second] + Integer.BYTES;
    }
    for (int reference = 0; reference < bytes.length; reference++) {
      bytes[second + 2] = (byte) reference;
      CRC32C crc = new CRC32C();
      crc.update(bytes, second + 1, 1 + bytes[second]);
      Files.write(
          segment,
          ByteBuffer.wrap(bytes).putInt(second + 2 + bytes[second], (int) crc.getValue()).array());
      if (reference == SegmentReader.HEADER_BYTES) {
        assertHolds(block, DENSE, series);
      } else {
        assertThatThrownBy(() -> BlockVerifier.verify(block, _ -> {}))
            .isInstanceOf(CorruptFile.class)
            .hasMessageNotContaining("sample");
      }
    }
  }

  @Test
  @Slow
  void sharedTimesAreForgottenOnlyWhenTheTableIsFull() {
    int limit = SharedTimes.SLOTS_MAX / 4 * 3;
    ByteBuffer times = ByteBuffer.allocate(Integer.BYTES);
    try (SharedTimes shared = new SharedTimes()) {
      for (int i = 1; i < limit; i++) {
        shared.putIfAbsent(times.putInt(0, i), i);
      }
      assertThat(shared.putIfAbsent(times.putInt(0, 7), limit)).isEqualTo(7);
      assertThat(shared.putIfAbsent(times.putInt(0, limit), limit)).isEqualTo(limit);
      assertThat(shared.putIfAbsent(times.putInt(0, 7), limit + 1)).isEqualTo(limit + 1);
    }
  }

  @Test
  void promtoolRefusesTheBlockWithAnError() throws Exception {
    Path block = write(constants(1, 3), 3000);
    Files.createDirectory(block.resolveSibling("wal"));
    for (Promtool promtool : Promtool.allOrSkip()) {
      assertThatThrownBy(() -> promtool.run("tsdb", "dump", String.valueOf(block.getParent())))
          .hasMessageContaining("invalid chunk format version 2");
    }
  }

  /** The sizes are those of the trial that chose the codec, in bytes of chunks per sample. */
  @ParameterizedTest
  @CsvSource({"demo,0.435", "laptop,0.241", "node1s,0.318", "otel,0.239", "cloudwatch,1.467"})
  void realDataIsAsSmallAsDesigned(String name, double designedBytes) throws Exception {
    String sets = System.getProperty("test.data", "");
    assumeFalse(
        sets.isEmpty(),
        "no recorded data sets (docs/benchmarks.md#disk); name them with -Dtest.data=DIR");
    // A relative path is meant from the top of the checkout, where Maven was started.
    Path file = Path.of("..").resolve(sets).resolve(name + ".txt.gz");
    assertThat(file.getParent()).isDirectory();
    assumeTrue(Files.exists(file), file + " is missing");
    SortedMap<Labels, List<Sample>> series = readDataSet(file);
    Path block = write(series, BlockWriter.SEGMENT_BYTES_MAX);
    assertHolds(block, DENSE, series);
    double bytes =
        (double) Files.size(block.resolve("chunks/000001"))
            / Block.readMeta(block).stats().samples();
    assertThat(bytes).isLessThanOrEqualTo(1.03 * designedBytes);
  }

  /** Three lines a series: labels, differences of timestamps, values. */
  private static SortedMap<Labels, List<Sample>> readDataSet(Path file) throws IOException {
    SortedMap<Labels, List<Sample>> series = new TreeMap<>();
    try (InputStream in = new GZIPInputStream(Files.newInputStream(file))) {
      for (Iterator<String> lines = new String(in.readAllBytes(), UTF_8).lines().iterator();
          lines.hasNext(); ) {
        List<Sample> samples = new ArrayList<>();
        series.put(Labels.of("series", lines.next()), samples);
        String[] steps = lines.next().split(" ", -1);
        String[] values = lines.next().split(" ", -1);
        long timeMs = 0;
        for (int i = 0; i < steps.length; i++) {
          timeMs += Long.parseLong(steps[i]);
          samples.add(
              new Sample(timeMs, Double.doubleToRawLongBits(Double.parseDouble(values[i]))));
        }
      }
    }
    return series;
  }
}
