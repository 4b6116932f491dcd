package io.rafttsdb.client;

import io.rafttsdb.client.ChunkSamples.ChunkBits;
import io.rafttsdb.client.OpenedBody.BodyStream;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.ReadMessage;
import io.rafttsdb.wire.SeriesMessage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Streams stored samples, series by series and each in time order, in a few megabytes of memory
 * however many there are. All come from the same state of the cluster.
 *
 * <pre>{@code
 * try (SampleStream samples = client.stream(query, ReadOptions.DEFAULT)) {
 *   while (samples.nextSeries()) {
 *     Map<String, String> labels = samples.labels();
 *     while (samples.next()) {
 *       use(labels, samples.timestampMs(), samples.value());
 *     }
 *   }
 * }
 * }</pre>
 *
 * <p>For one thread. The node keeps the data pinned until the stream ends or is closed, and aborts
 * a stream after 30 minutes. A stream that breaks, stalls or is corrupt throws an IOException and
 * is not resumed, so split long reads into several time ranges.
 */
public final class SampleStream implements AutoCloseable {

  private final ReadFrames frames;
  private final long startMs;
  private final long endMs;
  private final List<Long> indexes;
  private Map<String, String> labels = Map.of();
  private long seriesCount;
  private boolean frameWaits; // the current frame belongs to the next series
  private boolean sampleWaits; // the first sample was read ahead by nextSeries
  private boolean isAtEnd;
  private @Nullable ChunkSamples chunk;

  SampleStream(BodyStream body, ReadQuery query, List<Long> indexes) {
    this.frames = new ReadFrames(body);
    this.startMs = query.startMs();
    this.endMs = query.endMs();
    this.indexes = List.copyOf(indexes);
  }

  /**
   * Goes to the next series that has a sample in the range, whether or not all samples of this one
   * were read; false if there is none.
   */
  public boolean nextSeries() throws IOException, InterruptedException {
    while (frameWaits || nextFrame()) {
      boolean isSame = seriesCount > 0 && !frameWaits && frames.labels().equals(labels);
      frameWaits = false;
      if (isSame) {
        continue; // the unread rest of the previous series
      }
      labels = frames.labels();
      seriesCount++;
      chunk = null;
      if (nextInRange()) {
        sampleWaits = true;
        return true;
      }
    }
    chunk = null;
    sampleWaits = false;
    return false;
  }

  /** Goes to the next sample of this series; false after its last one. */
  public boolean next() throws IOException, InterruptedException {
    if (sampleWaits) {
      sampleWaits = false;
      return true;
    }
    return nextInRange();
  }

  private boolean nextInRange() throws IOException, InterruptedException {
    while (true) {
      ChunkSamples present = chunk;
      while (present != null && present.next()) {
        long timestampMs = present.timestampMs();
        if (timestampMs >= startMs && timestampMs <= endMs) {
          return true;
        }
      }
      chunk = null;
      if (!hasChunk()) {
        return false;
      }
      chunk = frames.takeChunk();
    }
  }

  /** Whether this series has one more chunk, in this frame or in one that follows. */
  private boolean hasChunk() throws IOException, InterruptedException {
    while (!frameWaits && !isAtEnd) {
      if (frames.hasChunk(startMs, endMs)) {
        return true;
      }
      if (!nextFrame()) {
        return false;
      }
      frameWaits = !frames.labels().equals(labels);
    }
    return false;
  }

  private boolean nextFrame() throws IOException, InterruptedException {
    if (!isAtEnd) {
      try {
        isAtEnd = !frames.next();
      } catch (IOException e) {
        throw new IOException(
            "failed to read the stream at or after series " + seriesCount + ": " + e.getMessage(),
            e);
      }
    }
    return !isAtEnd;
  }

  /** Labels of this series, sorted, the metric's name under {@link TimeSeries#METRIC_NAME}. */
  public Map<String, String> labels() {
    return labels;
  }

  /** Milliseconds since 1970 of this sample. */
  public long timestampMs() {
    return present().timestampMs();
  }

  /** Whether this sample is a native histogram, and not a float. */
  public boolean isHistogram() {
    return present() instanceof HistogramChunk;
  }

  /**
   * This sample's value as bits, as {@link Sample} has it.
   *
   * @throws IllegalStateException if it is a native histogram
   */
  public long valueBits() {
    if (present() instanceof ChunkSamples.Floats floats) {
      return floats.valueBits();
    }
    throw new IllegalStateException("expected a float, found a native histogram: see isHistogram");
  }

  /**
   * This sample's value.
   *
   * @throws IllegalStateException if it is a native histogram
   */
  public double value() {
    return Double.longBitsToDouble(valueBits());
  }

  /**
   * This sample's histogram, which the caller may keep.
   *
   * @throws IllegalStateException if it is a float
   */
  public NativeHistogram histogram() {
    if (present() instanceof HistogramChunk histograms) {
      return histograms.histogram();
    }
    throw new IllegalStateException("expected a native histogram, found a float: see isHistogram");
  }

  private ChunkSamples present() {
    ChunkSamples present = chunk;
    if (present == null || sampleWaits) {
      throw new IllegalStateException(
          "no current sample: call next() first, and check that it returns true");
    }
    return present;
  }

