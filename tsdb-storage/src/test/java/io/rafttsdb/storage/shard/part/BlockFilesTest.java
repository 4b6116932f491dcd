package io.rafttsdb.storage.shard.part;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BlockFilesTest {

  /** Background work retries after an IOException; any other exception ends the node. */
  @Test
  void aFileThatDisappearsDuringAWalkIsAnIoException(@TempDir Path directory) throws IOException {
    List<Path> files =
        List.of(Files.createFile(directory.resolve("a")), Files.createFile(directory.resolve("b")));

    assertThatThrownBy(() ->
            BlockFiles.walk(
                directory,
                path -> files.contains(path) && files.stream().allMatch(f -> f.toFile().delete())))
        .isInstanceOf(NoSuchFileException.class);
  }
}
