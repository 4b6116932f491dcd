package io.rafttsdb.jepsen.history;

import io.rafttsdb.jepsen.history.History.Operation;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects the operations of all clients. Also writes each to a file, so that a record remains if
 * this process dies.
 */
public final class Recorder implements AutoCloseable {

  private final long beginNs = System.nanoTime();
  private final List<Operation> operations = new ArrayList<>();
  private final BufferedWriter file;

  public Recorder(Path file) throws IOException {
    this.file = Files.newBufferedWriter(file);
  }

  /** Nanoseconds since this recorder began. */
  public long nowNs() {
    return System.nanoTime() - beginNs;
  }

  /** Adds an operation that has just ended. */
  public synchronized void add(Operation operation) {
    operations.add(operation);
    try {
      file.write(line(operation));
    } catch (IOException e) {
      throw new UncheckedIOException("writing the history", e);
    }
  }

  private static String line(Operation operation) {
    return String.join(
            "\t",
            Long.toString(operation.startNs() / 1000),
            Long.toString(operation.endNs() / 1000),
            operation.client(),
            operation.outcome().toString(),
            operation.node(),
            operation.action().toString(),
            operation.note().replaceAll("\\s+", " "))
        + "\n";
  }

  public synchronized History history() {
    return new History(operations);
  }

  @Override
  public synchronized void close() throws IOException {
    file.close();
  }
}
