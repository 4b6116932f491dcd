package io.rafttsdb.storage.model;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The samples of one write request in columnar form, in arrival order. A <em>row</em> is one series
 * with its samples; it names the series by a ref, or by its labels, which means "this series,
 * created if absent". The same series may appear in several rows. A sample is a float or a native
 * histogram; most batches have no histograms, and no column for them.
 *
 * <p>A sample may be a <em>start</em>, a synthetic zero at the time when a counter began. It is
 * stored only if its series has no sample at or after that time, and is otherwise ignored, never
 * refused.
 *
 * <p>A counter's sample may have a {@link ProcessMark}; most batches have no column for them.
 *
 * <p>A row may also have exemplars, with or without samples. Metric metadata belongs to the batch,
 * not to a row.
 *
 * <p>Immutable; owns its arrays.
 */
public final class SampleBatch {

  /** The ref of a row that names its series by labels. Refs handed out start at 1. */
  public static final long NO_REF = 0;

  /** The {@link #labelsChecksum} of a batch that has none. */
  public static final long NO_CHECKSUM = 0;

  private final long[] refs;
  private final @Nullable Labels[] definitions;
  private final long labelsChecksum;
  private final int[] sampleEnds;
  private final long[] timestampsMs;
  private final long[] valueBits;

  /** Null for float samples; the array itself is null if all samples are floats. */
  private final @Nullable NativeHistogram @Nullable [] histograms;

  /** One bit per sample, set for starts; never modified. */
  private final BitSet starts;

  /** Null if no sample has a mark. */
  private final long @Nullable [] marks;

  private final List<RowExemplar> exemplars;
  private final List<MetricMetadata> metadata;

  /** Null for rows that name no replica; the array itself is null if no row names one. */
  private final @Nullable Sender @Nullable [] senders;

  public record RowExemplar(int row, Exemplar exemplar) {}

  /**
   * Who sent a row.
   *
   * @param standsIn whether the series' owner has just lost the target, so that this replica takes
   *     over at once
   */
  public record Sender(HaSender haSender, boolean standsIn) {}

  /** Takes ownership of finished columns. Use {@link Builder} to add rows one at a time. */
  public SampleBatch(
      long[] refs,
      @Nullable Labels[] definitions,
      int[] sampleEnds,
      long[] timestampsMs,
      long[] valueBits,
      @Nullable NativeHistogram @Nullable [] histograms,
      BitSet starts,
      long @Nullable [] marks,
      List<RowExemplar> exemplars,
      List<MetricMetadata> metadata,
      @Nullable Sender @Nullable [] senders) {
    this.refs = refs;
    this.definitions = definitions;
    this.sampleEnds = sampleEnds;
    this.timestampsMs = timestampsMs;
    this.valueBits = valueBits;
    this.histograms = histograms;
    this.starts = starts;
    this.marks = marks;
    this.exemplars = List.copyOf(exemplars);
    this.metadata = List.copyOf(metadata);
    this.senders = senders;
    this.labelsChecksum = NO_CHECKSUM;
  }

  /** The same samples, with their series named in another way. */
  private SampleBatch(
      SampleBatch batch, long[] refs, @Nullable Labels[] definitions, long labelsChecksum) {
    this.refs = refs;
    this.definitions = definitions;
    this.labelsChecksum = labelsChecksum;
    this.sampleEnds = batch.sampleEnds;
    this.timestampsMs = batch.timestampsMs;
    this.valueBits = batch.valueBits;
    this.histograms = batch.histograms;
    this.starts = batch.starts;
    this.marks = batch.marks;
    this.exemplars = batch.exemplars;
    this.metadata = batch.metadata;
    this.senders = batch.senders;
  }

  public SampleBatch withLabelsChecksum(long checksum) {
    return new SampleBatch(this, refs, definitions, checksum);
  }

