package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.Matcher;
import io.rafttsdb.client.ReadQuery;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import java.util.List;
import java.util.Map;

/** A series that several clients write to and read the newest sample of. */
record Register(int key) {

  private static final String METRIC = "jepsen_register";

  RemoteWriteRequest request(long timeMs) {
    Map<String, String> labels =
        Map.of(TimeSeries.METRIC_NAME, METRIC, "key", Integer.toString(key));
    return RemoteWriteRequest.of(List.of(TimeSeries.of(labels, timeMs, valueAt(timeMs))));
  }

  ReadQuery query() {
    return new ReadQuery(
        0,
        Long.MAX_VALUE / 2,
        List.of(
            Matcher.equal(TimeSeries.METRIC_NAME, METRIC),
            Matcher.equal("key", Integer.toString(key))));
  }

  /** The timestamp of the newest sample, or 0 if there is none. */
  long newestMs(List<TimeSeries> found) {
    if (found.isEmpty() || found.getFirst().samples().isEmpty()) {
      return 0;
    }
    Sample newest = found.getFirst().samples().getLast();
    if (newest.value() != valueAt(newest.timestampMs())) {
      throw new IllegalStateException("register " + key + " has a value nobody wrote: " + newest);
    }
    return newest.timestampMs();
  }

  private double valueAt(long timeMs) {
    return timeMs * 31.0 + key;
  }
}
