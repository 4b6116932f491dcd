package io.rafttsdb.cli.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.cli.format.SampleReader.ExpositionSamples;
import io.rafttsdb.cli.format.SampleReader.ReadingReport;
import io.rafttsdb.node.ingest.exposition.ExpositionParser.ExpositionFormat;
import io.rafttsdb.node.text.EpochUnit;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class ExpositionSamplesTest {

  private final List<String> samples = new ArrayList<>();
  private final ReadingReport report = new ReadingReport();

  private void read(String text, @Nullable EpochUnit unit) throws IOException {
    new ExpositionSamples(
            ExpositionFormat.TEXT, unit, LabelChanges.setting(Map.of("job", "new")), 7)
        .read(
            new ByteArrayInputStream(text.getBytes(UTF_8)),
            (series, timestampMs, bits) -> samples.add(series + " " + timestampMs),
            report);
  }

  @Test
  void samplesGetLabelsAndTimes() throws IOException {
    read("# TYPE up gauge\nup{job=\"old\",a=\"1\"} 1\nup{a=\"1\",a=\"2\"} 1\nup 1 8\n", null);
    assertThat(samples)
        .containsExactly(
            "{__name__=\"up\", a=\"1\", job=\"new\"} 7", "{__name__=\"up\", job=\"new\"} 8");
    assertThat(report.wrong()).containsExactly("line 3: duplicate label name \"a\"");
    assertThat(report.notes())
        .containsExactly("samples without a timestamp were given 1970-01-01T00:00:00.007Z: 1");
    assertThat(report.families()).hasSize(1);
    assertThat(report.assumedUnit()).isEqualTo(EpochUnit.MILLISECONDS);
  }

  @Test
  void aHugeExponentMakesTheLineInvalid() throws IOException {
    read("up 1 1e-99999999999\nup 1 8\n", EpochUnit.SECONDS);
    assertThat(samples).containsExactly("{__name__=\"up\", job=\"new\"} 8000");
    assertThat(report.wrong().getFirst()).startsWith("line 1: expected a timestamp in seconds");
  }

  /** A double times 1000 can be just below the millisecond that the text names. */
  @Test
  void exportedTimesAreReadExactly() throws IOException {
    String text = "up 1 1.001\nup 1 1080000000.001\nup 1 1080000000.003\nup 1 1.0019\n# EOF\n";
    List<Long> times = new ArrayList<>();
    new ExpositionSamples(ExpositionFormat.OPEN_METRICS, null, LabelChanges.setting(Map.of()), 7)
        .read(new ByteArrayInputStream(text.getBytes(UTF_8)), (_, ms, _) -> times.add(ms), report);
    assertThat(times).containsExactly(1001L, 1_080_000_000_001L, 1_080_000_000_003L, 1001L);
  }

  @Test
  void theTimestampUnitCanBeOverridden() throws IOException {
    read("up 1 1796889600.5\nup 1 soon\n", EpochUnit.SECONDS);
    assertThat(samples).containsExactly("{__name__=\"up\", job=\"new\"} 1796889600500");
    assertThat(report.wrong().getFirst()).startsWith("line 2: expected a");
    assertThat(report.assumedUnit()).isNull();
  }

  @Test
  void aRepeatedNameIsFoundAmongVeryManyLabels() throws IOException {
    StringBuilder line = new StringBuilder("up{");
    for (int i = 0; i < 90_000; i++) {
      line.append('l').append(i).append("=\"\",");
    }
    read(line + "l7=\"\"} 1\n", null);
    assertThat(report.wrong()).containsExactly("line 1: duplicate label name \"l7\"");
  }
}
