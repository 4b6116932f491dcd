package io.rafttsdb.node.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.admission.HeapWatchdog.HeapUse;
import io.rafttsdb.node.admission.HeapWatchdog.Progress;
import java.lang.ref.Reference;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class HeapWatchdogTest {

  private static final long MIB = 1 << 20;

  private final List<String> told = new ArrayList<>();

  private boolean look(double use, Progress progress) {
    return new HeapWatchdog(() -> use, 256 * MIB, () -> progress, told::add).check();
  }

  @Test
  void dataThatExceedsTheHeapIsReported() {
    assertThat(look(0.95, new Progress(120 * MIB, 0.8, false))).isTrue();
    assertThat(told)
        .singleElement()
        .asString()
        .contains("heap of 256 MiB", "about 600 MiB", "-Xmx600m");
  }

  @Test
  void beforeTheLogIsReadTwiceTheHeapIsAdvised() {
    assertThat(look(0.95, new Progress(0, 1, false))).isTrue();
    assertThat(told).singleElement().asString().contains("-Xmx512m");
  }

  @Test
  void aFullCollectionShowsWhatIsLive() {
    HeapUse use = HeapUse.ofThisProcess();
    byte[] live = new byte[(int) (32 * MIB)];
    try {
      System.gc();
    } finally {
      Reference.reachabilityFence(live);
    }
    assertThat(use.afterCollection())
        .isStrictlyBetween((double) live.length / Runtime.getRuntime().maxMemory(), 1.0);
  }

  @Test
  void aFullCollectionBeforeTheWatchDoesNotCount() {
    System.gc();
    assertThat(HeapUse.ofThisProcess().afterCollection()).isZero();
  }

  @Test
  void aHeapWithRoomIsWatchedUntilAllIsLoaded() {
    assertThat(look(0.8, new Progress(120 * MIB, 0.8, false))).isFalse();
    assertThat(look(0.95, new Progress(120 * MIB, 1, true))).isTrue();
    assertThat(told).isEmpty();
  }
}
