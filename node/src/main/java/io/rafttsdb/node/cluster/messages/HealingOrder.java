package io.rafttsdb.node.cluster.messages;

/**
 * The leader's answer to the {@link HealingReport} with this ticket.
 *
 * @param reason why the node is not healed; otherwise empty
 */
public record HealingOrder(Action action, String reason, long ticket) {

  public enum Action {
    SET_NODE_ASIDE,
    SET_SHARDS_ASIDE,
    DELETE_OLD_FILES,
    WAIT,
    GIVE_UP
  }
}
