package io.rafttsdb.storage.model;

/**
 * The label of a series of deltas, whose samples each count what happened since the one before. To
 * the storage it is a label like any other, and with another value it means nothing.
 */
public final class Temporality {

  public static final String LABEL = "__temporality__";
  public static final String DELTA = "delta";

  private static final Labels OF_DELTAS = Labels.of(LABEL, DELTA);

  private Temporality() {}

  public static boolean isDelta(Labels labels) {
    return labels.contains(OF_DELTAS);
  }

  /** The labels of a series that is computed from this one, and so has no deltas. */
  public static Labels without(Labels labels) {
    return isDelta(labels) ? labels.without(LABEL) : labels;
  }
}
