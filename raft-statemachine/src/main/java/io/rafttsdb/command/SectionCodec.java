package io.rafttsdb.command;

import io.rafttsdb.command.ByteReader.MalformedBytes;
import io.rafttsdb.storage.model.Exemplar;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.MetricMetadata.MetricType;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleBatch.RowExemplar;
import java.util.ArrayList;
import java.util.List;

/**
 * Contents of the sections of a request that are more than a column of numbers
 * (docs/format/log-entry.md). Timestamps are runs of equal differences, so that a scrape (all
 * timestamps equal) and a regular series (all steps equal) cost a few bytes each.
 */
final class SectionCodec {

  /** Runs; every timestamp is within ±{@link #RUN_RANGE_MS}, so that no difference overflows. */
  private static final int RUNS = 0;

  /** Eight bytes each. */
  private static final int FIXED = 1;

  private static final long RUN_RANGE_MS = 1L << 60;

  private SectionCodec() {}

  static ByteWriter exemplars(List<RowExemplar> exemplars) {
    ByteWriter out = new ByteWriter(64 * exemplars.size());
    int row = 0;
    long timestampMs = 0;
    for (RowExemplar each : exemplars) {
      Exemplar exemplar = each.exemplar();
      out.uvarint(each.row() - row);
      out.signed(exemplar.timestampMs() - timestampMs);
      out.fixed64(exemplar.valueBits());
      out.sized(exemplar.labels().canonical());
      row = each.row();
      timestampMs = exemplar.timestampMs();
    }
    return out;
  }

  /** The exemplars, by rows in ascending order. */
  static List<RowExemplar> exemplars(ByteReader in, int rowCount) throws MalformedBytes {
    List<RowExemplar> exemplars = new ArrayList<>(0);
    int row = 0;
    long timestampMs = 0;
    while (in.remaining() > 0) {
      long step = in.uvarint();
      if (step < 0 || step >= rowCount - row) {
        throw MalformedBytes.of(
            "exemplar %s refers to row %s + %s, but there are only %s rows",
            exemplars.size(), row, Long.toUnsignedString(step), rowCount);
      }
      row += (int) step;
      timestampMs += in.signed();
      long valueBits = in.fixed64();
      byte[] labels = in.slice("labels of an exemplar").rest();
      try {
        exemplars.add(
            new RowExemplar(
                row, new Exemplar(Labels.fromCanonical(labels), timestampMs, valueBits)));
      } catch (IllegalArgumentException e) {
        throw new MalformedBytes("exemplar " + exemplars.size() + ": " + e.getMessage());
      }
    }
    return exemplars;
  }

  static ByteWriter metadata(List<MetricMetadata> families) {
    ByteWriter out = new ByteWriter(128 * families.size());
    for (MetricMetadata each : families) {
      out.u8(each.type().number());
      out.text(each.family());
      out.text(each.help());
      out.text(each.unit());
    }
    return out;
  }

  static List<MetricMetadata> metadata(ByteReader in) throws MalformedBytes {
    List<MetricMetadata> families = new ArrayList<>(0);
    while (in.remaining() > 0) {
      int type = in.u8();
      try {
        families.add(new MetricMetadata(in.text(), MetricType.of(type), in.text(), in.text()));
      } catch (IllegalArgumentException e) {
        throw new MalformedBytes(String.valueOf(e.getMessage()));
      }
    }
    return families;
  }

  static ByteWriter timestamps(SampleBatch batch) {
    ByteWriter out = new ByteWriter(64);
    int count = batch.sampleCount();
    boolean runs = true;
    for (int i = 0; i < count && runs; i++) {
      runs = inRunRange(batch.timestampMs(i));
    }
    out.u8(runs ? RUNS : FIXED);
    if (runs) {
      encodeRuns(batch, out);
    } else {
      for (int i = 0; i < count; i++) {
        out.fixed64(batch.timestampMs(i));
      }
    }
    return out;
  }

  /** A run is {@code uvarint(zigzag(step) << 1 | more), [uvarint(length - 2) if more]}. */
  private static void encodeRuns(SampleBatch batch, ByteWriter out) {
    int count = batch.sampleCount();
    long previous = 0;
    for (int i = 0; i < count; ) {
      long step = batch.timestampMs(i) - previous;
      int end = i + 1;
      while (end < count && batch.timestampMs(end) - batch.timestampMs(end - 1) == step) {
        end++;
      }
      int length = end - i;
      out.uvarint(ByteWriter.zigzag(step) << 1 | (length > 1 ? 1 : 0));
      if (length > 1) {
        out.uvarint(length - 2);
      }
      previous = batch.timestampMs(end - 1);
      i = end;
    }
  }

  /** Decodes exactly {@code count} timestamps; the caller has validated the count. */
  static long[] timestamps(ByteReader in, int count) throws MalformedBytes {
    int mode = in.u8();
    long[] timestampsMs =
        switch (mode) {
          case RUNS -> decodeRuns(in, count);
          case FIXED -> decodeFixed(in, count);
          default -> throw new MalformedBytes("timestamp mode " + mode + ", expected 0 or 1");
        };
    in.expectEnd("the timestamps");
    return timestampsMs;
  }

  private static long[] decodeRuns(ByteReader in, int count) throws MalformedBytes {
    long[] timestampsMs = new long[count];
    long previous = 0;
    for (int i = 0; i < count; ) {
      long code = in.uvarint();
      long step = ByteReader.unzigzag(code >>> 1);
      boolean single = (code & 1) == 0;
      long length = single ? 1 : in.uvarint() + 2;
      if (length < (single ? 1 : 2) || length > count - i) {
        throw new MalformedBytes(
            "inconsistent sample counts: a run of "
                + length
                + " timestamps where "
                + (count - i)
                + " samples are left");
      }
      for (int end = i + (int) length; i < end; i++) {
        previous += step;
        if (!inRunRange(previous)) {
          throw new MalformedBytes("timestamp " + previous + " in a run, expected within ±2^60");
        }
        timestampsMs[i] = previous;
      }
    }
    return timestampsMs;
  }

  private static long[] decodeFixed(ByteReader in, int count) throws MalformedBytes {
    long[] timestampsMs = new long[count];
    for (int i = 0; i < count; i++) {
      timestampsMs[i] = in.fixed64();
    }
    return timestampsMs;
  }

  private static boolean inRunRange(long timestampMs) {
    return timestampMs >= -RUN_RANGE_MS && timestampMs <= RUN_RANGE_MS;
  }
}
