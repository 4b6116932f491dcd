package io.rafttsdb.node.ingest;

import io.rafttsdb.node.ha.HaFilter;
import io.rafttsdb.storage.model.SampleBatch;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * The earlier duplicates that a takeover put into a batch, by their indexes there. They were
 * answered when they came, so this request's answer leaves them out. For one thread.
 */
final class RecalledSamples {

  private final BitSet samples = new BitSet(0);

  /** Notes the samples that were just added to the batch. */
  void add(List<HaFilter.Sample> added, SampleBatch.Builder batch) {
    samples.set(batch.sampleCount() - added.size(), batch.sampleCount());
  }

  /** See {@link SampleOrigins#reorder}. */
  void reorder(int start, int[] order) {
    BitSet before = samples.get(start, start + order.length);
    for (int i = 0; i < order.length; i++) {
      samples.set(start + i, before.get(order[i]));
    }
  }

  boolean contains(int sample) {
    return samples.get(sample);
  }

  int count(IntPredicate condition) {
    return samples.isEmpty() ? 0 : (int) samples.stream().filter(condition).count();
  }
}
