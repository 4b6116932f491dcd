package io.rafttsdb.example;

import io.rafttsdb.client.Sample;
import io.rafttsdb.client.Series;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The application's data: readings of electricity meters. Each value is a function of its series
 * and timestamp, so none has to be remembered. Readings are numbered series by series.
 */
final class MeterReadings {

  private static final int METERS_PER_STREET = 100;
  private static final String METER = "meter";

  private final List<Series> series = new ArrayList<>();
  private final int perSeries;
  private final long startMs;
  private final long intervalMs;

  /**
   * @param startMs time of the first reading of each series
   * @param intervalMs from one reading to the next
   */
  MeterReadings(int meters, int perSeries, long startMs, long intervalMs) {
    this.perSeries = perSeries;
    this.startMs = startMs;
    this.intervalMs = intervalMs;
    for (int i = 0; i < meters; i++) {
      series.add(
          Series.of(
              isCounter(i) ? "meter_energy_joules_total" : "meter_power_watts",
              METER,
              Integer.toString(i),
              "street",
              Integer.toString(i / METERS_PER_STREET)));
    }
  }

  private static boolean isCounter(int series) {
    return series % 2 == 0;
  }

  int seriesCount() {
    return series.size();
  }

  int perSeries() {
    return perSeries;
  }

  /** How many readings there are in all. */
  long count() {
    return (long) series.size() * perSeries;
  }

  Series series(int number) {
    return series.get(number);
  }

  long timestampMs(int position) {
    return startMs + position * intervalMs;
  }

  Sample sample(int series, int position) {
    return Sample.of(timestampMs(position), value(series, position));
  }

  private static double value(int series, int position) {
    return isCounter(series)
        ? (position + 1L) * (1 + series % 97)
        : 100 + (series * 31L + position * 17L) % 101 / 2.0;
  }

  long number(int series, int position) {
    return (long) series * perSeries + position;
  }

  /** The series that has these labels, or -1. */
  int seriesOf(Map<String, String> read) {
    String meter = read.getOrDefault(METER, "");
    if (!meter.matches("\\d{1,9}")) {
      return -1;
    }
    int number = Integer.parseInt(meter);
    return number < series.size() && series.get(number).labels().equals(read) ? number : -1;
  }

  /** The position of a timestamp in its series, or -1 if there is no reading at that time. */
  int positionOf(long timestampMs) {
    long sinceStart = timestampMs - startMs;
    long position = sinceStart / intervalMs;
    return sinceStart < 0 || sinceStart % intervalMs != 0 || position >= perSeries
        ? -1
        : (int) position;
  }
}
