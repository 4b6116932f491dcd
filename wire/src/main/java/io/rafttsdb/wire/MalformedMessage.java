package io.rafttsdb.wire;

import java.io.IOException;

/** An invalid protobuf message or Snappy block; the text says where. Has no stack trace. */
public final class MalformedMessage extends IOException {
  private static final long serialVersionUID = 1L;

  public MalformedMessage(String message) {
    super(message);
  }

  @Override
  public synchronized Throwable fillInStackTrace() {
    return this; // senders may cause any number of them
  }
}
