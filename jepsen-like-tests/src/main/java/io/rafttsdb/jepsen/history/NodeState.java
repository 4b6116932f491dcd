package io.rafttsdb.jepsen.history;

/**
 * The status that a node reported at one moment.
 *
 * @param role as reported, or {@code silent} if it did not answer, or {@code down} if it was not
 *     running
 * @param ready whether it can serve
 * @param clockOffsetMs the node's estimate of how far its clock is ahead of the others; 0 if
 *     unknown
 */
public record NodeState(
    String node,
    long atNs,
    String role,
    long term,
    long appliedIndex,
    boolean ready,
    long clockOffsetMs) {

  public static NodeState without(String node, long atNs, String role) {
    return new NodeState(node, atNs, role, -1, -1, false, 0);
  }

  public boolean leads() {
    return role.equals("leader") && ready;
  }
}
