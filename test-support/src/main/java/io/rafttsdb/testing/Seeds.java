package io.rafttsdb.testing;

import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/**
 * The seeds of all random tests: consecutive numbers from 0 on. With {@code -Dtest.seed=500} they
 * begin at 500, and with {@code -Dtest.seed=500..999} a test runs exactly those.
 */
public final class Seeds {

  static final String PROPERTY = "test.seed";
  private static final String MINUTES = "test.minutes";

  /** Followed by its seed, this is the name of a test that {@link ConsoleReport} can run alone. */
  public static final String NAME_PREFIX = "seed ";

  private static final Pattern FORM = Pattern.compile("(\\d{1,18})(?:\\.\\.(\\d{1,18}))?");

  private Seeds() {}

  /** For a test that needs one seed. */
  public static long first() {
    return take(1).findFirst().orElseThrow();
  }

  /** So many seeds, unless the property names a range. */
  public static LongStream take(int count) {
    return take(count, System.getProperty(PROPERTY, "0"));
  }

  /** As {@link #take}, but with {@code -Dtest.minutes} as many as begin within that time. */
  public static LongStream takeOrFillTheTime(int count) {
    String minutes = System.getProperty(MINUTES);
    return minutes == null
        ? take(count)
        : within(
            take(Integer.MAX_VALUE), Duration.ofMinutes(Long.parseLong(minutes)), System::nanoTime);
  }

  static LongStream within(LongStream seeds, Duration time, LongSupplier nanoClock) {
    long startNanos = nanoClock.getAsLong();
    return seeds.takeWhile(_ -> nanoClock.getAsLong() - startNanos < time.toNanos());
  }

  static LongStream take(int count, String property) {
    Matcher form = FORM.matcher(property);
    if (form.matches()) {
      long first = Long.parseLong(form.group(1));
      long last = form.group(2) == null ? first + count - 1 : Long.parseLong(form.group(2));
      if (first <= last) {
        return LongStream.rangeClosed(first, last);
      }
    }
    throw new IllegalArgumentException(
        "-D%s=%s names no seed; use a number such as 500, or a range such as 500..999"
            .formatted(PROPERTY, property));
  }
}
