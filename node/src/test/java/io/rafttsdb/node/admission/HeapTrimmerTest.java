package io.rafttsdb.node.admission;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HeapTrimmerTest {
  private static final class HalvingHeap implements HeapTrimmer.Heap {
    long bytes = 400;
    int collections;
    Duration took = Duration.ZERO;
    Duration collectingPerRound = Duration.ZERO;
    private Duration collectingTime = Duration.ZERO;

    @Override
    public Duration collectingTime() {
      collectingTime = collectingTime.plus(collectingPerRound);
      return collectingTime;
    }

    @Override
    public long committedBytes() {
      return bytes;
    }

    @Override
    public Duration collect() {
      collections++;
      bytes = Math.max(100, bytes / 2);
      return took;
    }
  }

  private final HalvingHeap heap = new HalvingHeap();
  private boolean isSplitting;
  private final HeapTrimmer trimmer = new HeapTrimmer(heap, () -> isSplitting);

  private int collectionsIn(long rounds) {
    heap.collections = 0;
    for (long i = 0; i < rounds; i++) {
      var _ = trimmer.round();
    }
    return heap.collections;
  }

  @Test
  void collectsUntilTheSizeHasSettledAndAgainAfterABurst() {
    assertThat(collectionsIn(8)).isEqualTo(3);
    assertThat(collectionsIn(HeapTrimmer.SETTLED_PAUSE.dividedBy(HeapTrimmer.PAUSE))).isEqualTo(1);
    heap.bytes = 200;
    assertThat(collectionsIn(1)).isEqualTo(1);
  }

  @Test
  void aHeapThatKeepsGrowingBackIsTrimmedLessAndLessOften() {
    List<Integer> minutes = new ArrayList<>();
    for (int minute = 1; minute <= 35; minute++) {
      heap.bytes = 400;
      if (collectionsIn(1) == 1) {
        minutes.add(minute);
      }
    }
    assertThat(minutes).containsExactly(1, 3, 7, 15, 25, 35);

    assertThat(collectionsIn(2)).as("once the load has ended").isEqualTo(2);
    assertThat(heap.bytes).isEqualTo(100);
    heap.bytes = 400;
    assertThat(collectionsIn(1)).as("after a later burst").isEqualTo(1);
  }

  @Test
  void aHeapIsLeftAloneWhileItsCollectorIsBusy() {
    heap.collectingPerRound = Duration.ofSeconds(4);
    assertThat(collectionsIn(30)).isZero();
    heap.collectingPerRound = Duration.ofSeconds(2);
    assertThat(collectionsIn(1)).isEqualTo(1);
  }

  @Test
  void aLargeHeapIsCollectedRarely() {
    heap.took = Duration.ofMinutes(1);
    assertThat(trimmer.round()).isEqualTo(Duration.ofMinutes(20));
  }

  @Test
  void waitsForTheEndOfASplit() {
    isSplitting = true;
    assertThat(collectionsIn(3)).isZero();
    isSplitting = false;
    assertThat(collectionsIn(1)).isEqualTo(1);
  }
}
