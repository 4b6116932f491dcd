package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.jepsen.history.Action.WriteTagged;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import io.rafttsdb.jepsen.history.TaggedSeries;
import io.rafttsdb.jepsen.history.TaggedSeries.Kind;
import io.rafttsdb.jepsen.workload.WriteCall.Written;
import io.rafttsdb.wire.HistogramMessage;
import io.rafttsdb.wire.ProtoWriter;
import io.rafttsdb.wire.SeriesMessage;
import io.rafttsdb.wire.Snappy;
import io.rafttsdb.wire.WriteMessage;
import java.time.Duration;
import java.util.List;

/** Writes {@link TaggedSeries} of several kinds in turn, to random nodes. */
final class TaggedWriter implements Worker {

  /** A relabeling rule turns this label into {@code key}. */
  static final String RAW_KEY = "raw_key";

  /** Older than a backlog may be (1.5 block ranges), and within the out-of-order window. */
  private static final long OUT_OF_ORDER_MS = 100_000;

  private static final long LATE_MS = 5_000;
  private static final int SERIES = 4;
  private static final Duration DEADLINE = Duration.ofSeconds(5);

  /** Enough to reach the limit within seconds, also after each cut that makes room. */
  private static final int LIMITED_SERIES = 150;

  /** Alive at a time. In each turn the oldest ends, and another begins. */
  private static final int CHURNING_SERIES = 20;

  /**
   * Keys repeat after this many turns: later than their cut, and far below the limit per metric.
   */
  private static final int CHURN_TURNS = 600;

  private final Client client;
  private final List<Kind> kinds;
  private int steps;
  private long lastMs;

  TaggedWriter(Client client, List<Kind> kinds) {
    this.client = client;
    this.kinds = kinds;
  }

  @Override
  public void step() throws InterruptedException {
    Kind kind = kinds.get(steps % kinds.size());
    int turn = steps++ / kinds.size();
    lastMs = Math.max(lastMs + 1, client.clock().millis());
    switch (kind) {
      case LIMITED -> {
        // The late sample keeps a series in the Head until its out-of-order samples are cut too.
        write(client, new WriteTagged(kind, turn * LIMITED_SERIES, LIMITED_SERIES, lastMs));
        write(
            client,
            new WriteTagged(kind, turn * LIMITED_SERIES, LIMITED_SERIES / 2, lastMs - LATE_MS));
      }
      case OUT_OF_ORDER -> {
        write(client, new WriteTagged(kind, 0, SERIES, lastMs));
        write(client, new WriteTagged(kind, 0, SERIES, lastMs - OUT_OF_ORDER_MS));
      }
      case CHURNING ->
          write(client, new WriteTagged(kind, turn % CHURN_TURNS, CHURNING_SERIES, lastMs));
      case STARTED -> write(client, new WriteTagged(kind, turn, 1, lastMs));
      default -> write(client, new WriteTagged(kind, 0, SERIES, lastMs));
    }
  }

  /** Sends and records one request. */
  static Written write(Client client, WriteTagged write) throws InterruptedException {
    NodeClient node = client.anyNode();
    return client.write(
        node,
        write,
        () -> {
          Written written = node.write(body(write), DEADLINE);
          // After a 400 the samples that were not refused are stored.
          return written.isRefused() ? new Written(Outcome.INFO, written.note(), "") : written;
        });
  }

  private static byte[] body(WriteTagged write) {
    WriteMessage message = new WriteMessage();
    for (TaggedSeries series : write.series()) {
      message.beginSeries();
      message.label(TimeSeries.METRIC_NAME, write.kind().metric());
      message.label(
          write.kind() == Kind.RELABELED ? RAW_KEY : Metric.KEY, Integer.toString(series.key()));
      addSample(message, series, write.timeMs());
      message.endSeries();
    }
    byte[] plain = message.build();
    return new Snappy().compress(plain, plain.length);
  }

  private static void addSample(WriteMessage message, TaggedSeries series, long timeMs) {
    long bits = Double.doubleToRawLongBits(series.valueAt(timeMs));
    switch (series.kind()) {
      case STARTED -> message.sample(timeMs - TaggedSeries.START_BEFORE_MS, timeMs, bits);
      case EXEMPLAR -> {
        message.sample(timeMs, bits);
        message.beginExemplar();
        message.exemplarLabel("trace_id", Long.toHexString(bits));
        message.endExemplar(timeMs, bits);
      }
      case HISTOGRAM -> {
        long count = 1 + timeMs % 100;
        ProtoWriter histogram = new ProtoWriter();
        HistogramMessage.integers(histogram, count, 0, new long[0], new long[] {count});
        HistogramMessage.common(histogram, bits, 0, 0);
        HistogramMessage.spans(
            histogram, HistogramMessage.POSITIVE_SPAN, new int[] {0}, new int[] {1});
        histogram.varint(HistogramMessage.TIMESTAMP, timeMs);
        message.field(SeriesMessage.HISTOGRAM, histogram.bytes(), 0, histogram.length());
      }
      default -> message.sample(timeMs, bits);
    }
  }
}
