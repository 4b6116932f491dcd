package io.rafttsdb.promql.ast;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NumberTextTest {

  @ParameterizedTest
  @CsvSource({
    "0, 0",
    "-0.0, -0",
    "NaN, NaN",
    "Infinity, +Inf",
    "-Infinity, -Inf",
    "1, 1",
    "-2.5, -2.5",
    "999999, 999999",
    "123456.5, 123456.5",
    "1e6, 1e+06",
    "1234567, 1.234567e+06",
    "9223372036854775807, 9.223372036854776e+18",
    "-1e30, -1e+30",
    "1e300, 1e+300",
    "0.0001, 0.0001",
    "0.00001, 1e-05",
    "-1.5e-7, -1.5e-07",
    "4.9e-324, 5e-324"
  })
  void formatsNumbersLikeGo(double number, String text) {
    assertThat(NumberText.general(number)).isEqualTo(text);
  }
}
