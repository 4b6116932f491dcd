package io.rafttsdb.node.overload;

/**
 * The limits that a running node reports, from which the rows compute their sizes.
 *
 * @param readBytes memory for all reads
 * @param headBytes memory for the Head
 * @param bodyBytes the size of one request body
 * @param timeMs when the node started; the time of the newest samples in it
 */
record Limits(long readBytes, long headBytes, int bodyBytes, long timeMs) {

  static final int TIMES = 10;

  /** How many things of this size take ten times the limit. */
  static int tenTimes(long limit, long sizeEach) {
    return Math.toIntExact(Math.ceilDiv(TIMES * limit, sizeEach));
  }

  /** How many things of this size take ten times the memory for reads. */
  int tenTimesReadMemory(long bytesEach) {
    return tenTimes(readBytes, bytesEach);
  }

  long timeSeconds() {
    return timeMs / 1000;
  }
}
