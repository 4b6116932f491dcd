package io.rafttsdb.node.ingest;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.api.HistogramEncoder;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.storage.model.Temporality;
import io.rafttsdb.wire.HistogramMessage;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import io.rafttsdb.wire.ProtoWriter;
import io.rafttsdb.wire.SeriesMessage;
import io.rafttsdb.wire.Snappy;
import io.rafttsdb.wire.WriteMessage;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Adds up the deltas of one request that fall on the same series and millisecond. The storage would
 * refuse the second one, or take it for a retry of the first.
 *
 * <p>They may be anywhere in the request, so from its first delta on, its messages wait until it
 * has ended. Beyond the first few they wait compressed, since they repeat their labels many times.
 * Each series of a message must have one sample. For one thread.
 */
public final class DeltaSums implements MessageSink {

  private static final byte[] LABEL = Temporality.LABEL.getBytes(UTF_8);

  /** Memory of a sum, its key and its map entry, without their bytes. */
  private static final int SUM_BYTES = 256;

  /** Memory while a message is compressed, and while two deltas are added, by their size. */
  private static final long COMPRESSING_COPIES = 3;

  private static final long ADDING_COPIES = 4;

  /** So much waits as it is: most requests have no more, and are then not compressed at all. */
  private static final int PLAIN_BYTES_MAX = 3 * MESSAGE_BYTES;

  /** What identifies a stored sample. A float and a histogram can't be added. */
  private record Key(ByteBuffer labels, long timestampMs, int tag) {

    long hash() {
      @SuppressWarnings("ByteBufferBackingArray") // it wraps a whole array
      byte[] bytes = labels.array();
      return hashOf(bytes, timestampMs);
    }
  }

  /**
   * @param rest the series' labels and exemplars, encoded
   * @param histogram null for a float
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Delta(Key key, byte[] rest, long valueBits, @Nullable NativeHistogram histogram) {

    Delta plus(Delta other) {
      if (valueBits == Samples.STALE || other.valueBits == Samples.STALE) {
        return valueBits == Samples.STALE ? other : this;
      }
      if (histogram != null && other.histogram != null) {
        Histogram sum = Histogram.of(histogram).plus(Histogram.of(other.histogram));
        return new Delta(key, rest, Double.doubleToRawLongBits(sum.sum()), sum.toStored());
      }
      double sum = Double.longBitsToDouble(valueBits) + Double.longBitsToDouble(other.valueBits);
      return new Delta(key, rest, Double.doubleToLongBits(sum), null);
    }

    long memoryBytes() {
      long ofHistogram = histogram == null ? 0 : SliceCost.memoryBytes(histogram);
      return SUM_BYTES + key.labels.capacity() + rest.length + ofHistogram;
    }
  }

  private final MessageSink sink;
  private final RequestBudget budget;
  private final BudgetScope meter;
  private final Deque<byte[]> plain = new ArrayDeque<>();
  private final Deque<byte[]> compressed = new ArrayDeque<>();
  private long takenBytes;
  private final HistogramDecoder histograms = new HistogramDecoder();
  private final ProtoReader afterLabels = new ProtoReader();
  private boolean hasDeltas;

  /** Of the keys of all deltas. Only those whose hash repeats have to be compared and held. */
  private long[] hashes = {};

  private int hashCount;

  public DeltaSums(MessageSink sink, RequestBudget budget) {
    this.sink = sink;
    this.budget = budget;
    this.meter = new BudgetScope(budget);
  }

  /** Call it before a message with a delta is taken. Until then, messages pass straight through. */
  public void expectDelta() {
    hasDeltas = true;
  }

  @Override
  public void take(byte[] message) throws Stopped, InterruptedException {
    if (!hasDeltas) {
      sink.take(message);
      return;
    }
    try {
      ProtoReader fields = new ProtoReader(message, 0, message.length);
      while (fields.findField(WriteMessage.SERIES)) {
        noteIfDelta(fields);
      }
    } catch (MalformedMessage e) {
      throw new IllegalStateException("this node has built a malformed message", e);
    }
    takenBytes += message.length;
    if (takenBytes <= PLAIN_BYTES_MAX) {
      plain.add(message);
      return;
    }
    long mark = meter.usedBytes();
    meter.fill(COMPRESSING_COPIES * message.length);
    compressed.add(new Snappy().compress(message, message.length));
    meter.shrinkTo(mark + compressed.getLast().length);
    budget.release(message.length);
  }

