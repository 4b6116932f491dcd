package io.rafttsdb.node.peer;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;

/** Fetches a remote file piece by piece as it is read. */
public final class PiecewiseStream extends InputStream {

  private final String file;
  private final long size;
  private final Source source;
  private long offset;
  private ByteBuffer piece = ByteBuffer.allocate(0);

  @FunctionalInterface
  public interface Source {
    byte[] pieceAt(long offset) throws IOException, InterruptedException;
  }

  public PiecewiseStream(String file, long size, Source source) {
    this.source = source;
    this.file = file;
    this.size = size;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
  }

  @Override
  public int read(byte[] into, int from, int length) throws IOException {
    if (!piece.hasRemaining()) {
      if (offset == size) {
        return -1;
      }
      fetch();
    }
    int count = Math.min(length, piece.remaining());
    piece.get(into, from, count);
    return count;
  }

  private void fetch() throws IOException {
    try {
      piece = ByteBuffer.wrap(source.pieceAt(offset));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while downloading " + file);
    }
    int length = piece.remaining();
    if (length == 0 || length > size - offset) {
      throw new IOException(
          "got "
              + length
              + " bytes of "
              + file
              + " from "
              + offset
              + " on, "
              + "expected 1 to "
              + (size - offset));
    }
    offset += length;
  }
}
