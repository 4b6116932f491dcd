package io.rafttsdb.node.read;

import io.rafttsdb.storage.api.FailureText;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One request that reads several shards of a node. Each shard's thread offers its own request, and
 * reads its own answer. The answers arrive in interleaved chunks, and the threads take turns at the
 * connection, so nothing is buffered. Thread-safe.
 */
final class JoinedRead {
  static final String PARAMETER = "joined";

  /** Twice as many as a node should have. */
  static final int PARTS_MAX = 32;

  /** Of a part's request, and of a chunk. */
  static final int BYTES_MAX = 0xffff;

  interface Connector {
    InputStream send(byte[] body) throws IOException, InterruptedException;
  }

  private final Connector connector;
  private final List<Part> parts = new ArrayList<>();

  // Guarded by this.
  private final List<Part> offered = new ArrayList<>();
  private boolean isBusy;
  private @Nullable IOException failure;

  // Owned by the thread that has set isBusy.
  private @Nullable DataInputStream in;
  private @Nullable Part current;
  private int chunkLeft;

  JoinedRead(int count, Connector connector) {
    this.connector = connector;
    for (int i = 0; i < count; i++) {
      parts.add(new Part());
    }
  }

  Part part(int number) {
    return parts.get(number);
  }

  /**
   * Waits until the connection has nothing before this part's next bytes that another will read.
   */
  private synchronized void takeTurn(Part part) throws IOException, InterruptedException {
    while (failure == null && (isBusy || !isDue(part))) {
      wait();
    }
    if (failure != null) {
      throw failure;
    }
    isBusy = true;
  }

  private boolean isDue(Part part) {
    return in == null
        ? parts.stream().allMatch(each -> each.isClosed || offered.contains(each))
        : current == null || current.equals(part) || current.isClosed;
  }

  private synchronized void endTurn(@Nullable IOException problem) {
    isBusy = false;
    failure = problem;
    notifyAll();
  }

  /**
   * One step at the connection. Returns how many bytes it has read for the part, or -1 at the
   * part's end.
   */
  private int step(Part part, byte[] bytes, int offset, int length)
      throws IOException, InterruptedException {
    if (in == null) {
      in = new DataInputStream(connector.send(body()));
    }
    if (current == null) {
      int number = in.readUnsignedByte();
      if (number >= offered.size()) {
        throw new IOException("the response has a part " + number + " that was not asked for");
      }
      current = offered.get(number);
      chunkLeft = in.readUnsignedShort();
      return 0;
    }
    boolean isOwn = current.equals(part);
    if (chunkLeft == 0) {
      current.hasEnded = true;
      current = null;
      // Reading to the end lets the connection be reused.
      if (offered.stream().allMatch(each -> each.hasEnded) && in.read() >= 0) {
        throw new IOException("the response continues after its last part");
      }
      return isOwn ? -1 : 0;
    }
    int count = isOwn ? Math.min(length, chunkLeft) : chunkLeft;
    if (isOwn) {
      in.readFully(bytes, offset, count);
    } else {
      in.skipNBytes(count);
    }
    chunkLeft -= count;
    current = chunkLeft == 0 ? null : current;
    return isOwn ? count : 0;
  }

  private byte[] body() {
    ByteBuffer body =
        ByteBuffer.allocate(
            offered.stream().mapToInt(each -> Short.BYTES + each.request.length).sum());
    offered.forEach(each -> body.putShort((short) each.request.length).put(each.request));
    return body.array();
  }

  private synchronized void close(Part part) {
    part.isClosed = true;
    notifyAll();
    if (parts.stream().allMatch(each -> each.isClosed) && in != null) {
      try {
        in.close();
      } catch (IOException e) {
        failure = e;
      }
    }
  }

  /**
   * One shard's answer, for one thread. The request is sent once every part is offered or closed.
   */
  final class Part extends InputStream {
    private byte[] request = {};
    private boolean isClosed;
    private boolean hasEnded;

    /** False, and closes this part, if the request is too long to be joined. */
    boolean offer(byte[] own) {
      if (own.length > BYTES_MAX) {
        close();
        return false;
      }
      synchronized (JoinedRead.this) {
        request = own;
        offered.add(this);
        JoinedRead.this.notifyAll();
      }
      return true;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      try {
        int count = hasEnded ? -1 : 0;
        while (count == 0 && length > 0) {
          count = inTurn(bytes, offset, length);
        }
        return count;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while reading the response");
      }
    }

    private int inTurn(byte[] bytes, int offset, int length)
        throws IOException, InterruptedException {
      takeTurn(this);
      try {
        int count = step(this, bytes, offset, length);
        endTurn(null);
        return count;
      } catch (IOException | InterruptedException | RuntimeException | Error e) {
        endTurn(e instanceof IOException broken ? broken : new IOException(FailureText.of(e), e));
        throw e;
      }
    }

    @Override
    public void close() {
      JoinedRead.this.close(this);
    }
  }
}