  /** Reads only as much of a series as the hash of its key needs. */
  private void noteIfDelta(ProtoReader outer) throws MalformedMessage {
    byte[] labels = storedLabelsIfDelta(outer);
    if (labels == null) {
      return;
    }
    int tag = afterLabels.tag();
    for (; tag == SeriesMessage.EXEMPLAR; tag = afterLabels.tag()) {
      afterLabels.skip(tag);
    }
    ProtoReader sample = afterLabels.message();
    int timeTag =
        tag == SeriesMessage.HISTOGRAM
            ? HistogramMessage.TIMESTAMP
            : SeriesMessage.SAMPLE_TIMESTAMP;
    note(hashOf(labels, sample.findField(timeTag) ? sample.varint() : 0));
  }

  private static long hashOf(byte[] labels, long timestampMs) {
    return RawLabels.hash(labels, 0, labels.length) + timestampMs;
  }

  @Override
  public boolean mayHaveEarlierRelease() {
    return sink.mayHaveEarlierRelease();
  }

  @Override
  public boolean takesDerived(long samples) {
    return sink.takesDerived(samples);
  }

  @Override
  public WriteMessage builder(RequestBudget charged) {
    return sink.builder(charged);
  }

  @Override
  public byte[] buildRest(WriteMessage message) {
    return sink.buildRest(message);
  }

  private void note(long hash) {
    if (hashCount == hashes.length) {
      int capacity = 2 * hashCount + 64;
      meter.fill((long) Long.BYTES * capacity);
      hashes = Arrays.copyOf(hashes, capacity);
    }
    hashes[hashCount++] = hash;
  }

  /** Passes on all that has waited, after the request's last message. */
  public void end() throws MalformedMessage, Stopped, InterruptedException {
    keepRepeatedHashes();
    if (hashCount > 0) {
      addUp();
      return;
    }
    for (byte[] message = next(); message != null; message = next()) {
      sink.take(message);
    }
  }

  private void keepRepeatedHashes() {
    Arrays.sort(hashes, 0, hashCount);
    int kept = 0;
    for (int i = 0; i + 1 < hashCount; i++) {
      if (hashes[i] == hashes[i + 1]) {
        hashes[kept++] = hashes[i];
      }
    }
    hashCount = kept;
  }

  /** The oldest message that waits, charged; null if there is none. */
  private byte @Nullable [] next() throws MalformedMessage {
    if (!plain.isEmpty() || compressed.isEmpty()) {
      return plain.poll();
    }
    budget.charge(Snappy.length(compressed.getFirst()));
    return Snappy.decompress(compressed.removeFirst());
  }

  /** Adds in the order of the request, so that a retry has the same sums to the last bit. */
  private void addUp() throws MalformedMessage, Stopped, InterruptedException {
    Map<Key, Delta> sums = new LinkedHashMap<>();
    ProtoWriter out = new ProtoWriter(MESSAGE_BYTES_MAX, BudgetScope.growthOf(budget));
    for (byte[] message = next(); message != null; message = next()) {
      ProtoReader fields = new ProtoReader(message, 0, message.length);
      while (fields.hasMore()) {
        int start = fields.position();
        int tag = fields.tag();
        Delta delta = null;
        if (tag == WriteMessage.SERIES) {
          delta = read(fields);
        } else {
          fields.skip(tag);
        }
        if (delta != null && Arrays.binarySearch(hashes, 0, hashCount, delta.key.hash()) >= 0) {
          add(delta, sums);
        } else {
          passOnIfFull(out);
          out.raw(message, start, fields.position());
        }
      }
      budget.release(message.length);
    }
    for (Delta sum : sums.values()) {
      passOnIfFull(out);
      write(sum, out);
    }
    passOn(out);
  }

  private void add(Delta delta, Map<Key, Delta> sums) {
    Delta before = sums.get(delta.key);
    long beforeBytes = before == null ? 0 : before.memoryBytes();
    long mark = meter.usedBytes() - beforeBytes;
    meter.fill(ADDING_COPIES * (beforeBytes + delta.memoryBytes()));
    Delta sum = before == null ? delta : before.plus(delta);
    sums.put(sum.key, sum);
    meter.shrinkTo(Math.min(meter.usedBytes(), mark + sum.memoryBytes()));
  }

