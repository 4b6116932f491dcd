package io.rafttsdb.raft.log;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/** The newest entries of a log, which a purge leaves for followers that are absent. */
public final class LogReserve {

  private LogReserve() {}

  /**
   * The last index that can be purged if closed segments of {@code bytes} are to stay, but none
   * that ended more than {@code age} before the log's last write; -1 if there is none. The files
   * tell, so that the answer holds after a restart too.
   *
   * @param directory Ratis's {@code current} directory of the group
   */
  public static long lastIndexBefore(Path directory, long bytes, Duration age) throws IOException {
    long left = bytes;
    long newestMs = 0;
    for (SegmentFile segment : SegmentFile.list(directory).reversed()) {
      File file = segment.path().toFile(); // gives zeros if it was renamed or deleted meanwhile
      long writtenMs = file.lastModified();
      newestMs = Math.max(newestMs, writtenMs);
      if (!segment.isOpen()) {
        if (left <= 0 || newestMs - writtenMs > age.toMillis()) {
          return segment.endIndex();
        }
        left -= file.length();
      }
    }
    return -1;
  }
}
