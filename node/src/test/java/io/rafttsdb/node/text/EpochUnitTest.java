package io.rafttsdb.node.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigDecimal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

final class EpochUnitTest {

  private static final long NOW_MS = 1_796_889_600_000L;

  @ParameterizedTest
  @CsvSource({
    "1796889600,SECONDS",
    "-725846400,SECONDS",
    "1796889600000,MILLISECONDS",
    "1796889600000000,MICROSECONDS",
    "1796889600000000000,NANOSECONDS",
    "46366.33333,SPREADSHEET_DAYS"
  })
  void theUnitOfARecentTimestampIsDetected(String number, EpochUnit unit) {
    assertThat(EpochUnit.likely(Double.parseDouble(number))).contains(unit);
    long expected = number.startsWith("-") ? -725_846_400_000L : NOW_MS;
    assertThat(unit.toMs(new BigDecimal(number))).isEqualTo(expected);
  }

  /** Rounding such a number would compute a power of ten with as many digits as its exponent. */
  @ParameterizedTest
  @EnumSource(EpochUnit.class)
  void hugeExponentsAreNotExpanded(EpochUnit unit) {
    assertThat(unit.toMs(new BigDecimal("1e-999999999"))).isEqualTo(unit.toMs(BigDecimal.ZERO));
    assertThat(unit.toMs(new BigDecimal("-1e-999999999")))
        .isEqualTo(unit.toMs(new BigDecimal("-1e-9")));
    assertThat(unit.toMs(new BigDecimal("0e999999999"))).isEqualTo(unit.toMs(BigDecimal.ZERO));
    assertThatThrownBy(() -> unit.toMs(new BigDecimal("1e999999999")))
        .isInstanceOf(ArithmeticException.class)
        .hasMessage("the time is out of range");
  }

  @Test
  void aTimestampInAnotherUnitIsFlagged() {
    assertThat(EpochUnit.MILLISECONDS.doubt(NOW_MS / 1000, NOW_MS))
        .contains(
            "expected a time in milliseconds since 1970, found one that looks like seconds: it"
                + " would be 1970-01-21T19:08:09.600Z");
    assertThat(EpochUnit.SECONDS.meant(NOW_MS * 1000, NOW_MS)).contains(EpochUnit.MILLISECONDS);
    assertThat(EpochUnit.SECONDS.meant(46_366_000, NOW_MS)).contains(EpochUnit.SPREADSHEET_DAYS);
    assertThat(EpochUnit.MILLISECONDS.meant(NOW_MS, NOW_MS)).isEmpty();
    assertThat(EpochUnit.MILLISECONDS.meant(1000, NOW_MS)).isEmpty();
    assertThat(EpochUnit.MILLISECONDS.meant(NOW_MS / 1000, 1_000_000)).isEmpty(); // a clock's start
  }
}
