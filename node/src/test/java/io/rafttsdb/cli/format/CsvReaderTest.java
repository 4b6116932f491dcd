package io.rafttsdb.cli.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.node.text.TextInput.UnreadableText;
import org.junit.jupiter.api.Test;

final class CsvReaderTest {

  @Test
  void quotesThatJoinEveryLineToAllLaterOnesEndTheReading() {
    byte[] text = "a\",b,\"c\n".repeat(5000).getBytes(UTF_8);

    assertThatThrownBy(() -> CsvReader.first(text, ',', 5000))
        .isInstanceOf(UnreadableText.class)
        .hasMessageContaining("too many quotes are not closed");
  }
}
