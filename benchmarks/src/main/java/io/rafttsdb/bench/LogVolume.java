package io.rafttsdb.bench;

import io.rafttsdb.testing.LiveFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Counts the log bytes written under a directory, including files that are deleted later. */
final class LogVolume {

  private static final long PERIOD_MS = 250;

  private final Path data;
  private final Contender contender;
  private final Map<Object, Long> sizes = new HashMap<>(); // by inode: a renamed file is the same
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("log-volume").daemon().factory());

  private LogVolume(Path data, Contender contender) {
    this.data = data;
    this.contender = contender;
  }

  static LogVolume watch(Path data, Contender contender) {
    LogVolume volume = new LogVolume(data, contender);
    var _ =
        volume.thread.scheduleWithFixedDelay(
            volume::look, PERIOD_MS, PERIOD_MS, TimeUnit.MILLISECONDS);
    return volume;
  }

  /** Ends the watch. Returns the bytes of all copies. */
  long bytes() {
    thread.close();
    look();
    return sizes.values().stream().mapToLong(Long::longValue).sum();
  }

  private void look() {
    List<Path> files;
    try {
      files = LiveFiles.below(data).stream().filter(contender::isLog).toList();
    } catch (IOException e) {
      return; // The directory does not exist yet, so the next poll tries again.
    }
    for (Path file : files) {
      try {
        Object inode = Files.getAttribute(file, "unix:ino");
        sizes.merge(inode, Files.size(file), Math::max);
      } catch (IOException e) {
        // deleted or renamed just now: it has been counted, or will be
      }
    }
  }
}
