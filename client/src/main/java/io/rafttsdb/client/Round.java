package io.rafttsdb.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Queue;
import java.util.stream.Stream;

/**
 * Samples that are sent concurrently. The next round begins when all of them have an outcome.
 *
 * <p>A cluster refuses samples that are too far behind its newest one, judged at the start of each
 * request. So a round consists of the batches that a single lane would send one after another, and
 * has several only if they are so close in time that their order can't matter.
 *
 * @param lanes each has all samples of its series, in the order of writing
 */
record Round(List<List<Pending>> lanes) {

  /** A cluster accepts at least half a block range behind its newest sample: an hour by default. */
  private static final Duration SPAN_MAX = Duration.ofMinutes(5);

  /** A node names the positions of this many refused samples. */
  private static final int REQUEST_SAMPLES_MAX = 10_000;

  /** Approximate limit on a request before compression; a node accepts 16 MiB. */
  private static final int REQUEST_BYTES_MAX = 2 << 20;

  static int batchSamplesMax(WriterOptions options) {
    return Math.min(options.batchSamplesMax(), REQUEST_SAMPLES_MAX);
  }

  /** The first items, as many as make one request. */
  static List<Pending> firstBatch(Iterable<Pending> items, WriterOptions options) {
    List<Pending> batch = new ArrayList<>();
    long bytes = 0;
    for (Pending each : items) {
      batch.add(each);
      bytes += each.sizeBytes();
      if (batch.size() == batchSamplesMax(options) || bytes >= REQUEST_BYTES_MAX) {
        break;
      }
    }
    return batch;
  }

  /** Removes a round from a queue that is not empty. */
  static Round takeFrom(Queue<Pending> queue, WriterOptions options) {
    List<Pending> taken = new ArrayList<>();
    LongSummaryStatistics times = new LongSummaryStatistics();
    int batches = 0;
    do {
      List<Pending> batch = firstBatch(queue, options);
      for (Pending each : batch) {
        if (each instanceof Pending.OfSample sample) {
          times.accept(sample.sample().timestampMs());
        }
      }
      long spanMs = times.getMax() - times.getMin(); // unsigned
      if (batches > 0 && Long.compareUnsigned(spanMs, SPAN_MAX.toMillis()) > 0) {
        break;
      }
      batch.forEach(each -> taken.add(queue.remove()));
      batches++;
    } while (batches < options.lanes() && queue.size() >= batchSamplesMax(options));
    return new Round(batches == 1 ? List.of(taken) : spread(taken, batches));
  }

  /** Gives each series to the lane that has the least so far, and all metadata to the first. */
  private static List<List<Pending>> spread(List<Pending> items, int count) {
    List<List<Pending>> lanes =
        Stream.<List<Pending>>generate(ArrayList::new).limit(count).toList();
    Comparator<List<Pending>> bySize = Comparator.comparingInt(List::size);
    Map<Series, List<Pending>> laneOf = new HashMap<>();
    for (Pending each : items) {
      List<Pending> lane =
          each instanceof Pending.OfSample sample
              ? laneOf.computeIfAbsent(sample.series(), series -> Collections.min(lanes, bySize))
              : lanes.get(0);
      lane.add(each);
    }
    return lanes.stream().filter(lane -> !lane.isEmpty()).toList();
  }
}
