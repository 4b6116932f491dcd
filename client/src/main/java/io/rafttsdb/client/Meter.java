package io.rafttsdb.client;

import java.util.Map;
import java.util.function.DoubleSupplier;

/**
 * A metric of a client or a writer about itself. Register it once with your metrics library;
 * reading the value is cheap and thread-safe.
 *
 * @param name in Prometheus's style, with the unit and {@code _total}
 * @param labels distinguish it from others of the same name
 * @param value supplies the current value
 */
public record Meter(
    String name, String help, Kind kind, Map<String, String> labels, DoubleSupplier value) {

  /** How the value moves. */
  public enum Kind {
    /** It only grows. */
    COUNTER,
    /** It rises and falls. */
    GAUGE
  }

  public Meter {
    labels = Map.copyOf(labels);
  }
}
