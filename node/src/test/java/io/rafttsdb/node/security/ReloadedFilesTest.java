package io.rafttsdb.node.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ReloadedFilesTest {

  @TempDir Path directory;
  private final AtomicLong nanos = new AtomicLong();
  private long written;

  private void write(Path file, String text) throws IOException {
    Files.writeString(file, text);
    Files.setLastModifiedTime(file, FileTime.fromMillis(1000 * ++written));
  }

  private int afterAPause(ReloadedFiles<Integer> files) {
    nanos.addAndGet(ReloadedFiles.CHECK_PERIOD.toNanos());
    return files.get();
  }

  @Test
  void aFailedReloadKeepsThePreviousVersion() throws Exception {
    Path file = directory.resolve("number");
    ReloadedFiles.Reading<Integer> reading = () -> Integer.valueOf(Files.readString(file));
    assertThatThrownBy(() -> new ReloadedFiles<>(List.of(file), reading, nanos::get))
        .isInstanceOf(NoSuchFileException.class);
    write(file, "1");
    ReloadedFiles<Integer> files = new ReloadedFiles<>(List.of(file), reading, nanos::get);

    write(file, "2");
    assertThat(files.get()).as("before it looks again").isEqualTo(1);
    assertThat(afterAPause(files)).isEqualTo(2);
    write(file, "two");
    assertThat(afterAPause(files)).isEqualTo(2);
    Files.delete(file);
    assertThat(afterAPause(files)).isEqualTo(2);
    write(file, "3");
    assertThat(afterAPause(files)).isEqualTo(3);
  }
}
