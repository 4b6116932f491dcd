package io.rafttsdb.node;

import static io.rafttsdb.node.ReleasedMessages.assertWritten;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The comparison with golden files fails for what an earlier release could not read. */
final class ReleasedMessagesTest {

  private static final String FILE = "cluster/block-files.json";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"sizeBytes | size", "7 | \"7\"", "7 | 7.0", "7 | 8", "7 | null", "] | ,{}]"})
  void anotherNameTypeOrValueFails(String before, String after) throws IOException {
    byte[] changed = changed(before, after);
    assertThatThrownBy(() -> assertWritten(FILE, changed)).isInstanceOf(AssertionError.class);
  }

  @Test
  void aNewFieldPasses() throws IOException {
    byte[] changed = changed("{", "{\"new\": 1,");
    assertThat(assertWritten(FILE, changed)).isNotEqualTo(changed);
  }

  private static byte[] changed(String before, String after) throws IOException {
    return new String(ReleasedMessages.read(FILE), UTF_8).replace(before, after).getBytes(UTF_8);
  }
}
