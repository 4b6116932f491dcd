package io.rafttsdb.node.config;

import static java.util.Objects.requireNonNullElse;

import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A retention such as {@code 6m}, which people write for months. */
public record BareMinutes(int count) {

  private static final Pattern FORM = Pattern.compile("\\s*0*(\\d{1,3})\\s*m\\s*");
  private static final int COUNT_MAX = 120;

  public static Optional<BareMinutes> of(@Nullable String text) {
    var found = FORM.matcher(requireNonNullElse(text, ""));
    return found.matches()
        ? Optional.of(new BareMinutes(Integer.parseInt(found.group(1))))
            .filter(each -> each.count <= COUNT_MAX)
        : Optional.empty();
  }

  public long toMillis() {
    return Duration.ofMinutes(count).toMillis();
  }

  /** Every release reads this, and none asks about it. */
  public String inSeconds() {
    return Duration.ofMinutes(count).toSeconds() + "s";
  }

  /** Whether it has to be confirmed, given the first and the last time of the history. */
  public boolean deletesMoreThanADay(long oldestMs, long newestMs) {
    return (double) newestMs - toMillis() - oldestMs > Duration.ofDays(1).toMillis();
  }

  public String advice() {
    return count
        + "m means minutes: write "
        + PrometheusDuration.ofMonths(count)
        + " for months, or "
        + count
        + "min for minutes";
  }
}
