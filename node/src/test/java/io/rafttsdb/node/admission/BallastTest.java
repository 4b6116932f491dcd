package io.rafttsdb.node.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.admission.DiskGauge.DiskState;
import io.rafttsdb.node.admission.DiskGauge.DiskState.Level;
import io.rafttsdb.node.admission.DiskGauge.FreeSpace;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A file that is there while there is room. */
final class BallastTest {

  private static final long RESERVE = 100L << 20;

  @TempDir Path directory;
  private long nowNanos = 5;

  private static DiskState left(long freeBytes) {
    return new DiskState(freeBytes, RESERVE, FreeSpace.UNBOUNDED, Level.ROOM);
  }

  @Test
  void theBallastIsDeletedOnAFullDiskAndRecreatedLater() throws Exception {
    Ballast ballast = new Ballast(directory, new Random(1), () -> nowNanos);
    Path file = directory.resolve(Ballast.NAME);
    long enough = RESERVE + Ballast.BYTES;
    ballast.adjust(left(enough));
    assertThat(file).doesNotExist();
    nowNanos += Ballast.ROOM_FIRST.toNanos();
    ballast.adjust(left(enough));
    assertThat(file).hasSize(Ballast.BYTES);

    ballast.adjust(left(Ballast.LEFT_BYTES_MIN));
    assertThat(file).exists();
    ballast.adjust(left(Ballast.LEFT_BYTES_MIN - 1));
    assertThat(file).doesNotExist();

    nowNanos += Ballast.ROOM_FIRST.toNanos() - 1;
    ballast.adjust(left(enough));
    assertThat(file).doesNotExist();
    nowNanos++;
    ballast.adjust(left(enough));
    assertThat(file).hasSize(Ballast.BYTES);
  }
}
