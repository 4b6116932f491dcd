package io.rafttsdb.storage.head;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.CutResult;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.chunk.ChunkPointer;
import io.rafttsdb.storage.head.HeadGc.UnlinkedChunks;
import io.rafttsdb.storage.model.BucketLayout;
import io.rafttsdb.storage.model.BucketLayout.BucketSpans;
import io.rafttsdb.storage.model.IntegerHistogram;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram.CounterResetHint;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.testing.SeededTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * What garbage collection frees is there for whoever holds a state from before it, and for nobody
 * else.
 */
class HeadGcTest {

  private static final long RANGE_MS = 1000;
  private static final Settings WITH_WINDOW = new Settings(RANGE_MS, 3 * RANGE_MS);
  private static final Ulid PART = new Ulid(1, 1);

  @TempDir private Path directory;

  private static void appendFloat(Head head, String name, long timestampMs) {
    head.append(
        new SampleBatch.Builder().series(Labels.of("n", name)).sample(timestampMs, 1).build());
  }

  /** A histogram after a float begins another chunk. */
  private static void appendHistogram(Head head, String name, long timestampMs) {
    IntegerHistogram histogram =
        new IntegerHistogram(
            BucketLayout.exponential(0, 0, BucketSpans.of(0, 1), BucketSpans.NONE),
            CounterResetHint.UNKNOWN,
            1,
            0,
            0,
            new long[] {1},
            new long[0]);
    head.append(
        new SampleBatch.Builder()
            .series(Labels.of("n", name))
            .histogram(timestampMs, histogram)
            .build());
  }

  private static long countOf(HeadSnapshot snapshot, ImmutableHead part) throws IOException {
    long samples = 0;
    for (Iterator<ChunkSeries> all = snapshot.samples(part).series(); all.hasNext(); ) {
      for (ChunkPointer chunk : all.next().chunks()) {
        samples += chunk.load().sampleCount();
      }
    }
    return samples;
  }

  @Test
  void anOutOfOrderSampleTakesNoOtherFromASnapshot() throws IOException {
    Head head = new Head();
    head.configure(WITH_WINDOW);
    appendFloat(head, "ended", 100);
    appendHistogram(head, "ended", 200);
    appendFloat(head, "ended", 50);
    appendFloat(head, "goes on", 1600);
    head.publish(1);
    assertThat(head.cut(RANGE_MS, PART)).isInstanceOf(CutResult.Done.class);
    head.publish(2);
    try (HeadSnapshot snapshot = head.snapshot()) {
      ImmutableHead part = snapshot.state().parts().getFirst();
      head.forget(PART);
      for (int entry = 3; entry < 6; entry++) {
        head.publish(entry);
      }

      assertThat(countOf(snapshot, part)).isEqualTo(part.sampleCount()).isEqualTo(2);
    }
  }

  @Test
  void theHeadRetainsNothingFreedByGc() {
    HeadContents contents = new HeadContents(1 << 10, ChunkStore.MEMORY);
    Head head = new Head(contents, Head.NOTHING_PUBLISHED);
    head.configure(WITH_WINDOW);
    appendFloat(head, "m", 100);
    appendFloat(head, "m", 1600);
    head.cut(RANGE_MS, PART);
    head.publish(1);
    UnlinkedChunks before = contents.immutableHeads.unlinked();
    head.forget(PART);
    for (int entry = 2; entry < 5; entry++) {
      head.publish(entry);
    }

    HeadChunk newest = requireNonNull(requireNonNull(head.contents.table.series(1)).newest());
    assertThat(newest.previous()).isNull();
    assertThat(requireNonNull(before.before(1, newest)).minMs).isEqualTo(100);
    assertThat(contents.immutableHeads.unlinked().get(1)).isNull();
  }

  /** A Head of some series, of which some end for a while, some get samples late. */
  @SeededTest(16)
  void snapshotsKeepTheirImmutableHeads(long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    TestChunks chunks = random.nextBoolean() ? TestChunks.ON_DISK : TestChunks.IN_MEMORY;
    Deque<HeadSnapshot> snapshots = new ArrayDeque<>();
    Deque<Ulid> waiting = new ArrayDeque<>();
    try (Head head = new Head(chunks.store(directory.resolve("chunks")))) {
      head.configure(WITH_WINDOW);
      long nowMs = 0;
      for (int entry = 0; entry < 250; entry++) {
        nowMs += random.nextInt(100);
        append(head, random, nowMs);
        if (head.cut(Math.floorDiv(nowMs - RANGE_MS / 2, RANGE_MS) * RANGE_MS, new Ulid(2, entry))
            instanceof CutResult.Done(List<ImmutableHeadRange> ranges)) {
          ranges.forEach(range -> waiting.add(range.ulid()));
        }
        if (!waiting.isEmpty() && random.nextInt(8) == 0) {
          Ulid done = waiting.remove();
          head.built(done);
          head.forget(done);
        }
        head.publish(entry);
        int _ = random.nextInt(4) == 0 ? head.flushChunks() : 0;
        if (random.nextInt(20) == 0) {
          snapshots.add(head.snapshot());
        }
        if (snapshots.size() > 3) {
          try (HeadSnapshot held = snapshots.remove()) {
            check(held);
          }
        }
      }
      for (HeadSnapshot left : snapshots) {
        try (HeadSnapshot held = left;
            Head loaded = chunks.reread(held, directory.resolve("image-" + held.index()))) {
          check(held);
          assertThat(sampleCounts(loaded.published().parts()))
              .isEqualTo(sampleCounts(held.state().parts()));
        }
      }
    }
  }

  private static void append(Head head, SplittableRandom random, long nowMs) {
    for (int i = 0; i < 6; i++) {
      boolean isLate = random.nextInt(8) == 0;
      if (isLate || (nowMs / (RANGE_MS + 500) + i) % 3 > 0) {
        long timestampMs = nowMs - random.nextLong(isLate ? 2 * RANGE_MS : 1);
        if (random.nextInt(4) == 0) {
          appendHistogram(head, "" + i, timestampMs);
        } else {
          appendFloat(head, "" + i, timestampMs);
        }
      }
    }
  }

  private static void check(HeadSnapshot held) throws IOException {
    for (ImmutableHead part : held.state().parts()) {
      assertThat(countOf(held, part)).isEqualTo(part.sampleCount());
    }
  }

  private static List<Long> sampleCounts(List<ImmutableInOrderHead> parts) {
    return parts.stream().map(ImmutableHead::sampleCount).toList();
  }
}
