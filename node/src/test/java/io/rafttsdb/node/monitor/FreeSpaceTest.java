package io.rafttsdb.node.monitor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.abort;

import io.rafttsdb.node.admission.DiskGauge.FreeSpace;
import io.rafttsdb.testing.Integration;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a real file system has left. */
@Integration
final class FreeSpaceTest {

  @TempDir Path directory;

  /** Others make files meanwhile, but not as many as it has bytes. */
  @Test
  void freeInodesMatchStat() throws Exception {
    if (!System.getProperty("os.name").equals("Linux")) {
      abort("inodes are counted on Linux");
    }
    Process stat = new ProcessBuilder("stat", "-f", "-c", "%c %d", directory.toString()).start();
    String[] told =
        new String(stat.getInputStream().readAllBytes(), StandardCharsets.US_ASCII)
            .strip()
            .split(" ", -1);
    long all = Long.parseLong(told[0]);
    long free = Long.parseLong(told[1]);
    long found = FreeSpace.of(directory).files();
    if (all == 0) {
      assertThat(found).isEqualTo(FreeSpace.UNBOUNDED);
    } else {
      assertThat(found).isBetween(free - all / 10, free + all / 10).isLessThanOrEqualTo(all);
    }
  }

  @Test
  void aMissingDirectoryHasNone() {
    assertThatThrownBy(() -> FreeSpace.of(directory.resolve("gone")).files())
        .isInstanceOf(IOException.class)
        .hasMessageContaining("gone");
  }
}
