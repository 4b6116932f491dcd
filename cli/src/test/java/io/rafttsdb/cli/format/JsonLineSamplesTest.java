package io.rafttsdb.cli.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.cli.format.SampleReader.JsonLineSamples;
import io.rafttsdb.cli.format.SampleReader.ReadingReport;
import io.rafttsdb.storage.model.Samples;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class JsonLineSamplesTest {

  private final List<String> samples = new ArrayList<>();
  private final ReadingReport report = new ReadingReport();

  private void read(String text) throws IOException {
    new JsonLineSamples(LabelChanges.setting(Map.of("dc", "x")))
        .read(
            new ByteArrayInputStream(text.getBytes(UTF_8)),
            (series, timestampMs, bits) ->
                samples.add(
                    series
                        + " "
                        + timestampMs
                        + " "
                        + (bits == Samples.STALE ? "stale" : Double.longBitsToDouble(bits))),
            report);
  }

  @Test
  void aLineHasASeries() throws IOException {
    read(
        """
        {"metric":{"__name__":"up","job":"b"},"values":[1,0.5],"timestamps":[1000,2000]}
        {"timestamps":[3000,4000],"values":[null,"-Infinity"],"metric":{"__name__":"up"},"new":{}}
        """);
    assertThat(report.wrong()).isEmpty();
    assertThat(samples)
        .containsExactly(
            "{__name__=\"up\", dc=\"x\", job=\"b\"} 1000 1.0",
            "{__name__=\"up\", dc=\"x\", job=\"b\"} 2000 0.5",
            "{__name__=\"up\", dc=\"x\"} 3000 stale",
            "{__name__=\"up\", dc=\"x\"} 4000 -Infinity");
  }

  @Test
  void truncatedInputIsReported() throws IOException {
    String line = "{\"metric\":{\"__name__\":\"up\"},\"values\":[1],\"timestamps\":[1000]}\n";
    read(line + line.substring(0, 40));
    assertThat(samples).hasSize(1);
    assertThat(report.wrong().getFirst()).startsWith("line 2: ").endsWith("was not read");
    read(line.replace("[1]", "[1,2]") + line);
    assertThat(samples).hasSize(1);
    assertThat(report.wrong().getLast()).contains("with 2 values and 1 times");
    read(line.replace("[1]", "[true]"));
    read("[1]");
    assertThat(report.wrongCount()).isEqualTo(4);
  }
}
