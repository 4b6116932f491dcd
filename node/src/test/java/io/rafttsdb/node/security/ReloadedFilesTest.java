package io.rafttsdb.node.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ReloadedFilesTest {

  @TempDir Path directory;
  private boolean isReadable = true;

  private Path write(String text) throws IOException {
    return Files.writeString(directory.resolve("file"), text);
  }

  private ReloadedFiles<String> open() throws IOException {
    Path file = write("first");
    return new ReloadedFiles<>(
        List.of(file),
        _ -> {
          if (!isReadable) {
            throw new AccessDeniedException("file");
          }
          return Files.readString(file);
        });
  }

  @Test
  void aFileThatIsBeingWrittenIsNotLoaded() throws IOException {
    ReloadedFiles<String> files = open();
    for (String part : List.of("", "sec", "second")) {
      write(part);
      assertThat(files.check()).isFalse();
      assertThat(files.isPending()).isTrue();
    }
    assertThat(files.check()).isTrue();
    assertThat(files.get()).isEqualTo("second");
    assertThat(files.check() || files.isPending()).isFalse();
  }

  @Test
  void aFailedReloadKeepsThePreviousVersionAndIsRetried() throws IOException {
    ReloadedFiles<String> files = open();
    Files.delete(directory.resolve("file"));
    assertThat(files.check()).isFalse();
    assertThat(files.problem().orElseThrow()).contains("no such file");
    isReadable = false;
    write("second");
    assertThat(List.of(files.check(), files.check())).containsOnly(false);
    assertThat(files.get()).isEqualTo("first");
    assertThat(files.problem().orElseThrow()).contains("chown");

    isReadable = true;

    assertThat(files.check()).isTrue();
    assertThat(files.problem()).isEmpty();
  }
}
