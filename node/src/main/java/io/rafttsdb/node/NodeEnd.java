package io.rafttsdb.node;

/** Why a node shuts down. The reason is shown to the operator. */
public record NodeEnd(Kind kind, String reason) {

  /** The parent process that started this node has exited. */
  public static final NodeEnd PARENT_ENDED =
      new NodeEnd(Kind.ASKED, "the process that started this node has ended");

  public enum Kind {
    /** The shutdown was requested. */
    ASKED,
    /** The node is a member, but can't start from its data directory. */
    START_REFUSED,
    /** The node is a member, but failed to start; a retry may succeed. */
    START_FAILED,
    /** The disk is so full that a write to the log could fail. */
    DISK_FULL
  }
}
