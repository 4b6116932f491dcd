package io.rafttsdb.command;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.RetentionFilter;
import io.rafttsdb.storage.api.Seal;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.api.Transaction.Change;
import io.rafttsdb.storage.api.Transaction.Condition;
import io.rafttsdb.storage.manifest.Beginning;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.manifest.BlockSplit;
import io.rafttsdb.storage.manifest.Expiry;
import io.rafttsdb.storage.manifest.RetentionStep;
import io.rafttsdb.storage.manifest.SparedBlocks;
import io.rafttsdb.storage.model.BucketLayout;
import io.rafttsdb.storage.model.BucketLayout.BucketSpans;
import io.rafttsdb.storage.model.Exemplar;
import io.rafttsdb.storage.model.FloatHistogram;
import io.rafttsdb.storage.model.IntegerHistogram;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.MetricMetadata.MetricType;
import io.rafttsdb.storage.model.NativeHistogram.CounterResetHint;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.storage.model.SeriesExemplar;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.testing.SeededTest;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CommandCodecTest {

  private static final LogCommand GOLDEN_SETTINGS =
      new LogCommand.Configure(
          new Settings(7_200_000, 3_600_000, 1_296_000_000, 10_737_418_240L, 3));

  private static final Seal SEAL = new Seal(new Piece(1, 3), List.of(7, 255));

  @SeededTest(72)
  void decodesWhatWasEncoded(long seed) throws UnknownFormat {
    RandomGenerator random = new SplittableRandom(seed);
    List<SampleBatch> batches = new ArrayList<>();
    for (int i = random.nextInt(5); i >= 0; i--) {
      batches.add(RandomBatches.next(random));
    }
    LogCommand command = new LogCommand.Append(batches);

    assertThat(CommandCodec.decode(CommandCodec.encode(command))).isEqualTo(command);
  }

  /** Whatever bytes a log holds under the known version and kind: a value, never an exception. */
  @SeededTest(72)
  void corruptBytesDecodeWithoutThrowing(long seed) throws UnknownFormat {
    RandomGenerator random = new SplittableRandom(seed);
    byte[] entry =
        CommandCodec.encode(
            new LogCommand.Append(List.of(RandomBatches.next(random), RandomBatches.next(random))));
    for (int round = 0; round < 200; round++) {
      byte[] damaged = Arrays.copyOf(entry, 2 + random.nextInt(entry.length - 1));
      for (int flips = random.nextInt(4); flips > 0 && damaged.length > 2; flips--) {
        damaged[2 + random.nextInt(damaged.length - 2)] = (byte) random.nextInt();
      }
      LogCommand decoded;
      try {
        decoded = CommandCodec.decode(damaged);
      } catch (UnknownFormat e) {
        assertThat(e).hasMessageContaining("section"); // the flip hit a section's id
        continue;
      }
      if (!(decoded instanceof LogCommand.Malformed)) {
        assertThat(reencoded(decoded)).isEqualTo(decoded);
      }
    }
  }

  private static LogCommand reencoded(LogCommand command) throws UnknownFormat {
    return CommandCodec.decode(CommandCodec.encode(command));
  }

  @Test
  void commandsAboutBlocksRoundTrip() throws UnknownFormat {
    for (LogCommand command : goldenBlockCommands().values()) {
      assertThat(reencoded(command)).isEqualTo(command);
    }
  }

  @SeededTest(72)
  void corruptBlockCommandsDecodeWithoutThrowing(long seed) throws UnknownFormat {
    RandomGenerator random = new SplittableRandom(seed);
    List<LogCommand> commands = new ArrayList<>(goldenBlockCommands().values());
    commands.add(new LogCommand.SealShard(SEAL));
    commands.add(new LogCommand.UnsealShard(SEAL));
    for (LogCommand command : commands) {
      byte[] entry = CommandCodec.encode(command);
      for (int round = 0; round < 50; round++) {
        byte[] damaged = Arrays.copyOf(entry, 3 + random.nextInt(entry.length - 2));
        for (int flips = 1 + random.nextInt(4); flips > 0 && damaged.length > 3; flips--) {
          damaged[3 + random.nextInt(damaged.length - 3)] = (byte) random.nextInt();
        }
        LogCommand decoded = CommandCodec.decode(damaged);
        if (!(decoded instanceof LogCommand.Malformed)) {
          assertThat(reencoded(decoded)).isEqualTo(decoded);
        }
      }
    }
  }

  @Test
  void entriesOfDenseBlocksDifferOnlyInTheBuilderVersion() throws UnknownFormat {
    for (LogCommand command : goldenBlockCommands().values()) {
      LogCommand dense =
          switch (command) {
            case LogCommand.Compact merge ->
                new LogCommand.Compact(merge.result(), merge.sources(), BlockEncoding.DENSE);
            case LogCommand.Split(BlockSplit split) ->
                new LogCommand.Split(
                    new BlockSplit(
                        split.source(), split.atMs(), split.results(), BlockEncoding.DENSE));
            case LogCommand.ImportBlock block ->
                new LogCommand.ImportBlock(
                    block.ulid(), block.minMs(), block.endMs(), block.facts(), BlockEncoding.DENSE);
            default -> command;
          };
      byte[] expected = CommandCodec.encode(command);
      if (command instanceof LogCommand.ImportBlock) {
        expected = Arrays.copyOf(expected, expected.length + 1);
        expected[expected.length - 1] = 2;
      } else if (!dense.equals(command)) {
        expected[2] = 2;
      }
      assertThat(CommandCodec.encode(dense)).isEqualTo(expected);
      assertThat(CommandCodec.decode(expected)).isEqualTo(dense);
    }
  }

  @Test
  void anUnknownBlockWriterVersionStopsTheNode() {
    byte[] entry = CommandCodec.encode(new LogCommand.CutHead(7_200_000, new Ulid(1, 2)));
    entry[2]++;
    assertThatThrownBy(() -> CommandCodec.decode(entry))
        .isInstanceOf(UnknownFormat.class)
        .hasMessageContaining("block writer 2");
  }

  @Test
  void anUnparsableMatcherIsMalformed() throws UnknownFormat {
    byte[] entry = HexFormat.of().parseHex("0108" + "0000" + "01" + "02" + "0161" + "0128");
    assertThat(CommandCodec.decode(entry))
        .isInstanceOfSatisfying(
            LogCommand.Malformed.class,
            malformed -> assertThat(malformed.reason()).contains("error parsing regexp"));
  }

  @Test
  void settingsRoundTrip() throws UnknownFormat {
    assertThat(reencoded(GOLDEN_SETTINGS)).isEqualTo(GOLDEN_SETTINGS);
    LogCommand unlimited =
        new LogCommand.Configure(new Settings(1000, 0, Settings.UNLIMITED, Settings.UNLIMITED, 16));
    assertThat(reencoded(unlimited)).isEqualTo(unlimited);
  }

  @Test
  void unusableSettingsAreMalformed() throws UnknownFormat {
    assertThat(CommandCodec.decode(new byte[] {1, 2, 0, 0, 1, 1, 2}))
        .isInstanceOfSatisfying(
            LogCommand.Malformed.class,
            malformed -> assertThat(malformed.reason()).contains("invalid block range of 0 ms"));
  }

  @Test
  void aClusterVersionRoundTrips() throws UnknownFormat {
    LogCommand command = new LogCommand.ClusterVersion(1);
    assertThat(reencoded(command)).isEqualTo(command);
    assertThat(CommandCodec.decode(new byte[] {1, 11, 0})).isInstanceOf(LogCommand.Malformed.class);
  }

  @Test
  void aClusterVersionThatThisProgramLacksStopsTheNode() {
    int next = ClusterVersions.KNOWN + 1;
    assertThatThrownBy(() -> CommandCodec.decode(new byte[] {1, 11, (byte) next}))
        .isInstanceOf(UnknownFormat.class)
        .hasMessageContaining("cluster version " + next)
        .hasMessageContaining("upgrade this node");
  }

  @Test
  void aLengthBeyondTheEntryIsMalformedBeforeAnythingIsAllocated() throws UnknownFormat {
    byte[] entry = HexFormat.of().parseHex("0101" + "ffffffff07");
    assertThat(CommandCodec.decode(entry))
        .isInstanceOfSatisfying(
            LogCommand.Malformed.class,
            malformed -> assertThat(malformed.reason()).contains("request count 2147483647"));
  }

  @Test
  void aRunLongerThanTheSamplesIsMalformed() throws UnknownFormat {
    // one request: one row of ref 1, a run of 2^63 timestamps, one value
    byte[] entry =
        HexFormat.of()
            .parseHex(
                "010101"
                    + "1c"
                    + "01020103"
                    + "040c00"
                    + "01"
                    + "feffffffffffffffff01"
                    + "0508"
                    + "0000000000000000");
    assertThat(CommandCodec.decode(entry))
        .isInstanceOfSatisfying(
            LogCommand.Malformed.class,
            malformed -> assertThat(malformed.reason()).contains("run of"));
  }

  @Test
  void anUnknownVersionStopsTheNode() {
    assertThatThrownBy(() -> CommandCodec.decode(new byte[] {3, 1, 0}))
        .isInstanceOf(UnknownFormat.class)
        .hasMessageContaining("format version 3")
        .hasMessageContaining("upgrade this node");
  }

  @Test
  void aStampPrecedesTheCommandAndAChecksumEndsTheRequest() throws UnknownFormat {
    String stamp = "02" + "ac02" + "0807060504030201";
    String request = "0102010b" + "04020014" + "0508" + "0100000000000000" + "0b080300000000000000";
    byte[] entry = HexFormat.of().parseHex(stamp + "0101" + "01" + "1c" + request);
    SampleBatch batch = new SampleBatch.Builder().series(5).sample(5, 1).build();
    LogCommand append = new LogCommand.Append(List.of(batch.withLabelsChecksum(3)));
    assertThat(Stamp.decode(entry)).isEqualTo(new Stamp(300, 0x0102030405060708L));
    assertThat(CommandCodec.decode(entry)).isEqualTo(append);
    assertThat(new Stamp(300, 0x0102030405060708L).encode())
        .asHexString()
        .isEqualToIgnoringCase(stamp);
    assertThat(entry).endsWith(CommandCodec.encode(append));
    assertThat(Stamp.decode(CommandCodec.encode(append))).isNull();
    assertThat(CommandCodec.decode(new byte[] {2, 1, 0})).isInstanceOf(LogCommand.Malformed.class);
  }

  @Test
  void marksOfProcessesHaveAFixedForm() throws UnknownFormat {
    SampleBatch.Builder batch = new SampleBatch.Builder().series(5);
    batch.sample(5, 1).mark(25).sample(6, 1).mark(25).sample(7, 1);
    LogCommand append = new LogCommand.Append(List.of(batch.build()));
    byte[] entry = CommandCodec.encode(append);
    assertThat(HexFormat.of().formatHex(entry)).endsWith("0c04" + "0232" + "0131");
    assertThat(CommandCodec.decode(entry)).isEqualTo(append);
    entry[entry.length - 3] = 0x7e;
    assertMalformed(entry, "mark 63 does not fit the time of sample 0");
    entry[entry.length - 4] = 4;
    assertMalformed(entry, "invalid run of 4 marks at sample 0 of 3");
  }

  @Test
  void anUnknownKindStopsTheNode() {
    assertThatThrownBy(() -> CommandCodec.decode(new byte[] {1, 99, 0}))
        .isInstanceOf(UnknownFormat.class)
        .hasMessageContaining("command kind 99");
  }

  @Test
  void aReservedSectionStopsTheNode() {
    byte[] later = {1, 1, 1, 2, 13, 0};
    assertThatThrownBy(() -> CommandCodec.decode(later))
        .isInstanceOf(UnknownFormat.class)
        .hasMessageContaining("section 13");
  }

  @Test
  void anExemplarOfARowThatIsNotThereIsMalformed() throws UnknownFormat {
    // one request: one row of ref 1 without samples, and an exemplar of row 1
    byte[] entry =
        HexFormat.of()
            .parseHex("010101" + "14" + "01020103" + "030100" + "070b" + "01" + "00".repeat(10));
    assertMalformed(entry, "exemplar 0 refers to row 0 + 1, but there are only 1 rows");
  }

  @Test
  void anExemplarWhoseLabelsAreNotSortedIsMalformed() throws UnknownFormat {
    byte[] labels = HexFormat.of().parseHex("0162" + "0178" + "0161" + "0178");
    byte[] entry =
        HexFormat.of()
            .parseHex(
                "010101"
                    + "1c"
                    + "01020103"
                    + "030100"
                    + "0713"
                    + "00".repeat(10)
                    + "08"
                    + HexFormat.of().formatHex(labels));
    assertMalformed(entry, "exemplar 0: label names are unsorted or duplicated at offset 4");
  }

  @Test
  void metadataOfAnUnknownTypeIsMalformed() throws UnknownFormat {
    byte[] entry = HexFormat.of().parseHex("010101" + "07" + "0805" + "08" + "0161" + "00" + "00");
    assertMalformed(entry, "invalid metric type 8, expected 0 to 7");
  }

  private static void assertMalformed(byte[] entry, String reason) throws UnknownFormat {
    assertThat(CommandCodec.decode(entry))
        .isInstanceOfSatisfying(
            LogCommand.Malformed.class,
            malformed -> assertThat(malformed.reason()).isEqualTo(reason));
  }

  @Test
  void aHistogramBehindTheLastSampleIsMalformed() throws UnknownFormat {
    // one request: one row of ref 1 with one timestamp, and a stale histogram after a second float
    byte[] entry =
        HexFormat.of().parseHex("010101" + "0d" + "01020103" + "04020000" + "0603010108");
    assertThat(CommandCodec.decode(entry))
        .isInstanceOfSatisfying(
            LogCommand.Malformed.class,
            malformed ->
                assertThat(malformed.reason())
                    .isEqualTo("histogram 0 is placed after 1 floats, but there are only 0"));
  }

  @Test
  void aDamagedHistogramIsMalformed() throws UnknownFormat {
    byte[] entry =
        HexFormat.of().parseHex("010101" + "0d" + "01020103" + "04020000" + "0603000120");
    assertThat(CommandCodec.decode(entry))
        .isInstanceOfSatisfying(
            LogCommand.Malformed.class,
            malformed ->
                assertThat(malformed.reason())
                    .isEqualTo("histogram 0: invalid histogram flags 100000"));
  }

  @Test
  void joinedRequestsAreTheSameEntry() {
    RandomGenerator random = new SplittableRandom(5);
    List<SampleBatch> batches = List.of(RandomBatches.next(random), RandomBatches.next(random));
    List<byte[]> requests = batches.stream().map(CommandCodec::encodeRequest).toList();
    byte[] entry = CommandCodec.joinRequests(requests);

    assertThat(entry).isEqualTo(CommandCodec.encode(new LogCommand.Append(batches)));
    int joined = requests.stream().mapToInt(r -> CommandCodec.joinedBytes(r.length)).sum();
    assertThat(entry.length).isLessThanOrEqualTo(CommandCodec.entryBytesMax(joined));
  }

  /** The budget of the log: about ten bytes a sample of a known series. */
  @Test
  void aScrapeCostsAboutNineBytesASample() {
    RandomGenerator random = new SplittableRandom(1);
    SampleBatch.Builder scrape = new SampleBatch.Builder();
    for (int i = 0; i < 2_000; i++) {
      scrape.series(100_000 + i + random.nextInt(3)).sample(1_700_000_000_000L, random.nextLong());
    }
    double bytes = CommandCodec.encodeRequest(scrape.build()).length / 2_000.0;
    System.out.println("log bytes a sample, scrape of known series: " + bytes);
    assertThat(bytes).isBetween(8.0, 9.1);
  }

  @Test
  void aRegularSeriesCostsNextToNothingForItsTimestamps() {
    SampleBatch.Builder series = new SampleBatch.Builder().series(7);
    for (int i = 0; i < 5_000; i++) {
      series.sample(1_700_000_000_000L + i * 15_000L, i);
    }
    assertThat(CommandCodec.encodeRequest(series.build()).length).isLessThan(5_000 * 8 + 40);
  }

  @Test
  void formatOneStaysReadable() throws IOException, UnknownFormat {
    assertGolden("append-v1.hex", goldenAppend());
    assertGolden("append-histograms-v1.hex", goldenHistograms());
    assertGolden("append-attachments-v1.hex", goldenAttachments());
    assertGolden("configure-v1.hex", GOLDEN_SETTINGS);
    assertGolden("cluster-version-v1.hex", new LogCommand.ClusterVersion(1));
    assertGolden("commit-v1.hex", goldenCommit());
    for (Map.Entry<String, LogCommand> golden : goldenBlockCommands().entrySet()) {
      assertGolden(golden.getKey() + "-v1.hex", golden.getValue());
    }
  }

  private static LogCommand goldenCommit() {
    SampleBatch samples =
        new SampleBatch.Builder()
            .series(Labels.of("__name__", "recorded"))
            .sample(1_700_000_000_000L, Double.doubleToRawLongBits(0.5))
            .build();
    return new LogCommand.Commit(
        new Transaction(
            List.of(new Condition("slot/a", 300), new Condition("new", KeyValue.ABSENT)),
            List.of(new Change("slot/a", "é"), new Change("gone", null), new Change("new", "")),
            samples));
  }

  private static Map<String, LogCommand> goldenBlockCommands() {
    Ulid first = Ulid.parse("01HEZRKG00ABCDEFGHJKMNPQRS");
    Ulid second = Ulid.parse("01HEZRKG01ABCDEFGHJKMNPQRS");
    byte[] checksum = new byte[Digest.BYTES];
    for (int i = 0; i < checksum.length; i++) {
      checksum[i] = (byte) i;
    }
    List<Matcher> matchers =
        List.of(
            new Matcher(Matcher.Type.EQUAL, "__name__", "up"),
            new Matcher(Matcher.Type.NOT_EQUAL, "job", ""),
            new Matcher(Matcher.Type.REGEX, "host", "ä.*|b"),
            new Matcher(Matcher.Type.NOT_REGEX, "zone", "x+"));
    return Map.of(
        "freeze",
        new LogCommand.Freeze(first),
        "import-block",
        new LogCommand.ImportBlock(
            second,
            -7_200_000,
            1_700_006_400_001L,
            new BlockFacts(Digest.of(checksum), 9, 5, 300, 36_000)),
        "restore",
        new LogCommand.Restore(1_700_006_400_001L, 1_700_006_400_000L, ""),
        "cut-head",
        new LogCommand.CutHead(1_700_006_400_000L, first),
        "cut-out-of-order",
        new LogCommand.CutOutOfOrder(
            List.of(
                new ImmutableHeadRange(first, ImmutableHeadRange.Kind.OUT_OF_ORDER, -7_200_000, 0),
                new ImmutableHeadRange(
                    second, ImmutableHeadRange.Kind.OUT_OF_ORDER, 7_200_000, 14_400_000))),
        "block-built",
        new LogCommand.BlockBuilt(
            first, new BlockFacts(Digest.of(checksum), 123_456_789_012L, 5, 300, 36_000)),
        "compact",
        new LogCommand.Compact(second, List.of(first, new Ulid(-1, -2))),
        "split",
        new LogCommand.Split(
            new BlockSplit(first, List.of(-7_200_000L), List.of(second, new Ulid(-1, -2)))),
        "drop",
        new LogCommand.DropBlocks(List.of(first, second)),
        "delete",
        new LogCommand.Delete(matchers, Long.MIN_VALUE, Long.MAX_VALUE));
  }

  private static LogCommand goldenAppend() {
    Labels up = Labels.of("__name__", "up", "job", "node", "instance", "host:9100");
    SampleBatch scrape =
        new SampleBatch.Builder()
            .series(41)
            .sample(1_700_000_000_000L, Double.doubleToRawLongBits(1.5))
            .series(42)
            .sample(1_700_000_000_000L, Samples.STALE)
            .series(up)
            .sample(1_700_000_000_000L, Double.doubleToRawLongBits(1))
            .build();
    SampleBatch uneven =
        new SampleBatch.Builder()
            .series(7)
            .sample(1_700_000_000_000L, 1)
            .sample(1_700_000_015_000L, 2)
            .sample(1_700_000_030_000L, 3)
            .series(3)
            .build();
    SampleBatch farTimes = new SampleBatch.Builder().series(1).sample(Long.MIN_VALUE, -1).build();
    SampleBatch empty = new SampleBatch.Builder().build();
    return new LogCommand.Append(List.of(scrape, uneven, farTimes, empty));
  }

  private static LogCommand goldenHistograms() {
    BucketLayout exponential =
        BucketLayout.exponential(
            3,
            Double.doubleToRawLongBits(0x1p-128),
            BucketSpans.of(-1, 2, 3, 1),
            BucketSpans.of(0, 1));
    BucketLayout custom =
        BucketLayout.custom(BucketSpans.of(0, 2), new long[] {Double.doubleToRawLongBits(0.5)});
    SampleBatch mixed =
        new SampleBatch.Builder()
            .series(41)
            .sample(1_700_000_000_000L, Double.doubleToRawLongBits(1.5))
            .histogram(
                1_700_000_015_000L,
                new IntegerHistogram(
                    exponential,
                    CounterResetHint.UNKNOWN,
                    11,
                    1,
                    Double.doubleToRawLongBits(5),
                    new long[] {3, 2, -4},
                    new long[] {1}))
            .histogram(1_700_000_030_000L, IntegerHistogram.stale(CounterResetHint.NOT_RESET))
            .series(42)
            .sample(1_700_000_000_000L, Samples.STALE)
            .histogram(
                1_700_000_015_000L,
                new FloatHistogram(
                    custom,
                    CounterResetHint.GAUGE,
                    Double.doubleToRawLongBits(1.5),
                    0,
                    Samples.NAN,
                    new long[] {Double.doubleToRawLongBits(1), Double.doubleToRawLongBits(0.5)},
                    new long[0]))
            .build();
    SampleBatch alone =
        new SampleBatch.Builder()
            .series(7)
            .histogram(1_700_000_000_000L, FloatHistogram.stale(CounterResetHint.RESET))
            .build();
    return new LogCommand.Append(List.of(mixed, alone));
  }

  private static LogCommand goldenAttachments() {
    Labels trace = Labels.of("trace_id", "4bf92f3577b34da6", "span_id", "é");
    SampleBatch both =
        new SampleBatch.Builder()
            .series(41)
            .sample(1_700_000_000_000L, Double.doubleToRawLongBits(1.5))
            .exemplar(new Exemplar(trace, 1_699_999_999_000L, Double.doubleToRawLongBits(0.25)))
            .exemplar(new Exemplar(Labels.EMPTY, 1_700_000_000_001L, Samples.NAN))
            .series(42)
            .series(Labels.of("__name__", "up"))
            .exemplar(new Exemplar(trace, Long.MIN_VALUE, -1))
            .metadata(new MetricMetadata("up", MetricType.GAUGE, "Wh\u00e4t", ""))
            .build();
    SampleBatch alone =
        new SampleBatch.Builder()
            .metadata(new MetricMetadata("up", MetricType.UNKNOWN, "", ""))
            .metadata(new MetricMetadata("a_seconds", MetricType.STATESET, "x", "seconds"))
            .build();
    return new LogCommand.Append(List.of(both, alone));
  }

  private static void assertGolden(String name, LogCommand command)
      throws IOException, UnknownFormat {
    byte[] golden;
    try (InputStream in = CommandCodecTest.class.getResourceAsStream(name)) {
      assertThat(in)
          .as(name + ", expected " + HexFormat.of().formatHex(CommandCodec.encode(command)))
          .isNotNull();
      golden = HexFormat.of().parseHex(new String(in.readAllBytes(), US_ASCII).strip());
    }
    assertThat(CommandCodec.decode(golden)).isEqualTo(command);
    assertThat(CommandCodec.encode(command)).isEqualTo(golden);
  }

  @Test
  void aStepOfARetentionFilterHasAFixedForm() throws UnknownFormat {
    RetentionFilter filter =
        new RetentionFilter("{a!=''}", List.of(new Matcher(Matcher.Type.NOT_EQUAL, "a", "")), 5);
    LogCommand command = new LogCommand.Expire(new Expiry(filter, -1, 1, List.of()));
    byte[] entry = ("\1\17\037" + "5 %7Ba%21%3D%27%27%7D %21%3D a \1\2\0").getBytes(UTF_8);
    assertThat(CommandCodec.encode(command)).isEqualTo(entry);
    assertThat(CommandCodec.decode(entry)).isEqualTo(command);
    entry[3] = 'x';
    assertThat(CommandCodec.decode(entry)).isInstanceOf(LogCommand.Malformed.class);
  }

  @Test
  void theConfirmationOfAnImportHasAFixedForm() throws UnknownFormat {
    LogCommand command = new LogCommand.ConfirmImport(new Ulid(2, 3));
    byte[] entry = {1, 23, 2, 0, 0, 0, 0, 0, 0, 0, 3, 0, 0, 0, 0, 0, 0, 0};
    assertThat(CommandCodec.encode(command)).isEqualTo(entry);
    assertThat(CommandCodec.decode(entry)).isEqualTo(command);
  }

  @Test
  void aRestoreWithTurnsHasAFixedForm() throws UnknownFormat {
    LogCommand command = new LogCommand.Restore(3, 2, "AAAA");
    byte[] entry = {1, 12, 6, 4, 4, 'A', 'A', 'A', 'A'};
    assertThat(CommandCodec.encode(command)).isEqualTo(entry);
    assertThat(CommandCodec.decode(entry)).isEqualTo(command);
  }

  @Test
  void restoredExemplarsHaveAFixedForm() throws UnknownFormat {
    Labels series = Labels.of("a", "b");
    LogCommand command =
        new LogCommand.RestoreExemplars(
            List.of(
                new SeriesExemplar(series, new Exemplar(Labels.of("t", "1"), 3, 5)),
                new SeriesExemplar(series, new Exemplar(Labels.EMPTY, 4, 6))));
    byte[] entry = {
      1, 25, 2, 4, 1, 'a', 1, 'b', 4, 1, 't', 1, '1', 6, 5, 0, 0, 0, 0, 0, 0, 0, 0, 0, 8, 6, 0, 0,
      0, 0, 0, 0, 0
    };
    assertThat(CommandCodec.encode(command)).isEqualTo(entry);
    assertThat(CommandCodec.decode(entry)).isEqualTo(command);
    byte[] withoutSeries = {1, 25, 1, 0, 0, 8, 6, 0, 0, 0, 0, 0, 0, 0};
    assertThat(CommandCodec.decode(withoutSeries)).isInstanceOf(LogCommand.Malformed.class);
  }

  @Test
  void aRewindHasAFixedForm() throws UnknownFormat {
    LogCommand command = new LogCommand.RewindHead(7, new Ulid(2, 3));
    byte[] entry = {1, 24, 14, 2, 0, 0, 0, 0, 0, 0, 0, 3, 0, 0, 0, 0, 0, 0, 0};
    assertThat(CommandCodec.encode(command)).isEqualTo(entry);
    assertThat(CommandCodec.decode(entry)).isEqualTo(command);
  }

  @Test
  void sparedBlocksHaveAFixedForm() throws UnknownFormat {
    LogCommand command = new LogCommand.Spare(new SparedBlocks(7, List.of(new Ulid(2, 3))));
    byte[] entry = {1, 20, 7, 1, 2, 0, 0, 0, 0, 0, 0, 0, 3, 0, 0, 0, 0, 0, 0, 0};
    assertThat(CommandCodec.encode(command)).isEqualTo(entry);
    assertThat(CommandCodec.decode(entry)).isEqualTo(command);
  }

  @Test
  void aStepOfTheClustersRetentionHasAFixedForm() throws UnknownFormat {
    LogCommand command = new LogCommand.Retain(new RetentionStep(new Beginning.Step(1, 3), 2));
    byte[] entry = {1, 19, 2, 6, 4};
    assertThat(CommandCodec.encode(command)).isEqualTo(entry);
    assertThat(CommandCodec.decode(entry)).isEqualTo(command);
    entry[4] = 8;
    assertThat(CommandCodec.decode(entry)).isInstanceOf(LogCommand.Malformed.class);
  }

  @Test
  void theRemovalOfATenantHasAFixedForm() throws UnknownFormat {
    List<LogCommand> commands =
        List.of(new LogCommand.DropExemplars("a"), new LogCommand.DropMetadata("a"));
    for (int i = 0; i < commands.size(); i++) {
      byte[] entry = {1, (byte) (21 + i), 1, 'a'};
      assertThat(CommandCodec.encode(commands.get(i))).isEqualTo(entry);
      assertThat(CommandCodec.decode(entry)).isEqualTo(commands.get(i));
      entry[3] = '/';
      assertThat(CommandCodec.decode(entry)).isInstanceOf(LogCommand.Malformed.class);
    }
  }

  @Test
  void theCommandsOfASplitHaveAFixedForm() throws UnknownFormat {
    Map<String, LogCommand> golden =
        Map.of(
            "011001030207ff",
            new LogCommand.SealShard(SEAL),
            "011101030207ff",
            new LogCommand.UnsealShard(SEAL),
            "0112",
            new LogCommand.ReleaseShard());
    for (Map.Entry<String, LogCommand> each : golden.entrySet()) {
      byte[] entry = HexFormat.of().parseHex(each.getKey());
      assertThat(CommandCodec.encode(each.getValue())).isEqualTo(entry);
      assertThat(CommandCodec.decode(entry)).isEqualTo(each.getValue());
    }
  }

  /** No such piece, no child, shard 0, one child twice, and too many pieces. */
  @ParameterizedTest
  @ValueSource(strings = {"01010101", "000100", "00010100", "0001020101", "0060020102"})
  void anImpossibleSealIsMalformed(String body) throws UnknownFormat {
    assertThat(CommandCodec.decode(HexFormat.of().parseHex("0110" + body)))
        .isInstanceOf(LogCommand.Malformed.class);
  }
}
