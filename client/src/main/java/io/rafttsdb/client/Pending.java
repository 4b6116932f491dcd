package io.rafttsdb.client;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** A sample or metadata that a {@link SampleWriter} has accepted and that has no outcome yet. */
sealed interface Pending {

  void addTo(RemoteWriteRequest.Builder request);

  /** Its approximate size in a message. */
  int sizeBytes();

  /** How much it counts towards {@link WriterOptions#pendingMax}. */
  int room();

  /** How a refusal identifies it; empty if refusals never do. */
  String refusalName();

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

    @Override
    public String refusalName() {
      return RefusalText.name(series.labels(), sample.timestampMs());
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

    @Override
    public String refusalName() {
      return "";
    }
  }

  /**
   * The parsed body of a 400 response to a write: a line {@code REASON: series={LABELS}
   * timestamp=MS} for each of the first refused samples, the number of further ones, and a note
   * that all others are stored.
   *
   * @param reasons keyed by the rest of the line, from {@code series=} on
   * @param more number of refused samples that are not listed
   * @param isUnderstood whether the text contains nothing else
   */
  record RefusalText(Map<String, String> reasons, long more, boolean isUnderstood) {

    private static final Pattern LINE = Pattern.compile("(.*?): (series=\\{.*} timestamp=-?\\d+)");
    private static final Pattern MORE = Pattern.compile("and (\\d{1,18}) more");
    private static final String END = "all other samples of the request are stored";

    static RefusalText parse(String text) {
      Map<String, String> reasons = new HashMap<>();
      List<String> lines = text.lines().toList();
      boolean isUnderstood = !lines.isEmpty() && lines.get(lines.size() - 1).equals(END);
      long more = 0;
      for (String line : lines) {
        Matcher refusal = LINE.matcher(line);
        Matcher rest = MORE.matcher(line);
        if (refusal.matches()) {
          reasons.put(refusal.group(2), refusal.group(1));
        } else if (rest.matches()) {
          more = Long.parseLong(rest.group(1));
        } else if (!line.equals(END)) {
          isUnderstood = false;
        }
      }
      return new RefusalText(reasons, more, isUnderstood);
    }

    /** Whether every refused sample is listed. */
    boolean isComplete() {
      return isUnderstood && more == 0;
    }

    /**
     * The common reason if all samples were refused; empty if some were stored, or if the listed
     * reasons differ.
     */
    String reasonOfAll(int count) {
      boolean areAll = isUnderstood && more > 0 && reasons.size() + more == count;
      Set<String> different = Set.copyOf(reasons.values());
      return areAll && different.size() == 1
          ? different.iterator().next()
              + " (as the first of "
              + count
              + " that were refused at once)"
          : "";
    }

    /** How such a line names a sample. */
    static String name(Map<String, String> labels, long timestampMs) {
      return labels.entrySet().stream()
          .map(label -> label.getKey() + "=\"" + escaped(label.getValue()) + "\"")
          .collect(Collectors.joining(", ", "series={", "} timestamp=" + timestampMs));
    }

    private static String escaped(String value) {
      return value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    }
  }
}
