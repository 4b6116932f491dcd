package io.rafttsdb.storage.api;

import java.util.ArrayList;
import java.util.List;

/** Counts the series that have some flaw, and names the first few. Not thread-safe. */
public final class SeriesTally {

  private static final int EXAMPLES_MAX = 5;

  private final List<String> examples = new ArrayList<>();
  private long count;

  public void add(Object example) {
    if (count++ < EXAMPLES_MAX) {
      examples.add(example.toString());
    }
  }

  public long count() {
    return count;
  }

  public boolean isEmpty() {
    return count == 0;
  }

  @Override
  public String toString() {
    return String.join("; ", examples)
        + (count > EXAMPLES_MAX ? "; and " + (count - EXAMPLES_MAX) + " more" : "");
  }
}
