package io.rafttsdb.node.ingest.otlp;

import io.rafttsdb.node.ingest.RawRequest;
import java.util.List;
import java.util.stream.Stream;

/** Whole OTLP requests. */
public final class OtlpBodies {

  private OtlpBodies() {}

  /** A gauge with a point for each set of attributes, given as keys and texts in turn. */
  public static byte[] gauges(String name, List<String[]> attributes, long timestampMs) {
    RawRequest[] points =
        attributes.stream()
            .map(each -> OtlpRequest.number(timestampMs, 1, each))
            .toArray(RawRequest[]::new);
    return OtlpRequest.of(
        OtlpRequest.resource("service.name", "shop", "tenant", "y"),
        OtlpRequest.gauge(name, "", points));
  }

  /** A delta of 1 for each value of an attribute. */
  public static byte[] deltas(String name, long timestampMs, String key, String... values) {
    RawRequest[] points =
        Stream.of(values)
            .map(value -> OtlpRequest.number(timestampMs, 1, key, value))
            .toArray(RawRequest[]::new);
    return OtlpRequest.of(OtlpRequest.resource(), OtlpRequest.sum(name, "", 1, true, points));
  }

  /** Counters of one name and value that differ in the label n, of the service shop on h1. */
  public static byte[] counters(String name, int count, long timestampMs, double value) {
    RawRequest[] points = new RawRequest[count];
    for (int i = 0; i < count; i++) {
      points[i] = OtlpRequest.number(timestampMs, value, "n", Integer.toString(i));
    }
    return OtlpRequest.of(
        OtlpRequest.resource("service.name", "shop", "host.name", "h1"),
        OtlpRequest.sum(name, "", 2, true, points));
  }
}
