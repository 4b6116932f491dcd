package io.rafttsdb.node.ingest;

import java.util.Arrays;

/**
 * Compares the series of one message with stored label sets. Consecutive series usually come from
 * one target and differ in a label or two. The storage interns labels, so reference equality shows
 * which ones are unchanged; a run of those is compared in one piece with the previous series in the
 * message. For one thread.
 */
final class LabelComparison {

  private static final byte[][] NONE = {};

  private final SenderReader senders;

  // The last series that matched: its labels, their offsets in the message, and their end.
  private byte[][] before = NONE;
  private int[] startsBefore = {};

  private int[] starts = {};

  LabelComparison(SenderReader senders) {
    this.senders = senders;
  }

  /**
   * Returns where the series' labels end if they equal these and only samples follow, which rules
   * out a replica label; otherwise -1. The bytes of a matching series must not be changed
   * afterwards.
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
        // A series stored while the settings named another replica label may contain this one.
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
