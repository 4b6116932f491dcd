package io.rafttsdb.node.read;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.storage.model.RequestBudget;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.atomic.LongAdder;

/**
 * The answer within the frames of a {@link FrameOutput}. It ends only at an intact last frame; a
 * connection that ends anywhere else causes an IOException. Not thread-safe.
 */
final class FrameInput extends InputStream {

  private final InputStream in;
  private final LongAdder receivedBytes;
  private final byte[] header = new byte[FrameOutput.HEADER_BYTES];
  private final byte[] payload = new byte[FrameOutput.PAYLOAD_BYTES_MAX];
  private RequestBudget deadline;
  private int position;
  private int limit;
  private long answerBytes;
  private boolean hasEnded;

  /** Checks the deadline before each frame. */
  FrameInput(InputStream in, RequestBudget deadline, LongAdder receivedBytes) {
    this.in = in;
    this.deadline = deadline;
    this.receivedBytes = receivedBytes;
  }

  /** The time for sending a response does not count against the read's timeout. */
  void liftDeadline() {
    deadline = RequestBudget.UNLIMITED;
  }

  @Override
  public int read() throws IOException {
    return hasMore() ? payload[position++] & 0xff : -1;
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    if (!hasMore()) {
      return -1;
    }
    int part = Math.min(length, limit - position);
    System.arraycopy(payload, position, bytes, offset, part);
    position += part;
    return part;
  }

  private boolean hasMore() throws IOException {
    while (position == limit && !hasEnded) {
      deadline.checkDeadline();
      readFrame();
    }
    return !hasEnded;
  }

  private void readFrame() throws IOException {
    fill(header, header.length);
    ByteBuffer fields = ByteBuffer.wrap(header);
    byte type = fields.get();
    int length = Short.toUnsignedInt(fields.getShort());
    if (length > payload.length) {
      throw new IOException("a frame of " + length + " bytes is too long");
    }
    fill(payload, length);
    receivedBytes.add(header.length + (long) length);
    if (fields.getInt() != FrameOutput.checksum(type, payload, length)) {
      throw new IOException("a frame has a wrong checksum");
    }
    if (type == FrameOutput.DATA) {
      position = 0;
      limit = length;
      answerBytes += length;
    } else {
      readLast(type, new WireReader(Arrays.copyOf(payload, length), RequestBudget.UNLIMITED));
    }
  }

  private void readLast(byte type, WireReader last) throws IOException {
    if (in.read() >= 0) { // reading to the end also lets the connection be reused
      throw new IOException("the response continues after its last frame");
    }
    switch (type) {
      case FrameOutput.END -> {
        if (last.number() != answerBytes) {
          throw new IOException("frames are missing from the response");
        }
        hasEnded = true;
      }
      case FrameOutput.MISS ->
          throw new ReplicaMiss(last.constant(ReplicaMiss.Kind.class), last.text());
      case FrameOutput.ERROR -> {
        deadline.checkDeadline(); // this node knows which limit to name in a timeout
        throw new ApiError(last.constant(ApiError.Type.class), last.text()).unchecked();
      }
      default -> throw new IOException("unknown frame type " + type);
    }
  }

  private void fill(byte[] bytes, int length) throws IOException {
    if (in.readNBytes(bytes, 0, length) < length) {
      throw new EOFException("the response ended before its last frame");
    }
  }
}
