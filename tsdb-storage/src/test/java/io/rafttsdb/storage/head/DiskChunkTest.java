package io.rafttsdb.storage.head;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.head.HeadChunk.ChunkFacts;
import io.rafttsdb.storage.head.chunkfile.HeadChunkPlace;
import io.rafttsdb.testing.SeededTest;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** What one array says of chunks on disk, beside what went into it. */
class DiskChunkTest {

  private static final Encoding[] ENCODINGS = {
    Encoding.XOR, Encoding.HISTOGRAM, Encoding.FLOAT_HISTOGRAM
  };

  /** All that is known of a chunk without reading it. */
  private record Known(
      Encoding encoding, long samplesBefore, long minMs, long maxMs, long place, ChunkFacts facts) {

    static Known of(DiskChunk chunk) {
      return new Known(
          chunk.encoding(),
          chunk.samplesBefore(),
          chunk.minMs,
          chunk.closedMaxMs(),
          chunk.place,
          chunk.facts());
    }

    Known recounted(long more) {
      return new Known(encoding, samplesBefore + more, minMs, maxMs, place, facts);
    }
  }

  @SeededTest(55)
  void chunksAreReadAsTheyWerePacked(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<Known> known = series(random);
    MemoryChunk after = after(known, chain(known));

    assertThat(chunks(after)).isEqualTo(known);
    long more = random.nextLong(1L << 40);
    assertThat(chunks(after.recounted(more)))
        .isEqualTo(known.stream().map(each -> each.recounted(more)).toList());
  }

  @SeededTest(55)
  void unlinkingAChunkRemovesAllOlderOnes(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<Known> known = series(random);
    MemoryChunk after = after(known, chain(known));
    HeadChunk going = requireNonNull(after.previous());
    int kept = random.nextInt(known.size());
    for (int i = known.size() - 1; i > kept; i--) {
      going = requireNonNull(going.previous());
    }

    after.unlink(going);

    assertThat(chunks(after)).isEqualTo(known.subList(kept + 1, known.size()));
  }

  @SeededTest(55)
  void chunksCanBePrepended(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<Known> known = series(random);
    int older = random.nextInt(1, known.size() + 1);
    DiskChunk first = chain(known.subList(0, older));
    DiskChunk second = chain(known.subList(older, known.size()));
    MemoryChunk after = after(known, second);

    after.putBefore(requireNonNull(first));

    assertThat(chunks(after)).isEqualTo(known);
  }

  /** Chunks of one series, oldest first; any times, in order. */
  private static List<Known> series(SplittableRandom random) {
    List<Known> chunks = new ArrayList<>();
    long samples = random.nextLong(-1000, 1000);
    long endMs = random.nextLong(-1L << 40, 1L << 40);
    for (int left = random.nextInt(1, 12); left > 0; left--) {
      long minMs = endMs + random.nextLong(1, 1L << random.nextInt(1, 45));
      endMs = minMs + random.nextLong(1L << random.nextInt(1, 32));
      int count = random.nextInt(1, 1 << 16);
      int length = random.nextInt(1, 1 << random.nextInt(1, 27));
      chunks.add(
          new Known(
              ENCODINGS[random.nextInt(ENCODINGS.length)],
              samples,
              minMs,
              endMs,
              HeadChunkPlace.of(random.nextInt(1, Integer.MAX_VALUE), random.nextLong(1 << 30)),
              new ChunkFacts(count, length, random.nextInt())));
      samples += count;
    }
    return chunks;
  }

  private static @Nullable DiskChunk chain(List<Known> known) {
    DiskChunk last = null;
    for (Known each : known) {
      last =
          new DiskChunk(
              each.encoding,
              last,
              each.samplesBefore,
              each.minMs,
              each.maxMs,
              each.place,
              each.facts);
    }
    return last;
  }

  private static MemoryChunk after(List<Known> known, @Nullable DiskChunk before) {
    Known last = known.getLast();
    long samples = last.samplesBefore + last.facts.sampleCount();
    return new MemoryChunk(Encoding.XOR, before, samples, last.maxMs + 15_000, new byte[2]);
  }

  private static List<Known> chunks(MemoryChunk after) {
    List<Known> chunks = new ArrayList<>();
    for (HeadChunk each = after.previous(); each != null; each = each.previous()) {
      chunks.addFirst(Known.of((DiskChunk) each));
    }
    return chunks;
  }
}
