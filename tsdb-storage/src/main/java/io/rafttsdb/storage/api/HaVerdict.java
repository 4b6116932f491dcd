package io.rafttsdb.storage.api;

import io.rafttsdb.storage.api.HaVerdict.Takeover;
import io.rafttsdb.storage.model.HaSender;

/** The deduplication decision for a {@link HaSender}'s sample, based on who owns its series. */
public enum HaVerdict {
  /** The usual append rules apply. */
  TAKEN,
  /** The series already has this scrape from another sender. */
  DUPLICATE,
  /** The owner is late: the sender becomes the owner with this sample. */
  TAKES_OVER;

  /** Why another sender became the owner of a series. */
  public enum Takeover {
    LATE,
    /** The owner lost the target, and the other one still has it. */
    STALE,
    /** The owner could not reach the target, and the other one could. */
    DOWN,
    /** An operator prefers it. */
    PREFERRED
  }
}
