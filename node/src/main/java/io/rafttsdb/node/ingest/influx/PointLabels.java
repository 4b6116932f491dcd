package io.rafttsdb.node.ingest.influx;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.ingest.LabelCache;
import io.rafttsdb.node.ingest.MessageSink;
import io.rafttsdb.node.ingest.influx.LineParser.LineKey;
import io.rafttsdb.node.ingest.influx.LineParser.Point.Tag;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.wire.ProtoWriter;
import io.rafttsdb.wire.SeriesMessage;
import io.rafttsdb.wire.WriteMessage;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * What the series of a line's fields have in common, as a range of bytes in the form in which the
 * {@link LabelCache} keeps it:
 *
 * <pre>
 *   labels that sort before the metric name, the other labels, the measurement, two lengths
 * </pre>
 *
 * The labels are encoded as in remote write. The lengths are those of the first part, and of the
 * first two.
 */
@SuppressWarnings("ArrayRecordComponent") // handed through, never compared
record PointLabels(byte[] bytes, int start, int end) {

  static final byte NAME_SEPARATOR = '_';

  private static final byte[] METRIC_NAME = Labels.METRIC_NAME.getBytes(UTF_8);
  private static final Comparator<Tag> BY_NAME =
      (a, b) -> Arrays.compareUnsigned(a.name(), b.name());

  private static final VarHandle LENGTH =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

  /** Where the labels end, and the measurement begins. */
  int labelsEnd() {
    return start + (int) LENGTH.get(bytes, end - Integer.BYTES);
  }

  int measurementEnd() {
    return end - 2 * Integer.BYTES;
  }

  byte[] measurement() {
    return Arrays.copyOfRange(bytes, labelsEnd(), measurementEnd());
  }

  /** Writes all labels of a field's series, in canonical order. */
  void writeTo(WriteMessage out, byte[] field) {
    int namePlace = start + (int) LENGTH.get(bytes, measurementEnd());
    out.labels(bytes, start, namePlace);
    out.label(METRIC_NAME, metric(field));
    out.labels(bytes, namePlace, labelsEnd());
  }

  byte[] metric(byte[] field) {
    return metric(bytes, labelsEnd(), measurementEnd(), field);
  }

  /** The name of a field's series, given the range that has its measurement. */
  static byte[] metric(byte[] text, int start, int end, byte[] field) {
    byte[] name = new byte[end - start + 1 + field.length];
    System.arraycopy(text, start, name, 0, end - start);
    name[end - start] = NAME_SEPARATOR;
    System.arraycopy(field, 0, name, end - start + 1, field.length);
    return name;
  }

  /** Makes the labels of a request's lines, or finds them in the cache. For one thread. */
  static final class Source implements LineParser.Keys<PointLabels> {

    private final Destination destination;
    private final byte[] scope;
    private final LabelCache.Cursor cache;
    private final ProtoWriter encoded;

    Source(Destination destination, LabelCache cache, RequestBudget budget) {
      this.destination = destination;
      this.scope = destination.scope();
      this.cache = cache.cursor();
      this.encoded = new ProtoWriter(MessageSink.MESSAGE_BYTES_MAX, BudgetScope.growthOf(budget));
    }

    @Override
    public @Nullable PointLabels recall(byte[] text, int start, int end) {
      return cache.find(scope, text, start, end)
          ? new PointLabels(cache.bytes(), cache.start(), cache.end())
          : null;
    }

    @Override
    public PointLabels of(LineKey key) {
      destination.addLabels(key.tags());
      key.tags().sort(BY_NAME);
      encoded.clear();
      long namePlace = 0;
      for (Tag tag : key.tags()) {
        byte[] name = tag.name();
        SeriesMessage.label(encoded, name, 0, name.length, tag.value(), 0, tag.value().length);
        if (Arrays.compareUnsigned(name, METRIC_NAME) < 0) {
          namePlace = encoded.length();
        }
      }
      long labelsLength = encoded.length();
      encoded.raw(key.measurement(), 0, key.measurement().length);
      encoded.fixed64(labelsLength << Integer.SIZE | namePlace); // little-endian
      return new PointLabels(encoded.copy(), 0, encoded.length());
    }

    @Override
    public void remember(byte[] text, int start, int end, PointLabels labels) {
      cache.add(scope, text, start, end, labels.bytes, labels.end);
    }
  }
}
