package io.rafttsdb.node.config;

import static java.util.Objects.requireNonNullElse;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A retention such as {@code 6m}, which people write for months. */
public record BareMinutes(BigDecimal count) {

  private static final Pattern FORM = Pattern.compile("\\s*0*(\\d{1,3}(\\.\\d{1,9})?)\\s*m\\s*");
  private static final int COUNT_MAX = 120;

  public static Optional<BareMinutes> of(@Nullable String text) {
    var found = FORM.matcher(requireNonNullElse(text, ""));
    return found.matches()
        ? Optional.of(new BareMinutes(new BigDecimal(found.group(1))))
            .filter(each -> each.count.doubleValue() <= COUNT_MAX)
        : Optional.empty();
  }

  public long toMillis() {
    return PrometheusDuration.parse(count.toPlainString() + "m").toMillis();
  }

  /** Every release reads this, and none asks about it. */
  public String inMilliseconds() {
    return toMillis() + "ms";
  }

  /** Whether it has to be confirmed, given the first and the last time of the history. */
  public boolean deletesMoreThanADay(long oldestMs, long newestMs) {
    return (double) newestMs - toMillis() - oldestMs > Duration.ofDays(1).toMillis();
  }

  public String advice() {
    return count
        + "m means minutes: write "
        + PrometheusDuration.ofMonths((int) Math.ceil(count.doubleValue()))
        + " for months, or "
        + count
        + "min for minutes";
  }
}
