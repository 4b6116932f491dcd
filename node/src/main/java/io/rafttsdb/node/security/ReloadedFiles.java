package io.rafttsdb.node.security;

import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A value read from files. While changed files can't be used, the previous value stays in force.
 * Thread-safe.
 */
final class ReloadedFiles<T> implements Supplier<T> {

  /** More than any of the readers accepts. */
  private static final int COMPARED_BYTES_MAX = 2 << 20;

  @FunctionalInterface
  interface Reading<T> {
    /** {@code present} is null at the start. */
    T read(@Nullable T present) throws IOException;
  }

  private final List<Path> files;
  private final Reading<T> reading;
  private volatile T value;
  private volatile String problem = "";
  private volatile List<ByteBuffer> loaded;
  private List<ByteBuffer> seen; // at the last check

  ReloadedFiles(List<Path> files, Reading<T> reading) throws IOException {
    this.files = List.copyOf(files);
    this.reading = reading;
    this.loaded = contents();
    this.seen = loaded;
    this.value = reading.read(null);
  }

  @Override
  public T get() {
    return value;
  }

  Optional<String> problem() {
    return Optional.of(problem).filter(text -> !text.isEmpty());
  }

  /**
   * Whether the files have changed since they were loaded, and nothing is known to be wrong. Reads
   * them.
   */
  boolean isPending() {
    try {
      return problem.isEmpty() && !contents().equals(loaded);
    } catch (IOException e) {
      return true;
    }
  }

  /**
   * Returns whether the value is new. Files count only once two checks have found the same bytes,
   * since half a users file would lock senders out. For one thread.
   */
  boolean check() {
    try {
      List<ByteBuffer> before = seen;
      seen = contents();
      if (seen.equals(loaded)) {
        problem = "";
      } else if (seen.equals(before)) {
        return reload();
      }
    } catch (IOException | RuntimeException e) {
      String text =
          e instanceof IOException failure ? NodeSecurity.explain(failure) : FailureText.of(e);
      if (!text.equals(problem)) {
        NodeSecurity.log.error(
            "reloading {} failed; keeping the previous version, and retrying: {}", files, text);
      }
      problem = text;
    }
    return false;
  }

  private boolean reload() throws IOException {
    T read = reading.read(value);
    if (!contents().equals(seen)) {
      return false;
    }
    value = read;
    loaded = seen;
    problem = "";
    NodeSecurity.log.info("reloaded {}", files);
    return true;
  }

  private List<ByteBuffer> contents() throws IOException {
    List<ByteBuffer> contents = new ArrayList<>();
    for (Path file : files) {
      try (InputStream in = Files.newInputStream(file)) {
        contents.add(ByteBuffer.wrap(in.readNBytes(COMPARED_BYTES_MAX)));
      }
    }
    return contents;
  }
}
