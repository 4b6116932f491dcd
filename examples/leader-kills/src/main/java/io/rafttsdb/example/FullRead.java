package io.rafttsdb.example;

import io.rafttsdb.client.Matcher;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.client.ReadQuery;
import io.rafttsdb.client.SampleStream;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.example.Outcomes.BitTable;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/**
 * Reads all readings back and compares them with the outcomes that the writer reported. Not
 * thread-safe.
 */
final class FullRead {

  private final MeterReadings readings;
  private final Outcomes outcomes;
  private final BitTable found;
  private long present;
  private long doubled;
  private long wrong;
  private long foreign;

  FullRead(MeterReadings readings, Outcomes outcomes) {
    this.readings = readings;
    this.outcomes = outcomes;
    this.found = new BitTable(readings.count());
  }

  /**
   * What was found.
   *
   * @param present readings found with the correct value
   * @param lost acknowledged but missing
   * @param doubled found more than once
   * @param wrong found with a different value
   * @param refused found although they were refused
   * @param foreign found although they were never written
   */
  record Result(long present, long lost, long doubled, long wrong, long refused, long foreign) {

    boolean isRight() {
      return lost == 0 && doubled == 0 && wrong == 0 && refused == 0 && foreign == 0;
    }

    @Override
    public String toString() {
      return String.format(
          Locale.ROOT,
          "%,d present, %,d acknowledged ones lost, %,d doubled, %,d with a wrong value, %,d"
              + " refused ones present, %,d foreign",
          present,
          lost,
          doubled,
          wrong,
          refused,
          foreign);
    }
  }

  /** Reads every series that the cluster has. */
  Result read(RaftTsdbClient client) throws IOException, InterruptedException {
    ReadQuery everything =
        new ReadQuery(0, Long.MAX_VALUE, List.of(Matcher.regex(TimeSeries.METRIC_NAME, ".+")));
    try (SampleStream samples = client.stream(everything, ReadOptions.DEFAULT)) {
      while (samples.nextSeries()) {
        int series = readings.seriesOf(samples.labels());
        while (samples.next()) {
          compare(series, samples.timestampMs(), samples.valueBits());
        }
      }
    }
    return result();
  }

  /**
   * @param series -1 for a series that was never written
   */
  private void compare(int series, long timestampMs, long valueBits) {
    int position = series < 0 ? -1 : readings.positionOf(timestampMs);
    if (position < 0) {
      foreign++;
    } else if (!found.set(readings.number(series, position))) {
      doubled++;
    } else if (valueBits != readings.sample(series, position).valueBits()) {
      wrong++;
    } else {
      present++;
    }
  }

  private Result result() {
    long lost = 0;
    long refused = 0;
    for (long number = 0; number < readings.count(); number++) {
      if (found.get(number)) {
        refused += outcomes.isRefused(number) ? 1 : 0;
      } else {
        lost += outcomes.isAcknowledged(number) ? 1 : 0;
      }
    }
    return new Result(present, lost, doubled, wrong, refused, foreign);
  }
}