  /**
   * Names the series from {@code firstRef} on by their labels; a ref without labels stays. Returns
   * this batch if it has no such ref, else one without a checksum.
   */
  public SampleBatch withLabelsFrom(long firstRef, LongFunction<@Nullable Labels> labelsOf) {
    SampleBatch named = null;
    for (int row = 0; row < refs.length; row++) {
      Labels labels =
          refs[row] == NO_REF || refs[row] < firstRef ? null : labelsOf.apply(refs[row]);
      if (labels != null) {
        if (named == null) {
          named = new SampleBatch(this, refs.clone(), definitions.clone(), NO_CHECKSUM);
        }
        named.refs[row] = NO_REF;
        named.definitions[row] = labels;
      }
    }
    return named == null ? this : named;
  }

  /** The same rows without these samples, and without a checksum. A row may become empty. */
  public SampleBatch without(BitSet samples) {
    Builder kept = new Builder();
    for (int row = 0; row < refs.length; row++) {
      kept.row(refs[row], definitions[row]).sender(sender(row));
      for (int i = sampleStart(row); i < sampleEnd(row); i++) {
        if (!samples.get(i)) {
          copy(i, kept);
        }
      }
    }
    kept.exemplars.addAll(exemplars);
    kept.metadata.addAll(metadata);
    return kept.build();
  }

  private void copy(int sample, Builder to) {
    NativeHistogram histogram = histogram(sample);
    if (histogram == null) {
      to.sample(timestampsMs[sample], valueBits[sample]);
    } else {
      to.histogram(timestampsMs[sample], histogram);
    }
    if (isStart(sample)) {
      to.asStart();
    }
    to.mark(mark(sample));
  }

  /** A checksum of the labels that the refs stand for on the leader, or {@link #NO_CHECKSUM}. */
  public long labelsChecksum() {
    return labelsChecksum;
  }

  public boolean isEmpty() {
    return refs.length == 0 && metadata.isEmpty();
  }

  public int rowCount() {
    return refs.length;
  }

  public int sampleCount() {
    return timestampsMs.length;
  }

  /** Ref of a row's series, or {@link #NO_REF} where the row has {@link #definition labels}. */
  public long ref(int row) {
    return refs[row];
  }

  public Labels definition(int row) {
    Labels definition = definitions[row];
    if (definition == null) {
      throw new IllegalStateException(
          "row " + row + " has no labels, only the series ref " + refs[row]);
    }
    return definition;
  }

  /** The replica that sent a row, or null where it names none. */
  public @Nullable Sender sender(int row) {
    return senders == null ? null : senders[row];
  }

  public boolean hasSenders() {
    return senders != null;
  }

  /** First sample of a row, an index into {@link #timestampMs} and {@link #valueBits}. */
  public int sampleStart(int row) {
    return row == 0 ? 0 : sampleEnds[row - 1];
  }

  /** One past the last sample of a row. */
  public int sampleEnd(int row) {
    return sampleEnds[row];
  }

  public long timestampMs(int sample) {
    return timestampsMs[sample];
  }

  /** The bits of a float; 0 where the sample is a histogram. */
  public long valueBits(int sample) {
    return valueBits[sample];
  }

  public boolean hasHistograms() {
    return histograms != null;
  }

  /** The number of samples that were actually sent, which excludes starts. */
  public int sentCount() {
    return sampleCount() - starts.cardinality();
  }

  public int sentHistogramCount() {
    int count = 0;
    if (histograms != null) {
      for (int i = 0; i < histograms.length; i++) {
        count += histograms[i] == null || starts.get(i) ? 0 : 1;
      }
    }
    return count;
  }

  public boolean hasStarts() {
    return !starts.isEmpty();
  }

  public boolean isStart(int sample) {
    return starts.get(sample);
  }

  /** The index of the first start at or after a sample, or -1. */
  public int nextStart(int sample) {
    return starts.nextSetBit(sample);
  }

  /**
   * The index of the first sample at or after this one that is no start; it may be past the end.
   */
  public int nextSent(int sample) {
    return starts.nextClearBit(sample);
  }

  public boolean hasMarks() {
    return marks != null;
  }

  /** The {@link ProcessMark} of a sample. */
  public long mark(int sample) {
    return marks == null ? ProcessMark.NONE : marks[sample];
  }

  public @Nullable NativeHistogram histogram(int sample) {
    return histograms == null ? null : histograms[sample];
  }

