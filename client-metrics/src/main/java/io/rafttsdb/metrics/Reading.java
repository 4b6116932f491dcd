package io.rafttsdb.metrics;

import io.rafttsdb.client.Series;
import io.rafttsdb.client.TimeSeries;
import java.util.HashMap;
import java.util.Map;

/** The present value of one of a meter's series. */
record Reading(Series series, double value) {

  static Reading of(String name, Map<String, String> labels, double value) {
    Map<String, String> all = new HashMap<>(labels);
    all.put(TimeSeries.METRIC_NAME, name);
    return new Reading(Series.of(all), value);
  }
}