  /** For each shard, the log index of the state that is read; empty if the server sent none. */
  public List<Long> indexes() {
    return indexes;
  }

  /** Closes the connection if the stream was not read to its end. */
  @Override
  public void close() {
    frames.close();
  }

  /**
   * The frames of remote read's stream of chunks: a length, the CRC-32C of the message and a
   * message {@code prometheus.ChunkedReadResponse} with chunks of one series. One frame is held.
   * For one thread.
   */
  private static final class ReadFrames implements AutoCloseable {

    /** Largest frame accepted. A node's frames have at most 8 MiB plus one chunk. */
    static final int FRAME_BYTES_MAX = 128 << 20;

    /** A chunk's time range and its position in the frame. */
    private record ChunkMeta(long minMs, long maxMs, int encoding, int offset, int length) {}

    private final BodyStream body;
    private final CRC32C crc = new CRC32C();
    private final List<ChunkMeta> chunks = new ArrayList<>();
    private byte[] bytes = new byte[1 << 16];
    private Map<String, String> labels = Map.of();
    private int nextChunk;

    ReadFrames(BodyStream body) {
      this.body = body;
    }

    /** Replaces the current frame with the next; false at the end. */
    boolean next() throws IOException, InterruptedException {
      int first = body.read();
      if (first < 0) {
        return false;
      }
      int length = length(first);
      byte[] checksum = new byte[Integer.BYTES];
      body.read(checksum, checksum.length);
      if (bytes.length < length) {
        bytes = new byte[Math.min(Math.max(length, 2 * bytes.length), FRAME_BYTES_MAX)];
      }
      body.read(bytes, length);
      crc.reset();
      crc.update(bytes, 0, length);
      if (ByteBuffer.wrap(checksum).getInt() != (int) crc.getValue()) {
        throw new IOException("a frame of " + length + " bytes is corrupt: checksum mismatch");
      }
      parse(new ProtoReader(bytes, 0, length));
      return true;
    }

    private int length(int first) throws IOException, InterruptedException {
      long length = first & 0x7f;
      int next = first;
      for (int shift = 7; next >= 0x80 && shift < Integer.SIZE; shift += 7) {
        next = body.read();
        length |= (next & 0x7fL) << shift;
      }
      if (next < 0 || next >= 0x80 || length > FRAME_BYTES_MAX) {
        throw new IOException(
            "a frame of " + length + " bytes, expected at most " + FRAME_BYTES_MAX);
      }
      return (int) length;
    }

    private void parse(ProtoReader in) throws IOException {
      chunks.clear();
      nextChunk = 0;
      Map<String, String> found = new LinkedHashMap<>();
      while (in.findField(ReadMessage.CHUNKED_SERIES)) {
        series(in.message(), found);
      }
      labels = Collections.unmodifiableMap(found);
    }

    private void series(ProtoReader in, Map<String, String> found) throws IOException {
      while (in.hasMore()) {
        int tag = in.tag();
        switch (tag) {
          case SeriesMessage.LABEL -> RawSamples.readLabel(in.message(), found);
          case ReadMessage.SERIES_CHUNK -> chunks.add(chunkMeta(in.message()));
          default -> in.skip(tag);
        }
      }
    }

    private static ChunkMeta chunkMeta(ProtoReader in) throws IOException {
      long minMs = 0;
      long maxMs = 0;
      int encoding = 0;
      int offset = 0;
      int length = 0;
      while (in.hasMore()) {
        int tag = in.tag();
        switch (tag) {
          case ReadMessage.CHUNK_MIN_TIME -> minMs = in.varint();
          case ReadMessage.CHUNK_MAX_TIME -> maxMs = in.varint();
          case ReadMessage.CHUNK_ENCODING -> encoding = (int) in.varint();
          case ReadMessage.CHUNK_DATA -> {
            int end = in.lengthDelimitedEnd();
            offset = in.position();
            length = end - offset;
            in.moveTo(end);
          }
          default -> in.skip(tag);
        }
      }
      return new ChunkMeta(minMs, maxMs, encoding, offset, length);
    }

    /** Labels of the frame's series, in the order in which the node sent them. */
    Map<String, String> labels() {
      return labels;
    }

    /** Whether a chunk of this frame is left that may have samples in the range. */
    boolean hasChunk(long startMs, long endMs) {
      while (nextChunk < chunks.size()) {
        ChunkMeta chunkMeta = chunks.get(nextChunk);
        if (chunkMeta.maxMs() >= startMs && chunkMeta.minMs() <= endMs) {
          return true;
        }
        nextChunk++;
      }
      return false;
    }

    /** The chunk that {@link #hasChunk} found; valid until the next frame is read. */
    ChunkSamples takeChunk() throws IOException {
      ChunkMeta chunkMeta = chunks.get(nextChunk++);
      return ChunkSamples.of(
          chunkMeta.encoding(), new ChunkBits(bytes, chunkMeta.offset(), chunkMeta.length()));
    }

    @Override
    public void close() {
      body.close();
    }
  }
}