  /** The exemplars by ascending row, and in arrival order within a row. */
  public List<RowExemplar> exemplars() {
    return exemplars;
  }

  public List<MetricMetadata> metadata() {
    return metadata;
  }

  public boolean hasAttachments() {
    return !exemplars.isEmpty() || !metadata.isEmpty();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof SampleBatch batch
        && Arrays.equals(refs, batch.refs)
        && Arrays.equals(definitions, batch.definitions)
        && labelsChecksum == batch.labelsChecksum
        && Arrays.equals(sampleEnds, batch.sampleEnds)
        && Arrays.equals(timestampsMs, batch.timestampsMs)
        && Arrays.equals(valueBits, batch.valueBits)
        && Arrays.equals(histograms, batch.histograms)
        && starts.equals(batch.starts)
        && Arrays.equals(marks, batch.marks)
        && exemplars.equals(batch.exemplars)
        && metadata.equals(batch.metadata)
        && Arrays.equals(senders, batch.senders);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(refs) * 31 + Arrays.hashCode(timestampsMs);
  }

  @Override
  public String toString() {
    return "SampleBatch[" + rowCount() + " rows, " + sampleCount() + " samples]";
  }

  /** Collects rows; not thread-safe. Reusable after {@link #build}. */
  public static final class Builder {
    private long[] refs = new long[64];
    private @Nullable Labels[] definitions = new Labels[64];
    private int[] sampleEnds = new int[64];
    private int rows;
    private long[] timestampsMs = new long[64];
    private long[] valueBits = new long[64];
    private @Nullable NativeHistogram @Nullable [] histograms;
    private int samples;
    private BitSet starts = new BitSet(0);
    private long @Nullable [] marks;
    private final List<RowExemplar> exemplars = new ArrayList<>(0);
    private final List<MetricMetadata> metadata = new ArrayList<>(0);
    private @Nullable Sender @Nullable [] senders;

    public Builder series(long ref) {
      if (ref < 1) {
        throw new IllegalArgumentException("invalid series ref " + ref + ", expected 1 or more");
      }
      return row(ref, null);
    }

    /** Begins a row of a series that may not exist yet. */
    public Builder series(Labels labels) {
      return row(NO_REF, labels);
    }

    private Builder row(long ref, @Nullable Labels labels) {
      if (rows == refs.length) {
        refs = Arrays.copyOf(refs, rows * 2);
        definitions = Arrays.copyOf(definitions, rows * 2);
        sampleEnds = Arrays.copyOf(sampleEnds, rows * 2);
      }
      refs[rows] = ref;
      definitions[rows] = labels;
      sampleEnds[rows] = samples;
      rows++;
      return this;
    }

    public Builder histogram(long timestampMs, NativeHistogram histogram) {
      sample(timestampMs, 0);
      @Nullable NativeHistogram[] column = histograms;
      if (column == null) {
        column = new NativeHistogram[timestampsMs.length];
      } else if (column.length < samples) {
        column = Arrays.copyOf(column, timestampsMs.length);
      }
      column[samples - 1] = histogram.stripped();
      histograms = column;
      return this;
    }

    public Builder sample(long timestampMs, long bits) {
      if (rows == 0) {
        throw new IllegalStateException("add a series before adding a sample");
      }
      if (samples == timestampsMs.length) {
        timestampsMs = Arrays.copyOf(timestampsMs, samples * 2);
        valueBits = Arrays.copyOf(valueBits, samples * 2);
      }
      timestampsMs[samples] = timestampMs;
      valueBits[samples] = bits;
      samples++;
      sampleEnds[rows - 1] = samples;
      return this;
    }

    public Builder asStart() {
      if (samples == 0) {
        throw new IllegalStateException("add a sample before setting its start time");
      }
      starts.set(samples - 1);
      return this;
    }

    /** Sets the {@link ProcessMark} of the last sample, unless that can't have it. */
    public Builder mark(long mark) {
      if (mark != ProcessMark.NONE && ProcessMark.fits(mark, timestampsMs[samples - 1])) {
        markColumn()[samples - 1] = mark;
      }
      return this;
    }

