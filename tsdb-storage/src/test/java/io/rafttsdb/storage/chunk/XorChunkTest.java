package io.rafttsdb.storage.chunk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.storage.block.merge.Sample;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleCursor.FloatRun;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.testing.SeededTest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class XorChunkTest {

  private static final long[] ODD_BITS = {
    Samples.STALE,
    Samples.NAN,
    0x7ff8000000000000L,
    0xfff8000000000000L,
    0x7ff0000000000001L,
    0x7fffffffffffffffL,
    0xffffffffffffffffL,
    Double.doubleToRawLongBits(Double.POSITIVE_INFINITY),
    Double.doubleToRawLongBits(Double.NEGATIVE_INFINITY),
    Double.doubleToRawLongBits(-0.0),
    0,
    1,
    Long.MIN_VALUE + 1,
    Double.doubleToRawLongBits(1.0),
  };

  private static final long[] ODD_DODS = {
    0,
    1,
    -1,
    8191,
    8192,
    8193,
    -8191,
    -8192,
    65535,
    65536,
    65537,
    -65535,
    -65536,
    524287,
    524288,
    524289,
    -524287,
    -524288,
    Integer.MAX_VALUE,
    Long.MAX_VALUE,
    Long.MIN_VALUE,
  };

  @Test
  void writesThePrometheusBytesOfTheFormatFacts() {
    XorWriter writer = new XorWriter();
    writer.append(1_700_000_000_000L, Double.doubleToRawLongBits(1.0));
    writer.append(1_700_000_015_007L, Double.doubleToRawLongBits(3.0));

    assertThat(HexFormat.of().formatHex(writer.toBytes()))
        .isEqualTo("0002" + "80a0abfef962" + "3ff0000000000000" + "9f75" + "c267ff80");
  }

  @SeededTest(72)
  void returnsWhatItWasGiven(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    int count = random.nextInt(1, 400);
    long[] times = times(random, count);
    long[] bits = values(random, count);
    XorWriter writer = new XorWriter();
    for (int i = 0; i < count; i++) {
      writer.append(times[i], bits[i]);
    }

    byte[] chunk = writer.toBytes();
    assertThat(XorReader.countOf(chunk)).isEqualTo(count);
    XorReader exact = new XorReader(chunk, count);
    assertSamples(exact, times, bits, count);
    assertThat(exact.bitLength()).isEqualTo(writer.bitLength());
    XorReader inRuns = new XorReader(chunk, count);
    assertThat(Sample.restInRuns(inRuns, random.split()))
        .isEqualTo(Sample.rest(new XorReader(chunk, count)));
    assertThat(inRuns.bitLength()).isEqualTo(writer.bitLength());
  }

  @SeededTest(72)
  void whatWasWrittenStaysWhileTheChunkGrows(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    int count = 300;
    long[] times = times(random, count);
    long[] bits = values(random, count);
    XorWriter writer = new XorWriter();
    byte[][] arrays = new byte[count][];
    byte[][] chunks = new byte[count][];
    int[] bitLengths = new int[count];
    for (int i = 0; i < count; i++) {
      writer.append(times[i], bits[i]);
      arrays[i] = writer.array();
      chunks[i] = writer.toBytes();
      bitLengths[i] = writer.bitLength();
    }

    for (int i = 0; i < count; i++) {
      assertSamples(new XorReader(arrays[i], i + 1), times, bits, i + 1);
      byte[] later = Arrays.copyOf(arrays[i], XorWriter.sizeBytes(bitLengths[i]));
      XorWriter.endAt(later, bitLengths[i], i + 1);
      assertThat(later).isEqualTo(chunks[i]);
    }
  }

  @SeededTest(72)
  void arbitraryBytesGiveSamplesOrCorruptChunk(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    byte[] bytes = new byte[random.nextInt(0, 200)];
    random.nextBytes(bytes);
    int count = random.nextInt(1, 300);
    XorReader reader = new XorReader(bytes, count);
    int read = 0;
    try {
      while (reader.next()) {
        read++;
      }
      assertThat(read).isEqualTo(count);
    } catch (CorruptChunk e) {
      assertThat(e).hasMessageContaining("sample " + (read + 1) + " of " + count);
    }
  }

  /** The chunks are cut short at random, and what follows them in the buffer is never read. */
  @SeededTest(72)
  void aBufferGivesWhatTheChunkAloneGives(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    ChunkBuffer buffer = new ChunkBuffer();
    for (int round = 0; round < 5; round++) {
      XorWriter writer = new XorWriter();
      for (int i = random.nextInt(1, 700); i > 0; i--) {
        writer.append(
            writer.count() * 1000L + random.nextInt(2), random.nextLong() >>> random.nextInt(64));
      }
      byte[] whole = writer.toBytes();
      byte[] chunk =
          Arrays.copyOf(
              whole, random.nextBoolean() ? whole.length : random.nextInt(2, whole.length));
      int start = random.nextInt(30);
      byte[] array = buffer.array(start + chunk.length);
      Arrays.fill(array, (byte) (random.nextBoolean() ? 0xff : 0));
      System.arraycopy(chunk, 0, array, start, chunk.length);

      assertThat(outcome(ChunkBuffer.xorSamples(array, start, start + chunk.length)))
          .isEqualTo(outcome(new XorReader(chunk, writer.count())));
    }
  }

  private static List<Object> outcome(SampleCursor samples) {
    FloatRun run = new FloatRun(1000);
    String end =
        end(() -> assertThat(samples.next() && samples.addTo(run, Long.MAX_VALUE)).isFalse());
    return List.of(
        end,
        run.count(),
        Arrays.toString(Arrays.copyOf(run.timesMs(), run.count())),
        Arrays.toString(Arrays.copyOf(run.valueBits(), run.count())));
  }

  @SeededTest(72)
  void arbitraryBytesGiveTheSameInRuns(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    byte[] bytes = new byte[random.nextInt(0, 200)];
    random.nextBytes(bytes);
    if (random.nextBoolean()) {
      Arrays.fill(bytes, Math.min(12, bytes.length), bytes.length, (byte) random.nextInt());
    }
    int count = random.nextInt(1, 300);
    XorReader reader = new XorReader(bytes, count);
    List<Sample> samples = new ArrayList<>();
    FloatRun run = new FloatRun(count);

    String end =
        end(() -> {
          while (reader.next()) {
            samples.add(Sample.at(reader));
          }
        });
    XorReader again = new XorReader(bytes, count);
    String endOfRun =
        end(() -> assertThat(again.next() && again.addTo(run, Long.MAX_VALUE)).isFalse());
    assertThat(endOfRun).isEqualTo(end);
    assertThat(run.count()).isEqualTo(samples.size());
    for (int i = 0; i < run.count(); i++) {
      assertThat(Sample.of(run.timestampMs(i), run.valueBits(i))).isEqualTo(samples.get(i));
    }
  }

  @SeededTest(20)
  void aSeekEndsWhereSteppingDoes(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    XorWriter writer = new XorWriter();
    long timeMs = 0;
    for (int i = 0; i < 120; i++) {
      timeMs += 15_000L + (random.nextBoolean() ? 0 : random.nextInt(1 << random.nextInt(22)));
      writer.append(timeMs, random.nextInt(4) == 0 ? random.nextLong() : random.nextInt(3));
    }
    XorReader stepping = new XorReader(writer.toBytes(), 120);
    XorReader seeking = new XorReader(writer.toBytes(), 120);
    while (stepping.next()) {
      if (random.nextInt(8) == 0) {
        assertThat(seeking.seek(stepping.timestampMs() - random.nextInt(2))).isTrue();
        assertThat(seeking.timestampMs()).isEqualTo(stepping.timestampMs());
        assertThat(seeking.valueBits()).isEqualTo(stepping.valueBits());
      }
    }
    assertThat(seeking.seek(timeMs + 1)).isFalse();
    assertThat(seeking.seek(0)).isFalse();
  }

  private static String end(Runnable reading) {
    try {
      reading.run();
      return "no more samples";
    } catch (CorruptChunk e) {
      return String.valueOf(e.getMessage());
    }
  }

  @Test
  void aTruncatedChunkIsCorrupt() {
    XorWriter writer = new XorWriter();
    writer.append(1000, 1);
    writer.append(2000, Long.MAX_VALUE);
    byte[] chunk = writer.toBytes();
    XorReader reader = new XorReader(Arrays.copyOf(chunk, chunk.length - 1), 2);

    assertThat(reader.next()).isTrue();
    assertThatThrownBy(reader::next).isInstanceOf(CorruptChunk.class);
  }

  private static void assertSamples(XorReader reader, long[] times, long[] bits, int count) {
    for (int i = 0; i < count; i++) {
      assertThat(reader.next()).isTrue();
      assertThat(reader.timestampMs()).isEqualTo(times[i]);
      assertThat(reader.valueBits()).isEqualTo(bits[i]);
    }
    assertThat(reader.next()).isFalse();
  }

  private static long[] times(SplittableRandom random, int count) {
    long[] times = new long[count];
    int kind = random.nextInt(4);
    long timestampMs = kind == 0 ? random.nextLong() : 1_700_000_000_000L;
    long deltaMs = 15_000;
    for (int i = 0; i < count; i++) {
      times[i] = timestampMs;
      deltaMs +=
          switch (kind) {
            case 0 -> random.nextLong();
            case 1 -> ODD_DODS[random.nextInt(ODD_DODS.length)];
            case 2 -> random.nextLong(-20, 20);
            default -> 0;
          };
      timestampMs += deltaMs;
    }
    return times;
  }

  private static long[] values(SplittableRandom random, int count) {
    long[] bits = new long[count];
    int kind = random.nextInt(4);
    double counter = 0;
    for (int i = 0; i < count; i++) {
      counter += random.nextInt(10);
      bits[i] =
          switch (kind) {
            case 0 -> random.nextLong();
            case 1 -> ODD_BITS[random.nextInt(ODD_BITS.length)];
            case 2 -> Double.doubleToRawLongBits(counter);
            default -> random.nextLong() >>> random.nextInt(64) << random.nextInt(64);
          };
    }
    return bits;
  }
}
