package io.rafttsdb.wire;

/** A message would exceed its writer's limit. Has no stack trace. */
public final class MessageTooLong extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final long bytes;
  private final int bytesMax;

  MessageTooLong(long bytes, int bytesMax) {
    super("a message of " + bytes + " bytes, expected at most " + bytesMax, null, false, false);
    this.bytes = bytes;
    this.bytesMax = bytesMax;
  }

  /** A lower bound on the size that the message would have had. */
  public long bytes() {
    return bytes;
  }

  public int bytesMax() {
    return bytesMax;
  }
}
