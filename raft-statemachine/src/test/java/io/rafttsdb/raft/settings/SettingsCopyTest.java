package io.rafttsdb.raft.settings;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.Settings;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SettingsCopyTest {

  private static final Path RELEASED = Path.of("src/test/resources/io/rafttsdb/raft/settings");

  /** A copy that can't be read is ignored, so no archive would show that its form has changed. */
  @Test
  void theReleasedFileIsReadAndWrittenAlike(@TempDir Path directory) throws IOException {
    SettingsCopy copy = requireNonNull(SettingsCopy.read(RELEASED));
    copy.write(directory);

    assertThat(copy.index()).isEqualTo(116);
    assertThat(copy.settings().get(Settings.REPLICA_LABEL)).isEqualTo("__replica__");
    assertThat(directory.resolve("settings")).hasSameBinaryContentAs(RELEASED.resolve("settings"));
  }
}
