package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.Matcher;
import io.rafttsdb.client.ReadQuery;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.jepsen.history.Batches;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The series of one writer in the batch workload. Every request covers all of them, so all its
 * samples share one fate, even if a later request overtakes it. A sample's value is a function of
 * its series and timestamp.
 */
public record BatchSeries(int writer) {

  private static final String METRIC = "jepsen_batch";

  /** Series per writer. Each count is used by a third of the writers. */
  private static final List<Integer> COUNTS = List.of(1, 30, 300);

  int count() {
    return COUNTS.get(writer % COUNTS.size());
  }

  RemoteWriteRequest request(long timeMs) {
    List<TimeSeries> all = new ArrayList<>();
    for (int s = 0; s < count(); s++) {
      all.add(new TimeSeries(labels(s), List.of(new Sample(timeMs, valueBits(s, timeMs)))));
    }
    return RemoteWriteRequest.of(all);
  }

  /** Selects all of the writer's series. */
  public ReadQuery query(long fromMs, long toMs) {
    return new ReadQuery(
        fromMs,
        toMs,
        List.of(
            Matcher.equal(TimeSeries.METRIC_NAME, METRIC),
            Matcher.equal("writer", Integer.toString(writer))));
  }

  /** Sums up what a read found. */
  public Batches seen(List<TimeSeries> found) {
    SortedMap<Long, Integer> counts = new TreeMap<>();
    List<String> wrong = new ArrayList<>();
    for (TimeSeries each : found) {
      int series = Integer.parseInt(each.labels().getOrDefault("series", "-1"));
      if (!each.labels().equals(labels(series))) {
        wrong.add("nobody writes the series " + each.labels());
        continue;
      }
      long lastMs = Long.MIN_VALUE;
      for (Sample sample : each.samples()) {
        if (sample.timestampMs() <= lastMs) {
          wrong.add(each.labels() + " has " + sample.timestampMs() + " after " + lastMs);
        } else if (sample.valueBits() != valueBits(series, sample.timestampMs())) {
          wrong.add(
              each.labels()
                  + " has another value at "
                  + sample.timestampMs()
                  + ": "
                  + Long.toHexString(sample.valueBits()));
        } else {
          counts.merge(sample.timestampMs(), 1, Integer::sum);
        }
        lastMs = sample.timestampMs();
      }
    }
    return new Batches(counts, wrong);
  }

  private Map<String, String> labels(int series) {
    return Map.of(
        TimeSeries.METRIC_NAME,
        METRIC,
        "series",
        Integer.toString(series),
        "writer",
        Integer.toString(writer));
  }

  /** Pseudo-random bits, often NaN payloads, so that any change to a value is detected. */
  private long valueBits(int series, long timeMs) {
    long mixed = (timeMs * 1_000_003 + writer * 1009L + series) * 0x9e3779b97f4a7c15L;
    return timeMs % 7 == 0 ? mixed | 0x7ff0000000000001L : mixed | 1;
  }
}
