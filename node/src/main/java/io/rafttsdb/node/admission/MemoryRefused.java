package io.rafttsdb.node.admission;

import io.rafttsdb.node.admission.MemoryRefused.Kind;

/** The requested memory is not available. The message is for the user. Has no stack trace. */
public final class MemoryRefused extends RuntimeException {

  private static final long serialVersionUID = 1L;

  public enum Kind {
    /** Other requests hold the memory now. */
    TAKEN,
    /** The same on the nodes that have a shard which the request needs. */
    TAKEN_ELSEWHERE,
    /** More than one request may have. */
    TOO_LARGE
  }

  private final Kind kind;
  private final long neededBytes;

  MemoryRefused(Kind kind, long neededBytes, String message) {
    super(message, null, false, false);
    this.kind = kind;
    this.neededBytes = neededBytes;
  }

  public static MemoryRefused byOtherNodes(String message) {
    return new MemoryRefused(Kind.TAKEN_ELSEWHERE, 0, message);
  }

  public Kind kind() {
    return kind;
  }

  /** The size of the share including the refused amount; the request may need still more. */
  public long neededBytes() {
    return neededBytes;
  }
}
