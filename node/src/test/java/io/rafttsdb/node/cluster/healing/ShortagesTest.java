package io.rafttsdb.node.cluster.healing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A returning node whose disk is nearly too small. */
final class ShortagesTest {

  @Test
  void aDownloadWaitsForAnotherShardsOnlyIfBothDoNotFit() {
    Shortages shortages = new Shortages(() -> 10);

    assertThat(shortages.roomOf(1).claim(8)).isTrue();
    assertThat(shortages.roomOf(2).claim(8)).isFalse();
    assertThat(shortages.roomOf(3).claim(2)).isTrue();
    assertThat(shortages.isAny()).as("a reason to give files up").isFalse();

    assertThat(shortages.roomOf(1).claim(0)).isTrue();
    assertThat(shortages.roomOf(2).claim(8)).isTrue();
  }

  @Test
  void onlyABackupWithFilesKeepsOldBlocksOnTheDisk(@TempDir Path storage) throws IOException {
    assertThat(SelfHealing.hasLocalBackups(storage)).isFalse();
    Files.createDirectories(storage.resolve("backups/staged.tmp"));
    assertThat(SelfHealing.hasLocalBackups(storage)).isFalse();
    Files.createDirectories(storage.resolve("backups/monday/block"));
    assertThat(SelfHealing.hasLocalBackups(storage)).isTrue();
  }
}
