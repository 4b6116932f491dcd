package io.rafttsdb.jepsen.report;

/**
 * One fault of a run. Times are on the recorder's clock.
 *
 * @param group the fault's category
 * @param startNs when the injection began
 * @param healedNs when it was undone
 * @param recoveredNs when every node served again
 * @param outageNs longest time in between without an acknowledged write
 * @param failure why the round failed, or empty
 */
public record Round(
    String fault,
    String group,
    long startNs,
    long healedNs,
    long recoveredNs,
    long outageNs,
    String failure) {

  /** The group of a round that is not a fault, such as the final checks. */
  public static final String END = "END";

  public boolean isPassed() {
    return failure.isEmpty();
  }

  public boolean isFault() {
    return !group.equals(END);
  }

  Round withOutage(long longestNs) {
    return new Round(fault, group, startNs, healedNs, recoveredNs, longestNs, failure);
  }
}
