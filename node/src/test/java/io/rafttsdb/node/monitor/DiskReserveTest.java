package io.rafttsdb.node.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.testing.Integration;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a node keeps free on its disk. */
@Integration
final class DiskReserveTest {

  private static final Pattern RESERVE =
      Pattern.compile("^raft_tsdb_disk_reserve_bytes (\\S+)$", Pattern.MULTILINE);

  @TempDir private Path directory;

  /** On a small disk the reserve for 64 MiB of log would end writes long before time. */
  @Test
  void theReserveUsesTheActualSegmentSize() throws Exception {
    try (NodesInProcess node =
        new NodesInProcess(
            directory, 1, "storage.free-bytes-margin = 1MiB, storage.snapshot-log-bytes = 1MiB")) {
      node.startAll();

      Matcher reserve = RESERVE.matcher(node.get(0, "/metrics").body());

      assertThat(reserve.find()).isTrue();
      assertThat(Double.parseDouble(reserve.group(1))).isBetween(1e6, 16e6);
    }
  }
}
