package io.rafttsdb.node.read;

import io.rafttsdb.node.api.ApiError;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Cuts an answer into checksummed frames, so that heartbeats and an error can come at any point.
 * One thread at a time writes; another may call {@link #heartbeat}.
 */
final class FrameOutput extends OutputStream {

  static final int PAYLOAD_BYTES_MAX = 16 << 10;

  /** Type, length of the payload, and CRC-32C of type and payload. */
  static final int HEADER_BYTES = 1 + Short.BYTES + Integer.BYTES;

  /** A part of the answer. An empty one is a heartbeat. */
  static final byte DATA = 1;

  /** The answer is complete; has the number of its bytes. */
  static final byte END = 2;

  /** A {@link ReplicaMiss}. */
  static final byte MISS = 3;

  /** An {@link ApiError} that every replica would give. */
  static final byte ERROR = 4;

  /** A character takes up to three bytes. */
  private static final int MESSAGE_CHARS_MAX = PAYLOAD_BYTES_MAX / 4;

  private final OutputStream out;
  private final byte[] buffer = new byte[PAYLOAD_BYTES_MAX];
  private int buffered;
  private long sentBytes;
  private boolean hasFailed;
  private boolean isClosed; // guarded by this

  FrameOutput(OutputStream out) {
    this.out = out;
  }

  static int checksum(byte type, byte[] payload, int length) {
    CRC32C crc = new CRC32C();
    crc.update(type);
    crc.update(payload, 0, length);
    return (int) crc.getValue();
  }

  @Override
  public void write(int value) throws IOException {
    if (buffered == buffer.length) {
      drain();
    }
    buffer[buffered++] = (byte) value;
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    for (int done = 0; done < length; ) {
      if (buffered == buffer.length) {
        drain();
      }
      int part = Math.min(length - done, buffer.length - buffered);
      System.arraycopy(bytes, offset + done, buffer, buffered, part);
      buffered += part;
      done += part;
    }
  }

  private void drain() throws IOException {
    frame(DATA, buffer, buffered);
    sentBytes += buffered;
    buffered = 0;
  }

  synchronized void heartbeat() throws IOException {
    if (!isClosed) {
      frame(DATA, buffer, 0);
      out.flush();
    }
  }

  void end() throws IOException {
    drain();
    new WireWriter(this).number(sentBytes);
    frame(END, buffer, buffered);
  }

  void fail(ReplicaMiss miss) throws IOException {
    fail(MISS, miss.kind(), String.valueOf(miss.getMessage()));
  }

  void fail(ApiError error) throws IOException {
    fail(ERROR, error.type(), String.valueOf(error.getMessage()));
  }

  boolean hasFailed() {
    return hasFailed;
  }

  private void fail(byte type, Enum<?> kind, String message) throws IOException {
    hasFailed = true;
    buffered = 0;
    new WireWriter(this)
        .constant(kind)
        .text(message.substring(0, Math.min(message.length(), MESSAGE_CHARS_MAX)));
    frame(type, buffer, buffered);
  }

  private synchronized void frame(byte type, byte[] payload, int length) throws IOException {
    isClosed |= type != DATA;
    out.write(
        ByteBuffer.allocate(HEADER_BYTES)
            .put(type)
            .putShort((short) length)
            .putInt(checksum(type, payload, length))
            .array());
    out.write(payload, 0, length);
  }

  /** Ends the heartbeats, and leaves the underlying stream open. */
  @Override
  public synchronized void close() {
    isClosed = true;
  }
}
