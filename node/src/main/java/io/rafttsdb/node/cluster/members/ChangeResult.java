package io.rafttsdb.node.cluster.members;

/** How far a request to change the members, or the leader, has come. */
sealed interface ChangeResult {
  /** The result in words, for the operator. */
  String text();

  /** The requested state is reached, or already was. */
  record Done(String text) implements ChangeResult {}

  /** Still in progress; repeating the request reports how far it is. */
  record Underway(String text) implements ChangeResult {}

  /** Refused in the cluster's current state. */
  record Refused(String text) implements ChangeResult {}

  /** No member has that name. */
  record NoMember(String text) implements ChangeResult {}

  /** Not possible now, or the outcome is unknown; the request may be retried. */
  record NotNow(String text) implements ChangeResult {}

  /** This node is not the leader. */
  record LeaderElsewhere() implements ChangeResult {
    @Override
    public String text() {
      return "this node is not the leader";
    }
  }
}
