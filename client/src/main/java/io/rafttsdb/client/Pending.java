package io.rafttsdb.client;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A sample or metadata that a {@link SampleWriter} has accepted and that has no outcome yet. */
sealed interface Pending {

  void addTo(RemoteWriteRequest.Builder request);

  /** Its approximate size in a message. */
  int sizeBytes();

  /** How much it counts towards {@link WriterOptions#pendingMax}. */
  int room();

  CompletableFuture<SampleOutcome> outcome();

  /** A sample, with its exemplars. */
  record OfSample(
      Series series,
      SeriesSample sample,
      List<Exemplar> exemplars,
      int room,
      CompletableFuture<SampleOutcome> outcome)
      implements Pending {

    private static final int SAMPLE_BYTES = 24;
    private static final int BUCKET_BYTES = 8;
    private static final int EXEMPLAR_BYTES = 160;

    /** This many buckets count as one float sample. */
    private static final int BUCKETS_PER_ROOM = 8;

    static OfSample of(Series series, SeriesSample sample, List<Exemplar> exemplars) {
      int room = 1 + buckets(sample) / BUCKETS_PER_ROOM + exemplars.size();
      return new OfSample(series, sample, exemplars, room, new CompletableFuture<>());
    }

    @Override
    public void addTo(RemoteWriteRequest.Builder request) {
      request.add(series, sample);
      exemplars.forEach(exemplar -> request.add(series, exemplar));
    }

    @Override
    public int sizeBytes() {
      return series.encoded().length
          + SAMPLE_BYTES
          + buckets(sample) * BUCKET_BYTES
          + exemplars.size() * EXEMPLAR_BYTES;
    }

    private static int buckets(SeriesSample sample) {
      if (!(sample instanceof HistogramSample histogram)) {
        return 0;
      }
      BucketLayout layout = histogram.histogram().layout();
      return BucketLayout.count(layout.positive()) + BucketLayout.count(layout.negative());
    }
  }

  record OfMetadata(MetricMetadata metadata, CompletableFuture<SampleOutcome> outcome)
      implements Pending {

    @Override
    public void addTo(RemoteWriteRequest.Builder request) {
      request.add(metadata);
    }

    @Override
    public int sizeBytes() {
      return metadata.family().length() + metadata.help().length() + metadata.unit().length();
    }

    @Override
    public int room() {
      return 1;
    }
  }
}
