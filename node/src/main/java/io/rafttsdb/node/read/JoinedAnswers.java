package io.rafttsdb.node.read;

import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.storage.api.FailureText;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** The other node's side of a {@link JoinedRead}. */
final class JoinedAnswers {
  private JoinedAnswers() {}

  static List<ByteArrayInputStream> requests(byte[] body) throws IOException {
    List<ByteArrayInputStream> requests = new ArrayList<>();
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(body));
    do {
      int length = in.available() < Short.BYTES ? Integer.MAX_VALUE : in.readUnsignedShort();
      if (length > in.available() || requests.size() == JoinedRead.PARTS_MAX) {
        throw new IOException("expected 1 to " + JoinedRead.PARTS_MAX + " whole parts");
      }
      requests.add(new ByteArrayInputStream(body, body.length - in.available(), length));
      in.skipNBytes(length);
    } while (in.available() > 0);
    return requests;
  }

  /** Runs each answer on a thread of its own. None writes any more once this has returned. */
  static void write(List<HttpReply.BodyWriter> answers, OutputStream out) throws IOException {
    List<Callable<Boolean>> tasks = new ArrayList<>();
    Shared shared = new Shared(out);
    for (HttpReply.BodyWriter answer : answers) {
      Chunks chunks = new Chunks(tasks.size(), shared);
      tasks.add(() -> {
        try (chunks) {
          answer.writeTo(chunks);
        }
        return true;
      });
    }
    try (ExecutorService threads =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("read-part").factory())) {
      for (Future<Boolean> each : threads.invokeAll(tasks)) {
        each.get();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the asker has left, or finds the parts incomplete
    } catch (ExecutionException e) {
      throw new IOException(FailureText.of(e), e);
    }
  }

  private record Shared(OutputStream out) {
    synchronized void chunk(int part, byte[] bytes, int offset, int length) throws IOException {
      out.write(new byte[] {(byte) part, (byte) (length >> Byte.SIZE), (byte) length});
      out.write(bytes, offset, length);
    }

    synchronized void flush() throws IOException {
      out.flush();
    }
  }

  private static final class Chunks extends OutputStream {
    private final int part;
    private final Shared shared;

    Chunks(int part, Shared shared) {
      this.part = part;
      this.shared = shared;
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      for (int done = 0; done < length; done += JoinedRead.BYTES_MAX) {
        shared.chunk(part, bytes, offset + done, Math.min(length - done, JoinedRead.BYTES_MAX));
      }
    }

    @Override
    public void flush() throws IOException {
      shared.flush();
    }

    @Override
    public void close() throws IOException {
      shared.chunk(part, new byte[0], 0, 0);
    }
  }
}
