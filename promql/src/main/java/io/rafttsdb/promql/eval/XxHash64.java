package io.rafttsdb.promql.eval;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/** The hash XXH64 with seed 0 (github.com/Cyan4973/xxHash, doc/xxhash_spec.md). */
final class XxHash64 {

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

  private static final long PRIME_1 = 0x9E3779B185EBCA87L;
  private static final long PRIME_2 = 0xC2B2AE3D27D4EB4FL;
  private static final long PRIME_3 = 0x165667B19E3779F9L;
  private static final long PRIME_4 = 0x85EBCA77C2B2AE63L;
  private static final long PRIME_5 = 0x27D4EB2F165667C5L;

  private static final int STRIPE_BYTES = 32;
  private static final int LANE_BYTES = 8;

  private XxHash64() {}

  static long of(byte[] input) {
    int at = 0;
    long hash = PRIME_5;
    if (input.length >= STRIPE_BYTES) {
      // The first is PRIME_1 + PRIME_2.
      long[] lanes = {0x60EA27EEADC0B5D6L, PRIME_2, 0, -PRIME_1};
      for (; at + STRIPE_BYTES <= input.length; at += STRIPE_BYTES) {
        for (int lane = 0; lane < lanes.length; lane++) {
          lanes[lane] = round(lanes[lane], (long) LONG.get(input, at + lane * LANE_BYTES));
        }
      }
      hash =
          Long.rotateLeft(lanes[0], 1)
              + Long.rotateLeft(lanes[1], 7)
              + Long.rotateLeft(lanes[2], 12)
              + Long.rotateLeft(lanes[3], 18);
      for (long lane : lanes) {
        hash = (hash ^ round(0, lane)) * PRIME_1 + PRIME_4;
      }
    }
    return avalanche(tail(hash + input.length, input, at));
  }

  private static long tail(long start, byte[] input, int from) {
    long hash = start;
    int at = from;
    for (; at + Long.BYTES <= input.length; at += Long.BYTES) {
      hash = Long.rotateLeft(hash ^ round(0, (long) LONG.get(input, at)), 27) * PRIME_1 + PRIME_4;
    }
    if (at + Integer.BYTES <= input.length) {
      long word = Integer.toUnsignedLong((int) INT.get(input, at));
      hash = Long.rotateLeft(hash ^ (word * PRIME_1), 23) * PRIME_2 + PRIME_3;
      at += Integer.BYTES;
    }
    for (; at < input.length; at++) {
      hash = Long.rotateLeft(hash ^ (Byte.toUnsignedLong(input[at]) * PRIME_5), 11) * PRIME_1;
    }
    return hash;
  }

  private static long round(long lane, long input) {
    return Long.rotateLeft(lane + input * PRIME_2, 31) * PRIME_1;
  }

  private static long avalanche(long hash) {
    long mixed = (hash ^ (hash >>> 33)) * PRIME_2;
    mixed = (mixed ^ (mixed >>> 29)) * PRIME_3;
    return mixed ^ (mixed >>> 32);
  }
}