    private long[] markColumn() {
      if (marks == null) {
        marks = new long[timestampsMs.length];
      } else if (marks.length < samples) {
        marks = Arrays.copyOf(marks, timestampsMs.length);
      }
      return marks;
    }

    /** Sets the sender of the current row. */
    public Builder sender(@Nullable Sender sender) {
      @Nullable Sender[] column = senders;
      if (column == null) {
        if (sender == null) {
          return this;
        }
        column = new Sender[refs.length];
      } else if (column.length < rows) {
        column = Arrays.copyOf(column, refs.length);
      }
      column[rows - 1] = sender;
      senders = column;
      return this;
    }

    /**
     * Sorts the current row by time; equal timestamps keep their order. Returns where in the row
     * each sample was before.
     */
    public int[] sortRow() {
      int start = rows < 2 ? 0 : sampleEnds[rows - 2];
      long[] times = Arrays.copyOfRange(timestampsMs, start, samples);
      long[] values = Arrays.copyOfRange(valueBits, start, samples);
      Integer[] order = new Integer[times.length];
      Arrays.setAll(order, i -> i);
      Arrays.sort(order, Comparator.comparingLong(i -> times[i]));
      for (int i = 0; i < order.length; i++) {
        timestampsMs[start + i] = times[order[i]];
        valueBits[start + i] = values[order[i]];
      }
      BitSet beginning = starts.get(start, samples);
      for (int i = 0; i < order.length; i++) {
        starts.set(start + i, beginning.get(order[i]));
      }
      if (marks != null) {
        long[] all = markColumn();
        long[] row = Arrays.copyOfRange(all, start, samples);
        for (int i = 0; i < order.length; i++) {
          all[start + i] = row[order[i]];
        }
      }
      @Nullable NativeHistogram[] column = histograms;
      if (column != null) {
        if (column.length < samples) {
          column = Arrays.copyOf(column, timestampsMs.length);
          histograms = column;
        }
        @Nullable NativeHistogram[] row = Arrays.copyOfRange(column, start, samples);
        for (int i = 0; i < order.length; i++) {
          column[start + i] = row[order[i]];
        }
      }
      int first = exemplars.size();
      while (first > 0 && exemplars.get(first - 1).row == rows - 1) {
        first--;
      }
      exemplars
          .subList(first, exemplars.size())
          .sort(Comparator.comparingLong(each -> each.exemplar.timestampMs()));
      return Arrays.stream(order).mapToInt(Integer::intValue).toArray();
    }

    public Builder exemplar(Exemplar exemplar) {
      if (rows == 0) {
        throw new IllegalStateException("add a series before adding an exemplar");
      }
      exemplars.add(new RowExemplar(rows - 1, exemplar));
      return this;
    }

    public Builder metadata(MetricMetadata family) {
      metadata.add(family);
      return this;
    }

    public int rowCount() {
      return rows;
    }

    public int sampleCount() {
      return samples;
    }

    public boolean isEmpty() {
      return rows == 0 && metadata.isEmpty();
    }

    public int exemplarCount() {
      return exemplars.size();
    }

    public int metadataCount() {
      return metadata.size();
    }

    public SampleBatch build() {
      SampleBatch batch =
          new SampleBatch(
              Arrays.copyOf(refs, rows),
              Arrays.copyOf(definitions, rows),
              Arrays.copyOf(sampleEnds, rows),
              Arrays.copyOf(timestampsMs, samples),
              Arrays.copyOf(valueBits, samples),
              histograms == null ? null : Arrays.copyOf(histograms, samples),
              starts,
              marks == null ? null : Arrays.copyOf(marks, samples),
              exemplars,
              metadata,
              senders == null ? null : Arrays.copyOf(senders, rows));
      Arrays.fill(definitions, 0, rows, null);
      histograms = null;
      starts = new BitSet(0); // the batch owns the old one, even if it is empty
      marks = null;
      senders = null;
      exemplars.clear();
      metadata.clear();
      rows = 0;
      samples = 0;
      return batch;
    }
  }
}
