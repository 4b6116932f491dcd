package io.rafttsdb.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogReserveTest {

  @TempDir private Path directory;

  @ParameterizedTest(name = "{0} bytes or {1} minutes")
  @CsvSource({
    "100, 60, 29",
    "101, 60, 19",
    "300, 60, 9",
    "301, 60, -1",
    "9999, 2, 19",
    "9999, 0, 39"
  })
  void theSmallerOfSizeAndAgeIsKept(long bytes, int minutes, long purged) throws IOException {
    String[] names = {"log_0-9", "log_10-19", "log_20-29", "log_30-39", "log_inprogress_40"};
    for (int i = 0; i < names.length; i++) {
      Path segment = Files.write(directory.resolve(names[i]), new byte[100]);
      Files.setLastModifiedTime(segment, FileTime.fromMillis(Duration.ofMinutes(i + 1).toMillis()));
    }
    assertThat(LogReserve.lastIndexBefore(directory, bytes, Duration.ofMinutes(minutes)))
        .isEqualTo(purged);
  }
}
