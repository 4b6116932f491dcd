package io.rafttsdb.node.rules.file;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A recording or alerting rule, as written in its file.
 *
 * @param name the recorded metric, or the alert name
 * @param expr PromQL, as written
 * @param forMs how long an alert is pending before it fires; 0: it fires at once
 * @param keepFiringForMs how long it keeps firing after its condition has ended
 * @param labels values are templates in alerts only
 * @param annotations templates; like both durations, for alerts only
 */
public record Rule(
    boolean isAlert,
    String name,
    String expr,
    long forMs,
    long keepFiringForMs,
    SortedMap<String, String> labels,
    SortedMap<String, String> annotations) {

  public Rule {
    if (forMs < 0 || keepFiringForMs < 0) {
      throw new IllegalArgumentException(
          "invalid rule durations: for " + forMs + " ms, keep_firing_for " + keepFiringForMs);
    }
    if (!isAlert && (forMs > 0 || keepFiringForMs > 0 || !annotations.isEmpty())) {
      throw new IllegalArgumentException(
          name + " is a recording rule, but has fields of an alerting rule");
    }
    labels = Collections.unmodifiableSortedMap(new TreeMap<>(labels));
    annotations = Collections.unmodifiableSortedMap(new TreeMap<>(annotations));
  }

  /** Why a rule has no results at a slot. */
  public static final class RuleFailure extends Exception {
    private static final long serialVersionUID = 1L;

    public RuleFailure(String message) {
      super(message, null, false, false);
    }
  }
}
