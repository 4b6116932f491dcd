package io.rafttsdb.cli.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import io.rafttsdb.cli.format.SampleReader.ReadingReport;
import io.rafttsdb.node.text.TextInput.UnreadableText;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.merge.SeriesMerge;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.testing.SeededTest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The blocks that are made of real exports have the values that InfluxDB answered with. */
final class InfluxSamplesTest {

  private static final long START_MS = 1_749_081_600_000L;
  private static final long MINUTE_MS = 60_000;
  private static final Labels UP = Labels.of("__name__", "up", "job", "web");

  @TempDir private Path directory;
  private ReadingReport report = new ReadingReport();
  private long refused;
  private long overwritten;

  @Test
  void escapesAndPoliciesGiveTheSeriesOfLiveWrites() throws Exception {
    Map<Labels, Map<Long, Double>> stored = stored(export("home"));
    assertThat(report.wrong()).isEmpty();
    assertThat(stored.get(Labels.of("__name__", "%_value", "db", "home", "entity_id", "hum")))
        .hasSize(20)
        .containsEntry(START_MS + 19 * MINUTE_MS, 19.0);
    assertThat(stored)
        .containsKey(
            Labels.of("__name__", "disk io_a,b", "db", "home", "k=1", "a,b", "path", "C:\\x"))
        .containsKey(Labels.of("__name__", "cpu_usage", "bucket", "home", "db", "own", "host", "a"))
        .containsKey(
            Labels.of("__name__", "cpu_mean", "bucket", "home/year", "db", "home", "host", "a"));
  }

  @Test
  void aCorrectedPointHasItsLastValue() throws Exception {
    assertThat(stored(export("fixed")).values().stream().flatMap(each -> each.values().stream()))
        .containsExactly(0.0, 1.0, 2.0, 3.0, 4.0, 5.0, 6.0, 7.0, 8.0, 9.0);
    assertThat(overwritten).isOne();
    assertThat(refused).isZero();
  }

  @SeededTest(5)
  void theLastValueWinsInAnyOrder(long seed) throws Exception {
    SplittableRandom random = new SplittableRandom(seed);
    Map<Labels, Map<Long, Double>> expected = new HashMap<>();
    StringBuilder text = new StringBuilder("# INFLUXDB EXPORT\n");
    for (int i = 0; i < 300; i++) {
      String name = "m" + random.nextInt(3);
      long timeMs = random.nextLong(-20, 20) * 17 * MINUTE_MS;
      int value = random.nextInt(4);
      text.append(name + " v=" + value + " " + (timeMs * 1_000_000 + 7) + "\n");
      expected
          .computeIfAbsent(Labels.of("__name__", name + "_v"), _ -> new TreeMap<>())
          .put(timeMs, (double) value);
    }
    assertThat(stored(text.toString())).isEqualTo(expected);
    assertThat(refused).isZero();
  }

  @Test
  void anotherPointInTheSameMillisecondIsALossAndNoCorrection() throws Exception {
    String time = " " + START_MS + "00000";
    assertThat(stored("a v=1" + time + "1\nb v=2" + time + "1\na v=3" + time + "2\n"))
        .containsEntry(Labels.of("__name__", "a_v"), Map.of(START_MS, 1.0));
    assertThat(refused).isOne();
  }

  @Test
  void aPointOfAnotherMeasurementIsNoCorrectionThoughItGetsTheSameName() throws Exception {
    String time = " " + START_MS + "000000\n";
    String later = " " + (START_MS + 1) + "000000\n";
    String corrected = "disk io_reads=9999" + later + "disk io_reads=5" + later;
    assertThat(stored("disk_io reads=1" + time + "disk io_reads=2" + time + corrected))
        .containsExactly(
            entry(
                Labels.of("__name__", "disk_io_reads"), Map.of(START_MS, 1.0, START_MS + 1, 5.0)));
    assertThat(refused).isOne();
    assertThat(overwritten).isOne();
  }

  @Test
  void samplesOfPrometheusGetTheLabelsOfRemoteWrite() throws Exception {
    assertThat(stored(export("prom"))).containsOnlyKeys(UP);
    assertThat(report.notes()).isEmpty();

    String more =
        "up,__name__=up,db=own value=1 1\n# CONTEXT-RETENTION-POLICY:year\nup,__name__=up value=1,max=1 1\n";
    assertThat(stored(export("prom") + more))
        .containsOnlyKeys(
            UP,
            Labels.of("__name__", "up", "db", "own"),
            Labels.of("__name__", "up", "bucket", "prom/year"),
            Labels.of("__name__", "up_max", "bucket", "prom/year"));
  }

