package io.rafttsdb.node.ingest;

import java.util.Arrays;

/**
 * Compares the series of one message with those that the storage has. Series that follow each other
 * are of one target and differ in a label or two. The storage shares the bytes of equal labels, so
 * that its references tell which; the labels between them are compared in one piece, with the
 * series before in the message. For one thread.
 */
final class LabelComparison {

  private static final byte[][] NONE = {};

  private final SenderReader senders;

  // The series before, if it was the same: where in the message each label begins, and the last
  // ends.
  private byte[][] before = NONE;
  private int[] startsBefore = {};

  private int[] starts = {};

  LabelComparison(SenderReader senders) {
    this.senders = senders;
  }

  /**
   * Where the labels end that a series begins with, if they are these and nothing but samples
   * follows, so that the series does not say who sent it; else -1. A series that is the same has to
   * stay as it is in the message.
   */
  int endOfSame(byte[] message, int start, int end, byte[][] labels) {
    if (starts.length <= labels.length) {
      starts = new int[2 * labels.length + 1];
    }
    int labelsEnd = compare(message, start, end, labels);
    if (labelsEnd < 0 || RawLabels.samplesEnd(message, labelsEnd, end) < end) {
      return -1;
    }
    starts[labels.length] = labelsEnd;
    int[] free = startsBefore;
    startsBefore = starts;
    starts = free;
    before = labels;
    return labelsEnd;
  }

  @SuppressWarnings("ReferenceEquality") // equal labels that are not shared are compared one by one
  private int compare(byte[] message, int start, int end, byte[][] labels) {
    int common = Math.min(labels.length, before.length);
    int at = start;
    int i = 0;
    while (i < labels.length && at >= 0) {
      if (i < common && labels[i] == before[i]) {
        int from = startsBefore[i];
        do {
          starts[i] = startsBefore[i] - from + at;
          i++;
        } while (i < common && labels[i] == before[i]);
        int length = startsBefore[i] - from;
        boolean isSame =
            length <= end - at
                && Arrays.equals(message, at, at + length, message, from, from + length);
        at = isSame ? at + length : -1;
      } else {
        // Series that were stored while the settings named another label may have the replica's.
        starts[i] = at;
        at =
            senders.isReplicaLabel(labels[i])
                ? -1
                : RawLabels.endOfSame(message, at, end, labels[i]);
        i++;
      }
    }
    return at;
  }
}
