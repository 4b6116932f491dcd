package io.rafttsdb.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.airlift.compress.v3.snappy.SnappyJavaCompressor;
import io.airlift.compress.v3.snappy.SnappyJavaDecompressor;
import io.rafttsdb.testing.SeededTest;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Beside another implementation of the format. */
class SnappyTest {

  private static final int BYTES_MAX = 1 << 13;
  private static final int ROUNDS = 5_000;

  private final Snappy snappy = new Snappy();

  /** Repeats of all distances and lengths among bytes that don't repeat. */
  private static byte[] text(SplittableRandom random, int length) {
    byte[] text = new byte[length];
    for (int at = 0; at < length; ) {
      int count = Math.min(length - at, 1 + random.nextInt(random.nextBoolean() ? 12 : 700));
      int from = at == 0 ? 0 : random.nextInt(at);
      boolean isRepeat = at > 0 && random.nextInt(3) > 0;
      for (int i = 0; i < count; i++, at++) {
        text[at] = isRepeat ? text[from + i] : (byte) random.nextInt(256);
      }
    }
    return text;
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 3, 4, 5, 60, 61, 256, 257, 5_000, 65_536, 65_537, 300_000})
  void bothReadWhatTheOtherWrites(int length) throws Exception {
    SplittableRandom random = new SplittableRandom(length);
    for (int round = 0; round < 20; round++) {
      byte[] text = text(random, length);
      byte[] block = snappy.compress(text, length);
      assertThat(Snappy.decompress(block)).isEqualTo(text);
      byte[] read = new byte[length];
      assertThat(new SnappyJavaDecompressor().decompress(block, 0, block.length, read, 0, length))
          .isEqualTo(length);
      assertThat(read).isEqualTo(text);

      SnappyJavaCompressor other = new SnappyJavaCompressor();
      byte[] others = new byte[other.maxCompressedLength(length)];
      int size = other.compress(text, 0, length, others, 0, others.length);
      assertThat(Snappy.decompress(Arrays.copyOf(others, size))).isEqualTo(text);
    }
  }

  @SeededTest(4)
  void damagedBlocksAreRefusedOrReadAsTheOtherDoes(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    byte[] block = snappy.compress(text(random, 2_000), 2_000);
    int refused = 0;
    for (int round = 0; round < ROUNDS; round++) {
      byte[] damaged = Arrays.copyOf(block, random.nextInt(block.length));
      if (damaged.length > 0) {
        damaged[random.nextInt(damaged.length)] = (byte) random.nextInt(256);
      }
      byte[] ours = new byte[BYTES_MAX];
      byte[] others = new byte[BYTES_MAX];
      int length = read(damaged, ours);
      assertThat(length).isEqualTo(readByOther(damaged, others));
      assertThat(Arrays.equals(ours, 0, Math.max(0, length), others, 0, Math.max(0, length)))
          .isTrue();
      refused += length < 0 ? 1 : 0;
    }
    assertThat(refused).isGreaterThan(ROUNDS / 2);
  }

  /** Bytes that a block holds, or -1. */
  private static int read(byte[] block, byte[] to) {
    try {
      return Snappy.decompress(block, to);
    } catch (MalformedMessage e) {
      return -1;
    }
  }

  private static int readByOther(byte[] block, byte[] to) {
    try {
      return new SnappyJavaDecompressor().decompress(block, 0, block.length, to, 0, to.length);
    } catch (RuntimeException e) {
      return -1;
    }
  }
}
