package io.rafttsdb.node.ingest;

import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import io.rafttsdb.wire.ProtoWriter.MessageTooLong;

/** A request of which nothing can be stored. The message is for the sender. Has no stack trace. */
public final class BadRequest extends Exception {
  private static final long serialVersionUID = 1L;

  private final int status;

  /** Whether only the length is wrong, so that the request may be stored in parts. */
  final boolean isTooLong;

  private BadRequest(int status, String message) {
    this(status, message, false);
  }

  private BadRequest(int status, String message, boolean isTooLong) {
    super(message, null, false, false);
    this.isTooLong = isTooLong;
    this.status = status;
  }

  public static BadRequest malformed(String message) {
    return new BadRequest(400, message);
  }

  public static BadRequest of(MalformedMessage e) {
    return malformed(String.valueOf(e.getMessage()));
  }

  public static BadRequest of(MessageTooLong e) {
    return tooLarge(e.bytes(), e.bytesMax());
  }

  public static BadRequest tooLarge(long decodedBytes, long bytesMax) {
    return new BadRequest(
        413,
        "the request decodes to "
            + decodedBytes
            + " bytes, which exceeds the limit of "
            + bytesMax
            + ": send fewer samples at a time",
        true);
  }

  static BadRequest tooMany(String what, int max) {
    return new BadRequest(
        413, "the request has more than " + max + " " + what + ": send fewer samples at a time");
  }

  static BadRequest tooManySenders(String label, int max) {
    return new BadRequest(
        413,
        "the request has more than "
            + max
            + " HA senders: the label "
            + label
            + " must name the server that sent a series, not the series");
  }

  /** For a shard message that another node routed by older or newer settings than this node's. */
  static BadRequest otherSettings() {
    return new BadRequest(503, "the cluster settings are being changed; retry the request");
  }

  /** For series that reach a shard which a split has sealed. */
  static BadRequest sealed() {
    return new BadRequest(503, "writes are paused while a shard is being split; retry the request");
  }

  public static BadRequest unsupported(String message) {
    return new BadRequest(415, message);
  }

  public int status() {
    return status;
  }
}
