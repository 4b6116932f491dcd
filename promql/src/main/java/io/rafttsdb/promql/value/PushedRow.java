package io.rafttsdb.promql.value;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SeriesView;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** What another node has computed from a series, and sent in place of its samples. */
public final class PushedRow implements SeriesView {
  private final Labels labels;
  private final LongConsumer release;
  private byte @Nullable [] bytes;

  /** {@code release} gets the length of the bytes when they are no longer held. */
  public PushedRow(Labels labels, byte[] bytes, LongConsumer release) {
    this.labels = labels;
    this.bytes = bytes;
    this.release = release;
  }

  @Override
  public Labels labels() {
    return labels;
  }

  @Override
  public SampleCursor samples() {
    throw new IllegalStateException("the samples of " + labels + " stayed in their shard");
  }

  public byte[] bytes() {
    return requireNonNull(bytes, "a shard's row was used after it was released");
  }

  /** Frees the bytes, so that a query does not hold a column both encoded and decoded. */
  public void release() {
    release.accept(bytes().length);
    bytes = null;
  }
}
