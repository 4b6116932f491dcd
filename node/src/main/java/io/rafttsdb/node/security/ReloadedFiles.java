package io.rafttsdb.node.security;

import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * A value read from files, and reloaded on access if one of them has changed. While they are
 * unreadable, the previous value stays in force. Thread-safe.
 */
final class ReloadedFiles<T> implements Supplier<T> {

  static final Duration CHECK_PERIOD = Duration.ofSeconds(5);

  @FunctionalInterface
  interface Reading<T> {
    T read() throws IOException;
  }

  private final List<Path> files;
  private final Reading<T> reading;
  private final LongSupplier nanos;
  private final ReentrantLock checking = new ReentrantLock();
  private volatile T value;
  private volatile long checkedNanos;
  private List<FileTime> times; // under the lock
  private String problem = ""; // under the lock; the last one logged

  ReloadedFiles(List<Path> files, Reading<T> reading, LongSupplier nanos) throws IOException {
    this.files = List.copyOf(files);
    this.reading = reading;
    this.nanos = nanos;
    this.checkedNanos = nanos.getAsLong();
    this.times = times();
    this.value = reading.read();
  }

  @Override
  public T get() {
    if (nanos.getAsLong() - checkedNanos >= CHECK_PERIOD.toNanos() && checking.tryLock()) {
      try {
        checkedNanos = nanos.getAsLong();
        reloadIfChanged();
      } finally {
        checking.unlock();
      }
    }
    return value;
  }

  private void reloadIfChanged() {
    try {
      List<FileTime> now = times();
      if (!now.equals(times)) {
        times = now; // before reading, so that a concurrent change is not missed
        value = reading.read();
        NodeSecurity.log.info("reloaded {}", files);
      }
      problem = "";
    } catch (IOException | RuntimeException e) {
      if (!problem.equals(FailureText.of(e))) {
        NodeSecurity.log.error(
            "reloading {} failed; keeping the previous version: {}", files, FailureText.of(e));
      }
      problem = FailureText.of(e);
    }
  }

  private List<FileTime> times() throws IOException {
    List<FileTime> found = new ArrayList<>();
    for (Path file : files) {
      found.add(Files.getLastModifiedTime(file));
    }
    return found;
  }
}
