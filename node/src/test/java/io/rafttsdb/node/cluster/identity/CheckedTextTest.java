package io.rafttsdb.node.cluster.identity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class CheckedTextTest {

  private static byte[] text(String value) {
    return new CheckedText("identity").with("field", value).toBytes();
  }

  @Test
  void textThatCouldNotBeReadBackIsRejected() throws Exception {
    String longest = "x".repeat(CheckedText.BYTES_MAX - text("").length);

    assertThat(CheckedText.parse("identity", text(longest)).one("field")).isEqualTo(longest);
    assertThatThrownBy(() -> text(longest + "x")).hasMessageContaining("the limit is 65536");
  }
}