  @Test
  void twoDatabasesOfPrometheusAreNotMixed() throws Exception {
    String other = "# CONTEXT-DATABASE:other\nup,__name__=up,job=web value=0 1\n";
    assertThat(stored(export("prom") + other).get(UP)).hasSize(10);
    assertThat(report.wrong()).singleElement().asString().contains("databases prom and other");
  }

  @Test
  void anExportHasNanosecondsWhateverTheirSize() throws Exception {
    assertThat(stored(export("old")).get(Labels.of("__name__", "rain_mm", "db", "old")))
        .containsExactly(
            entry(-631_152_000_000L, 1.0),
            entry(0L, 3.0),
            entry(31_536_000_000L, 2.0),
            entry(631_152_000_000L, 4.0));

    assertThat(
            stored("# CONTEXT-DATABASE:d\nrain mm=1 " + START_MS / 1000 + "\nrain mm=2 0\n")
                .values())
        .as("a text by hand may have seconds")
        .containsExactly(Map.of(START_MS, 1.0));
    assertThat(report.wrong()).singleElement().asString().contains("other than 0");
  }

  @Test
  void theDefaultPolicyIsNotGuessed() throws Exception {
    Labels live = Labels.of("__name__", "cpu_usage", "db", "telegraf", "host", "a");
    assertThat(stored(export("telegraf")))
        .containsOnlyKeys(live.with("bucket", "telegraf/forever"));
    assertThat(report.notes())
        .singleElement()
        .asString()
        .contains("telegraf/forever", "--label bucket=");

    assertThat(stored(export("telegraf"), Map.of("bucket", ""))).containsOnlyKeys(live);
    assertThat(report.notes()).isEmpty();
  }

  @Test
  void pointsFromTheWalAreCounted() throws Exception {
    assertThat(stored(export("deleted"))).hasSize(2);
    assertThat(report.notes()).singleElement().asString().contains("WAL: 1", "deleted");
  }

  @Test
  void aTextWithoutANumberIsAnError() {
    assertThatThrownBy(() -> stored("# INFLUXDB EXPORT\n# DDL\n# DML\n"))
        .isInstanceOf(UnreadableText.class)
        .hasMessageContaining("no points");
    assertThatThrownBy(() -> stored("log text=\"a\" 1\n"))
        .hasMessageContaining("none of its fields");
  }

  private static String export(String name) throws IOException {
    try (InputStream in =
        InfluxSamplesTest.class.getResourceAsStream("/influxdb/" + name + ".lp")) {
      return new String(requireNonNull(in).readAllBytes(), UTF_8);
    }
  }

  private Map<Labels, Map<Long, Double>> stored(String text) throws Exception {
    return stored(text, Map.of());
  }

  private Map<Labels, Map<Long, Double>> stored(String text, Map<String, String> labels)
      throws Exception {
    Path scratch = Files.createTempDirectory(directory, "samples");
    SampleBlocks blocks = new SampleBlocks(scratch);
    report = new ReadingReport();
    new InfluxSamples(LabelChanges.setting(labels), new InfluxSamples.Options("", "", "bucket"))
        .read(new ByteArrayInputStream(text.getBytes(UTF_8)), blocks, report);
    Map<Labels, Map<Long, Double>> stored = new HashMap<>();
    blocks.make(made -> {
      refused += made.refused();
      read(made.writeTo(scratch).orElseThrow(), stored);
    });
    overwritten = blocks.overwritten();
    return stored;
  }

  private static void read(Path path, Map<Labels, Map<Long, Double>> into) throws IOException {
    try (Block block = Block.open(path)) {
      for (Iterator<ChunkSeries> all = block.series(); all.hasNext(); ) {
        ChunkSeries series = all.next();
        Map<Long, Double> values = into.computeIfAbsent(series.labels(), _ -> new TreeMap<>());
        var samples = SeriesMerge.cursor(List.of(series), Long.MIN_VALUE, Long.MAX_VALUE - 1);
        while (samples.next()) {
          values.put(samples.timestampMs(), Double.longBitsToDouble(samples.valueBits()));
        }
      }
    }
  }
}
