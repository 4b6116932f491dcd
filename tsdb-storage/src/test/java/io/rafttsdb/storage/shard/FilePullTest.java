package io.rafttsdb.storage.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.storage.api.DiskRoom;
import io.rafttsdb.storage.api.RateLimiter;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A file of another node, on a disk with more or less room. */
final class FilePullTest {

  private static final byte[] BYTES = {1, 2, 3, 4, 5};

  @TempDir Path directory;
  private long roomBytes;
  private final DiskRoom room =
      new DiskRoom() {
        @Override
        public long bytes() {
          return roomBytes;
        }

        @Override
        public long urgentBytes() {
          return Long.MAX_VALUE;
        }
      };
  private final FilePull pull = new FilePull(new RateLimiter(1 << 20, System::nanoTime), room);

  private void pullInto(Path file) throws IOException, InterruptedException {
    pull.pull(
        file,
        BYTES.length,
        offset -> new ByteArrayInputStream(BYTES, (int) offset, BYTES.length - (int) offset));
  }

  @Test
  void aDownloadKeepsTheWholeReserve() throws Exception {
    Path file = directory.resolve("file");
    roomBytes = 4;
    assertThatThrownBy(() -> pullInto(file))
        .hasMessageContaining("not enough disk space for 5 bytes");
    assertThat(file).doesNotExist();

    Files.write(file, new byte[] {1, 2}); // of an earlier pull: less lacks
    pullInto(file);
    assertThat(file).hasBinaryContent(BYTES);
  }

  @Test
  void aDownloadStopsWhenOthersHaveTakenItsRoom() {
    Path file = directory.resolve("file");
    roomBytes = BYTES.length;
    assertThatThrownBy(() ->
            pull.pull(
                file,
                BYTES.length,
                _ -> {
                  roomBytes = 0;
                  return new ByteArrayInputStream(BYTES);
                }))
        .hasMessageContaining("not enough disk space");
    assertThat(file).isEmptyFile();
  }

  /** Linux would report a second fsync as a success. Forcing a device file fails there. */
  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs a file whose fsync fails")
  void aFileWhoseFsyncFailedIsDownloadedAgain() throws Exception {
    roomBytes = BYTES.length;
    Path file = Files.createSymbolicLink(directory.resolve("unforced"), Path.of("/dev/null"));
    assertThatThrownBy(() -> pullInto(file)).isInstanceOf(IOException.class);
    pullInto(file);
    assertThat(file).hasBinaryContent(BYTES);
  }
}
