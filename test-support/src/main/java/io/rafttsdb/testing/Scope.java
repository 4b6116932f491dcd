package io.rafttsdb.testing;

import java.util.Locale;

/**
 * How much a run tests, as {@code -Dtest.scope} says. Each scope includes those before it. The root
 * pom selects the tests by their tags; a test asks here only for the size of its work.
 */
public enum Scope {
  UNIT,
  /** The default of {@code ./raft-tsdb test}. */
  QUICK,
  /** That of {@code .ci/run}, and of a test that is run by name or without Maven. */
  FULL,
  /** That of {@code .ci/nightly}. */
  ALL;

  static final String PROPERTY = "test.scope";

  public static Scope current() {
    return parse(System.getProperty(PROPERTY, FULL.toString()));
  }

  static Scope parse(String text) {
    for (Scope scope : values()) {
      if (scope.toString().equals(text)) {
        return scope;
      }
    }
    throw new IllegalArgumentException(
        "-D" + PROPERTY + "=" + text + " is unknown; use unit, quick, full or all");
  }

  /** Whether this run is of this scope or a larger one. */
  public boolean isIncluded() {
    return current().compareTo(this) >= 0;
  }

  /** The one of three sizes that fits this run. */
  public static int size(int quick, int full, int all) {
    return switch (current()) {
      case UNIT, QUICK -> quick;
      case FULL -> full;
      case ALL -> all;
    };
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
