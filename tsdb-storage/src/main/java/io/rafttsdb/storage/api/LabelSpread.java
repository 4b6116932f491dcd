package io.rafttsdb.storage.api;

import java.util.List;

/**
 * How many series share the distinct labels of a Head. Each child of a split indexes every label
 * that one of its series has, so this decides how much a split adds.
 *
 * @param labels how many have 1 series, 2, up to 4, up to 8 and so on; the last class has no bound
 * @param bytes the length of them all
 */
public record LabelSpread(List<Long> labels, long bytes) {
  public static final LabelSpread NONE = new LabelSpread(List.of(), 0);
  public static final int CLASSES = 8;

  /** A postings list, a string, two arrays and places in two tables; without the text. */
  private static final long LABEL_BYTES = 176;

  /** What the shared labels of a series are usually counted as. */
  private static final long SERIES_CREDIT_BYTES = 220;

  public LabelSpread {
    labels = List.copyOf(labels);
  }

  /** Of a label with at least one series. */
  public static int classOf(int series) {
    return Math.min(CLASSES - 1, Integer.SIZE - Integer.numberOfLeadingZeros(series - 1));
  }

  /**
   * The heap that the indexes of so many shards would take beyond their {@link HeadStats#bytes}.
   * Those count each series as if it shared no label, which pays for about one distinct label.
   */
  public long uncountedBytes(long series, int shards) {
    double copies = 0;
    for (int i = 0; i < labels.size(); i++) {
      copies += labels.get(i) * shards * (1 - Math.pow(1 - 1.0 / shards, 1 << i));
    }
    long length = bytes / Math.max(1, labels.stream().mapToLong(each -> each).sum());
    long taken = Math.round(copies) * (LABEL_BYTES + 2 * length);
    return Math.max(0, taken - series * Math.max(SERIES_CREDIT_BYTES, length));
  }
}
