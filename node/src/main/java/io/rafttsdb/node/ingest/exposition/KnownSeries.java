package io.rafttsdb.node.ingest.exposition;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.List;

/**
 * Holds the series of a parser's current sample in the form that its caller needs, and remembers
 * that by the series' text, which saves parsing it again. The arguments are valid only during a
 * call.
 */
public interface KnownSeries {

  /**
   * The label that the type of the current family makes a number, which the parser normalizes. The
   * same text may so mean other labels with another bound.
   */
  enum Bound {
    NONE(""),
    BUCKET("le"),
    QUANTILE("quantile");

    @SuppressWarnings("ImmutableEnumChecker") // only compared
    private final byte[] label;

    Bound(String label) {
      this.label = label.getBytes(UTF_8);
    }

    boolean isLabel(byte[] name) {
      return Arrays.equals(name, label);
    }
  }

  /** Makes the series of this text the current one, if it was remembered. */
  boolean recall(Bound bound, byte[] line, int start, int end);

  /** Makes a parsed series the current one. Its labels are not checked for duplicates. */
  void set(List<Label> labels);

  /** Tells that this text always means the series that was just {@link #set}. */
  void remember(Bound bound, byte[] line, int start, int end);
}
