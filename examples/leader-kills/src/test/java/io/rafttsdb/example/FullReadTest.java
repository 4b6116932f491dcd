package io.rafttsdb.example;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.client.Sample;
import io.rafttsdb.client.SampleOutcome;
import io.rafttsdb.client.SampleWriter;
import io.rafttsdb.client.WriterOptions;
import io.rafttsdb.testing.Integration;
import io.rafttsdb.testkit.RaftTsdbExtension;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Integration
class FullReadTest {

  private static final long START_MS = 1_767_225_600_000L;
  private static final int SERIES = 250;
  private static final int PER_SERIES = 20;

  @RegisterExtension final RaftTsdbExtension cluster = new RaftTsdbExtension();

  private final MeterReadings readings = new MeterReadings(SERIES, PER_SERIES, START_MS, 5_000);
  private final Outcomes outcomes = new Outcomes(readings.count());

  @Test
  void whatWasWrittenIsFoundOnce() throws Exception {
    try (SampleWriter writer = new SampleWriter(cluster.client(), WriterOptions.DEFAULT)) {
      for (int series = 0; series < SERIES; series++) {
        for (int position = 0; position < PER_SERIES; position++) {
          write(writer, series, position, readings.sample(series, position));
        }
      }
    }

    FullRead.Result result = new FullRead(readings, outcomes).read(cluster.client());

    assertThat(result).isEqualTo(new FullRead.Result(readings.count(), 0, 0, 0, 0, 0));
    assertThat(result.isRight()).isTrue();
    assertThat(outcomes.unsettled(readings.count())).isZero();
  }

  @Test
  void everythingWrongIsFound() throws Exception {
    try (SampleWriter writer = new SampleWriter(cluster.client(), WriterOptions.DEFAULT)) {
      write(writer, 0, 0, readings.sample(0, 0));
      write(writer, 1, 0, Sample.of(readings.timestampMs(0), -1)); // another value
      write(writer, 2, 0, Sample.of(START_MS + 1, 1)); // at a time of no reading
      var _ = writer.write(Map.of("__name__", "up"), Sample.of(START_MS, 1)); // no meter
      var _ = writer.write(readings.series(3), readings.sample(3, 0));
    }
    outcomes.settle(readings.number(3, 0), new SampleOutcome.Refused("as a test wants it"));
    outcomes.settle(readings.number(4, 0), new SampleOutcome.Unknown("as a test wants it"));

    FullRead.Result result = new FullRead(readings, outcomes).read(cluster.client());

    assertThat(result).isEqualTo(new FullRead.Result(2, 1, 0, 1, 1, 2));
    assertThat(result.isRight()).isFalse();
    assertThat(outcomes.unsettled(readings.count()))
        .as("all but five")
        .isEqualTo(readings.count() - 5);
  }

  private void write(SampleWriter writer, int series, int position, Sample sample)
      throws InterruptedException {
    long number = readings.number(series, position);
    var _ =
        writer.write(readings.series(series), sample).thenAccept(o -> outcomes.settle(number, o));
  }
}
