package io.rafttsdb.cli.terminal;

import java.time.Duration;
import java.util.Locale;

/** Formats numbers for people, like the {@code humanize} template functions of Prometheus. */
public final class Humanize {

  private static final String[] SIZES = {"B", "KiB", "MiB", "GiB", "TiB"};
  private static final int SIZE_STEP = 1024;

  private Humanize() {}

  /** {@code 1.2 GiB}. */
  public static String bytes(double bytes) {
    int unit = 0;
    double left = bytes;
    while (left >= SIZE_STEP && unit < SIZES.length - 1) {
      left /= SIZE_STEP;
      unit++;
    }
    return String.format(Locale.ROOT, unit == 0 ? "%.0f %s" : "%.1f %s", left, SIZES[unit]);
  }

  public static String bytes(long bytes) {
    return bytes((double) bytes);
  }

  /** {@code 1,234,567}. */
  public static String count(long number) {
    return String.format(Locale.ROOT, "%,d", number);
  }

  public static String count(double number) {
    return String.format(Locale.ROOT, "%,.0f", number);
  }

  /** {@code 1 block} or {@code 1,234 blocks}. */
  public static String count(long number, String noun) {
    return count(number) + " " + noun + (number == 1 ? "" : "s");
  }

  /** {@code 1 sample} or {@code 1,234 samples}. */
  public static String samples(long number) {
    return count(number, "sample");
  }

  /** {@code 1 h 02 min}, {@code 3 min 05 s} or {@code 12 s}. */
  public static String duration(Duration duration) {
    if (duration.toHours() > 0) {
      return String.format(
          Locale.ROOT, "%d h %02d min", duration.toHours(), duration.toMinutesPart());
    }
    return duration.toMinutes() > 0
        ? String.format(
            Locale.ROOT, "%d min %02d s", duration.toMinutes(), duration.toSecondsPart())
        : duration.toSeconds() + " s";
  }
}