  private void passOnIfFull(ProtoWriter out) throws Stopped, InterruptedException {
    if (out.length() >= MESSAGE_BYTES) {
      passOn(out);
    }
  }

  private void passOn(ProtoWriter out) throws Stopped, InterruptedException {
    budget.charge(out.length());
    sink.take(out.copy());
    out.clear();
  }

  private static void write(Delta delta, ProtoWriter out) {
    int series = out.beginField(WriteMessage.SERIES);
    out.raw(delta.rest, 0, delta.rest.length);
    if (delta.histogram == null) {
      SeriesMessage.sample(out, 0, delta.key.timestampMs, delta.valueBits);
    } else {
      int histogram = out.beginField(SeriesMessage.HISTOGRAM);
      HistogramEncoder.write(out, delta.key.timestampMs, delta.histogram);
      out.endField(histogram);
    }
    out.endField(series);
  }

  /**
   * Goes past a series. If it has a delta and can be stored, returns its stored labels, and leaves
   * {@link #afterLabels} at the fields after its labels.
   */
  private byte @Nullable [] storedLabelsIfDelta(ProtoReader outer) throws MalformedMessage {
    byte[] message = outer.bytes();
    int end = outer.lengthDelimitedEnd();
    int start = outer.position();
    outer.moveTo(end);
    meter.workOnBytes(end - start);
    int labelsEnd = RawLabels.end(afterLabels, message, start, end);
    int at = RawLabels.find(message, start, labelsEnd, LABEL);
    if (at < 0 || !RawLabels.valueAt(message, at, labelsEnd).equals(Temporality.DELTA)) {
      return null;
    }
    afterLabels.reset(message, labelsEnd, end);
    try {
      return sink.storedLabels(message, start, labelsEnd);
    } catch (BadItem e) {
      return null;
    }
  }

  /** Reads a series. Null if it has no delta, or one that will be refused as invalid. */
  private @Nullable Delta read(ProtoReader outer) throws MalformedMessage {
    int before = outer.position();
    int end = outer.lengthDelimitedEnd();
    int start = outer.position();
    outer.moveTo(before);
    byte[] labels = storedLabelsIfDelta(outer);
    try {
      return labels == null ? null : sample(afterLabels, ByteBuffer.wrap(labels), start, end);
    } catch (BadItem e) {
      return null;
    }
  }

  /** The sample among the fields of the series from {@code start} to {@code end}. */
  private Delta sample(ProtoReader fields, ByteBuffer labels, int start, int end)
      throws MalformedMessage, BadItem {
    byte[] message = fields.bytes();
    int sampleStart = fields.position();
    int tag = fields.tag();
    for (; tag == SeriesMessage.EXEMPLAR; tag = fields.tag()) {
      fields.skip(tag);
      sampleStart = fields.position();
    }
    int sampleEnd = fields.lengthDelimitedEnd();
    byte[] rest = new byte[sampleStart - start + end - sampleEnd];
    System.arraycopy(message, start, rest, 0, sampleStart - start);
    System.arraycopy(message, sampleEnd, rest, sampleStart - start, end - sampleEnd);
    if (tag == SeriesMessage.HISTOGRAM) {
      histograms.read(message, fields.position(), sampleEnd);
      NativeHistogram histogram = histograms.histogram();
      Key key = new Key(labels, histograms.timestampMs(), tag);
      return new Delta(key, rest, histogram.sumBits(), histogram);
    }
    long valueBits = 0;
    long timestampMs = 0;
    fields.reset(message, fields.position(), sampleEnd);
    while (fields.hasMore()) {
      int field = fields.tag();
      switch (field) {
        case SeriesMessage.SAMPLE_VALUE -> valueBits = fields.fixed64();
        case SeriesMessage.SAMPLE_TIMESTAMP -> timestampMs = fields.varint();
        default -> fields.skip(field);
      }
    }
    return new Delta(new Key(labels, timestampMs, tag), rest, valueBits, null);
  }
}
