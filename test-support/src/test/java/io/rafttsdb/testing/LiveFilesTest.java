package io.rafttsdb.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LiveFilesTest {

  @TempDir Path directory;

  @Test
  void filesThatStayAreListedWhileOthersComeAndGo() throws Exception {
    Path stays = Files.createFile(directory.resolve("stays"));
    FutureTask<Path> changes =
        new FutureTask<>(() -> {
          Path folder = directory.resolve("folder");
          for (int change = 0; change < 1_000; change++) {
            Files.delete(Files.createFile(Files.createDirectory(folder).resolve("file")));
            Files.delete(folder);
          }
          return folder;
        });
    Thread.ofPlatform().start(changes);

    do {
      assertThat(LiveFiles.below(directory)).contains(stays);
    } while (!changes.isDone());
    assertThat(changes.get()).doesNotExist();
  }

  @Test
  void aMissingDirectoryIsNotTakenForAnEmptyOne() {
    assertThatThrownBy(() -> LiveFiles.below(directory.resolve("missing")))
        .isInstanceOf(NoSuchFileException.class);
  }
}
