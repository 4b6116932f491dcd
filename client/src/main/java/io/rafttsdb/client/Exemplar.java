package io.rafttsdb.client;

import java.util.Map;

/**
 * One of the observations behind a sample, with labels that identify it, such as a trace id.
 *
 * @param labels of the exemplar itself, of at most 128 characters in all
 * @param timestampMs milliseconds since 1970
 */
public record Exemplar(Map<String, String> labels, long timestampMs, double value) {

  public Exemplar {
    labels = Map.copyOf(labels);
  }
}
