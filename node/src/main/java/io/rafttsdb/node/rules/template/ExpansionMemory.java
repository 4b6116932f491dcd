package io.rafttsdb.node.rules.template;

import io.rafttsdb.node.rules.template.Values.Arguments;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.List;

/**
 * Charges the memory of one expansion. Variables and arguments may hold the result of any call, so
 * every result counts until the expansion ends. Not thread-safe.
 */
final class ExpansionMemory implements AutoCloseable {

  /** Covers a few texts of the maximum length while they are built, such as the output. */
  private static final long TEXTS_BYTES = 8L * Template.LENGTH_MAX;

  /** Most expansions charge only once. */
  private static final long STEP_BYTES = 64 << 10;

  /** Escaping for a URL turns one character into up to nine, and copies them. */
  private static final int WORK_BYTES_PER_CHARACTER = 32;

  /** A small object and a reference to it, or an entry of a map with its key. */
  private static final int OBJECT_BYTES = 96;

  private final RequestBudget budget;
  private long heldBytes;
  private long chargedBytes;

  ExpansionMemory(RequestBudget budget) {
    this.budget = budget;
    reserve(0);
  }

  /** Makes room for what a function or method needs to work on these arguments. */
  void beforeCall(List<Object> arguments) {
    long characters = 0;
    for (Object each : arguments) {
      characters += each instanceof String text ? text.length() : 0;
    }
    reserve(WORK_BYTES_PER_CHARACTER * characters + (long) OBJECT_BYTES * arguments.size());
  }

  /** Counts a call's result. Lists of samples are charged by the queries that keep them. */
  Object result(Object value) {
    heldBytes +=
        switch (value) {
          case String text -> 2L * text.length();
          case Arguments(var values, _) -> (long) OBJECT_BYTES * values.size();
          default -> 0;
        };
    reserve(0);
    return value;
  }

  private void reserve(long workBytes) {
    long missing = TEXTS_BYTES + heldBytes + workBytes - chargedBytes;
    if (missing > 0) {
      budget.charge(missing + STEP_BYTES);
      chargedBytes += missing + STEP_BYTES;
    }
  }

  @Override
  public void close() {
    budget.release(chargedBytes);
    chargedBytes = 0;
  }
}
