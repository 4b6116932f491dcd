package io.rafttsdb.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.airlift.compress.v3.MalformedInputException;
import io.airlift.compress.v3.snappy.SnappyJavaCompressor;
import io.airlift.compress.v3.snappy.SnappyJavaDecompressor;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import io.rafttsdb.wire.Snappy;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Our Snappy and aircompressor's accept the same blocks, and each reads what the other writes. */
final class SnappyTarget implements FuzzTarget {

  /** Callers check the declared length first. This one spans several fragments. */
  private static final int LENGTH_MAX = 200_000;

  @Override
  public boolean run(byte[] input) throws MalformedMessage {
    roundTrip(input);
    int length;
    try {
      length = Snappy.length(input);
    } catch (MalformedMessage e) {
      return false;
    }
    if (length > LENGTH_MAX) {
      return false;
    }
    byte[] plain = ours(input);
    assertThat(plain).isEqualTo(theirs(input, length));
    if (plain == null) {
      return false;
    }
    byte[] roomy = new byte[length + 100]; // as a node's buffer is, which allows wider copies
    assertThat(Arrays.copyOf(roomy, Snappy.decompress(input, roomy))).isEqualTo(plain);
    roundTrip(plain);
    return true;
  }

  private static void roundTrip(byte[] plain) {
    byte[] block = new Snappy().compress(plain, plain.length);
    assertThat(ours(block)).isEqualTo(plain);
    assertThat(theirs(block, plain.length)).isEqualTo(plain);

    SnappyJavaCompressor other = new SnappyJavaCompressor();
    byte[] theirs = new byte[other.maxCompressedLength(plain.length)];
    int size = other.compress(plain, 0, plain.length, theirs, 0, theirs.length);
    assertThat(ours(Arrays.copyOf(theirs, size))).isEqualTo(plain);
  }

  private static byte @Nullable [] ours(byte[] block) {
    try {
      return Snappy.decompress(block);
    } catch (MalformedMessage e) {
      return null;
    }
  }

  private static byte @Nullable [] theirs(byte[] block, int length) {
    byte[] plain = new byte[length];
    try {
      new SnappyJavaDecompressor().decompress(block, 0, block.length, plain, 0, length);
      return plain;
    } catch (MalformedInputException e) {
      return null;
    }
  }

  @Override
  public List<byte[]> seeds() {
    return FuzzTarget.texts(
            "",
            "a".repeat(70_000),
            "up{job=\"node\",instance=\"a\"} up{job=\"node\",instance=\"b\"} ".repeat(9),
            "abcdefghijklmnopqrstuvwxyz0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ+-*/")
        .stream()
        .map(plain -> new Snappy().compress(plain, plain.length))
        .toList();
  }
}
