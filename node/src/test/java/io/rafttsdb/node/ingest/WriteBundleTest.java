package io.rafttsdb.node.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

final class WriteBundleTest {

  @Test
  void aFullBundleIsReadBack() throws BadRequest {
    WriteBundle sent = new WriteBundle();
    for (int i = 0; i < WriteBundle.PARTS_MAX; i++) {
      byte[] block = new byte[WriteBundle.BYTES_MAX / WriteBundle.PARTS_MAX];
      block[i] = 1;
      WriteBundle.Part part = new WriteBundle.Part(255 - i, block);
      assertThat(sent.hasRoom(part)).isTrue();
      sent.add(part);
    }
    assertThat(sent.hasRoom(new WriteBundle.Part(1, new byte[0]))).isFalse();
    WriteBundle read = WriteBundle.parse(sent.header(), sent.body());
    assertThat(read.header()).isEqualTo(sent.header());
    assertThat(read.body()).isEqualTo(sent.body());
  }

  @Test
  void aHeaderThatDoesNotDescribeTheBodyIsRefused() {
    String tooMany = "1:0,".repeat(WriteBundle.PARTS_MAX) + "2:4";
    for (String header :
        List.of("", "1:3", "1:5", "1:4,", "1:-4", "x:4", "1:9999999999", tooMany)) {
      assertThatThrownBy(() -> WriteBundle.parse(header, new byte[4]), header)
          .isInstanceOf(BadRequest.class);
    }
  }
}
