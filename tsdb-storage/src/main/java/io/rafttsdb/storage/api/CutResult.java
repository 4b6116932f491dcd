package io.rafttsdb.storage.api;

import java.util.List;

/** The outcome of cutting the Head; the same on every replica. */
public sealed interface CutResult {

  /**
   * The immutable heads that now wait for blocks, oldest first. If none, only the cut time moved.
   */
  record Done(List<ImmutableHeadRange> ranges) implements CutResult {
    public Done {
      ranges = List.copyOf(ranges);
    }
  }

  record Refused(String reason) implements CutResult {}
}
