package io.rafttsdb.node.admission;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class HeapPlanTest {

  private static final long MIB = 1 << 20;

  @ParameterizedTest
  @CsvSource({"64, 16", "512, 128", "1024, 256", "2048, 640", "4096, 1536", "65536, 28416"})
  void theHeadGetsItsShareOfTheHeap(long heapMiB, long headMiB) {
    assertThat(HeapPlan.headBytesMaxOf(heapMiB * MIB)).isEqualTo(headMiB * MIB);
  }

  @ParameterizedTest
  @ValueSource(longs = {256, 512, 600, 1024, 1500, 2048, 4096, 8192, 65536, 1 << 20})
  void allSharesFitIntoTheHeap(long heapMiB) {
    long heap = heapMiB * MIB;
    long head = HeapPlan.headBytesMaxOf(heap);
    HeapPlan plan = new HeapPlan(heap, head);
    assertThat(2 * head + plan.othersBytes() + plan.readBytesMax(head, 0, 0))
        .isLessThanOrEqualTo(heap);
    assertThat(head + plan.othersBytes() + plan.readBytesMax(0, 0, 0)).isLessThan(heap);
  }

  @Test
  void readsGetTheMemoryThatHeadsDoNotUse() {
    HeapPlan plan = new HeapPlan(4096 * MIB, 1536 * MIB);
    assertThat(plan.readBytesMax(100 * MIB, 0, 0)).isEqualTo(1424 * MIB);
    assertThat(plan.readBytesMax(1000 * MIB, 0, 0)).isEqualTo(960 * MIB);
    assertThat(plan.readBytesMax(9000 * MIB, 0, 0)).isEqualTo(256 * MIB);
  }

  @ParameterizedTest
  @CsvSource({"128, 40", "512, 64", "4096, 128"})
  void requestBodiesGetAShareOfASmallHeap(long heapMiB, long bodiesMiB) {
    HeapPlan plan = new HeapPlan(heapMiB * MIB, 16 * MIB);
    assertThat(plan.bodyBytes(128 * MIB, 20 * MIB)).isEqualTo(bodiesMiB * MIB);
  }

  @ParameterizedTest
  @CsvSource({"128, 20", "512, 32", "1024, 64", "8192, 64"})
  void oneBodyIsLimitedToHalfOfTheBodyMemory(long heapMiB, long bodyMiB) {
    HeapPlan plan = new HeapPlan(heapMiB * MIB, HeapPlan.headBytesMaxOf(heapMiB * MIB));
    assertThat(plan.bodyBytesEach(64 << 20)).isEqualTo((int) (bodyMiB * MIB));
  }

  @ParameterizedTest
  @CsvSource({"512, 2, 4", "512, 64, 4", "4096, 64, 21", "65536, 64, 128", "512, 1, 2"})
  void keptBuffersFitIntoTheHeap(long heapMiB, int processors, int buffers) {
    HeapPlan plan = new HeapPlan(heapMiB * MIB, 16 * MIB);
    assertThat(plan.keptBuffers(processors, 12 * MIB)).isEqualTo(buffers);
  }

  @ParameterizedTest
  @CsvSource({"128, 3", "256, 5", "1024, 5", "4096, 7", "65536, 19"})
  void allBackgroundJobsFitBesideTheRest(long heapMiB, int jobs) {
    long heap = heapMiB * MIB;
    HeapPlan plan = new HeapPlan(heap, HeapPlan.headBytesMaxOf(heap));
    assertThat(plan.backgroundJobs()).isEqualTo(jobs);
    long background = plan.backgroundBytesMax();
    long kept = plan.headBytesMax() + plan.othersBytes();
    assertThat(kept + background + plan.readBytesMax(0, 0, background)).isLessThan(heap);
  }

  @Test
  void aSmallHeapLendsReadsWhatNoJobUses() {
    HeapPlan plan = new HeapPlan(128 * MIB, 32 * MIB);
    assertThat(plan.readBytesMax(0, 0, 0)).isEqualTo(40 * MIB);
    assertThat(plan.readBytesMax(0, 0, 32 * MIB)).isEqualTo(16 * MIB);
  }

  @ParameterizedTest
  @ValueSource(longs = {10, 520, 1000, 5000, 50_000})
  void theFormulaOfTheManualHasRoomForAllShares(long headMiB) {
    long heap = (long) ((3.4 * headMiB + 0.8 * 1024) * MIB);
    HeapPlan plan = new HeapPlan(heap, HeapPlan.headBytesMaxOf(heap));
    long limit = headMiB * MIB * 10 / 7;
    long background = plan.backgroundBytesMax();
    assertThat(plan.headBytesMax()).isGreaterThan(limit);
    assertThat(2 * limit + plan.othersBytes() + background + 80 * MIB).isLessThan(heap / 8 * 7);
  }
}
