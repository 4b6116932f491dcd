package io.rafttsdb.promql.eval;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.storage.model.Labels;
import java.io.ByteArrayOutputStream;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Evaluates limitk and limit_ratio, which choose series whatever their values. */
@SuppressWarnings("ArrayRecordComponent") // the parameters are k or the ratio at each step
record LimitK(Evaluator evaluator, Expr operand, double[] parameters, Grid grid) {

  private static final double TWO_64 = 0x1p64;

  /** Longest string whose length Prometheus encodes in one byte. */
  private static final int SHORT_MAX = 254;

  private static final int LONG_MARK = 255;

  /** At each step the first k series of each group in the order of their labels. */
  void first(Grouping grouping, SeriesSink sink) {
    long[] k = TopK.counts(parameters);
    List<Series> all = Series.collect(evaluator, operand, grid);
    all.sort(evaluator.budget.counting(Comparator.comparing(series -> series.labels)));
    Series.release(evaluator, all, grid);
    Kept kept = new Kept(evaluator.budget);
    Map<Labels, long[]> taken = new HashMap<>();
    Series.emitAll(
        evaluator.budget,
        all,
        (labels, column) -> {
          long[] ofGroup =
              taken.computeIfAbsent(
                  grouping.key(labels),
                  key -> {
                    kept.add(Kept.of(key, column));
                    return new long[k.length];
                  });
          for (int i = 0; i < column.length; i++) {
            if (!Column.isAbsent(column[i]) && ofGroup[i]++ >= k[i]) {
              evaluator.drop(column, i);
            }
          }
          emit(labels, column, sink);
        });
    kept.dropAll();
  }

  /**
   * Keeps the series whose Prometheus label hash is below the ratio; a negative ratio selects from
   * the other end.
   */
  void ratio(SeriesSink sink) {
    if (Arrays.stream(parameters).anyMatch(Double::isNaN)) {
      throw new EvaluationError("Ratio value is NaN");
    }
    evaluator.vector(
        operand,
        grid,
        (labels, column) -> {
          double place = place(labels);
          for (int i = 0; i < column.length; i++) {
            double ratio = parameters[i];
            boolean chosen = ratio >= 0 ? place < Math.min(1, ratio) : place >= 1 + ratio;
            if (!chosen && !Column.isAbsent(column[i])) {
              evaluator.drop(column, i);
            }
          }
          emit(labels, column, sink);
        });
  }

  private static void emit(Labels labels, double[] column, SeriesSink sink) {
    if (!Column.isEmpty(column)) {
      sink.accept(labels, column);
    }
  }

  /** A label set's hash, scaled to the range from 0 to 1. */
  private static double place(Labels labels) {
    long hash = XxHash64.of(prometheusBytes(labels));
    double unsigned = hash >= 0 ? hash : ((hash >>> 1) | (hash & 1)) * 2.0;
    return unsigned / TWO_64;
  }

  /**
   * Like {@link Labels#canonical}, but a string's length is one byte, or 255 and three more bytes.
   */
  private static byte[] prometheusBytes(Labels labels) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    labels.forEach((name, value) -> {
      append(name, bytes);
      append(value, bytes);
    });
    return bytes.toByteArray();
  }

  private static void append(String text, ByteArrayOutputStream bytes) {
    byte[] utf8 = text.getBytes(UTF_8);
    if (utf8.length <= SHORT_MAX) {
      bytes.write(utf8.length);
    } else {
      bytes.write(LONG_MARK);
      bytes.write(utf8.length);
      bytes.write(utf8.length >> 8);
      bytes.write(utf8.length >> 16);
    }
    bytes.writeBytes(utf8);
  }

  /** The hash XXH64 with seed 0 (github.com/Cyan4973/xxHash, doc/xxhash_spec.md). */
  static final class XxHash64 {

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
}
