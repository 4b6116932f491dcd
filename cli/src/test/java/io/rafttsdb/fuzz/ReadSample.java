package io.rafttsdb.fuzz;

import io.rafttsdb.cli.format.SampleOutput;
import io.rafttsdb.cli.format.SampleReader;
import io.rafttsdb.cli.format.SampleReader.ReadingReport;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Samples;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A sample of an imported file. */
record ReadSample(Labels series, long timestampMs, long valueBits) {

  /** Only so many are kept: a wide table has far more samples than bytes of text for each. */
  private static final int KEPT_MAX = 100;

  /** The readers differ in which NaN they make of "NaN". */
  ReadSample {
    if (valueBits != Samples.STALE && Double.isNaN(Double.longBitsToDouble(valueBits))) {
      valueBits = Samples.NAN;
    }
  }

  static List<ReadSample> read(SampleReader reader, byte[] text, ReadingReport report)
      throws IOException {
    List<ReadSample> samples = new ArrayList<>();
    reader.read(
        new ByteArrayInputStream(text),
        (series, timestampMs, valueBits) -> {
          report.see(timestampMs, FuzzTarget.NOW_MS);
          if (samples.size() < KEPT_MAX) {
            samples.add(new ReadSample(series, timestampMs, valueBits));
          }
        },
        report);
    return samples;
  }

  static void export(List<ReadSample> samples, SampleOutput output) throws Exception {
    for (ReadSample sample : samples) {
      Map<String, String> labels = new LinkedHashMap<>();
      sample.series.forEach(labels::put);
      output.series(labels);
      output.sample(sample.timestampMs, sample.valueBits);
    }
    output.end();
  }
}
