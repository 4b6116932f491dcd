package io.rafttsdb.node.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class TenantNumbersTest {

  private static final TenantNumbers NUMBERS = new TenantNumbers(List.of("a", "b", "c", "d", "e"));

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"a|0", "a b c d e|0-4", "a c d|0,2-3", "a b e|0-1,4"})
  void neighborsBecomeRanges(String names, String text) throws IOException {
    List<String> tenants = List.of(names.split(" "));
    assertThat(NUMBERS.text(tenants.reversed())).isEqualTo(text);
    assertThat(NUMBERS.parse(text)).isEqualTo(tenants);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "5", "-1", "3-1", "0-2,2", "0-", "a"})
  void anythingElseIsRefused(String text) {
    assertThatIOException().isThrownBy(() -> NUMBERS.parse(text));
  }
}
