package io.rafttsdb.node.cluster.messages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.node.cluster.messages.MembersReport.Line;
import io.rafttsdb.node.text.JsonRecords;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class MembersReportTest {

  @Test
  void aReportRoundTrips() throws Exception {
    MembersReport report =
        new MembersReport(
            "0f8fad5b-d9cb-469f-a165-70867728950e",
            12,
            false,
            "adding node2: \"it\" starts",
            List.of(
                new Line("node1", "a1", "h1:9090", "h1:10090", "voter", true, 20L, 20L, 0L, 0L),
                new Line(
                    "node2",
                    "a2",
                    "[::1]:9090",
                    "[::1]:10090",
                    "listener",
                    false,
                    null,
                    null,
                    null,
                    812L)));

    byte[] json = JsonRecords.toBytes(report);

    assertThat(JsonRecords.read(json, MembersReport.class)).isEqualTo(report);
    assertThat(new String(json, UTF_8)).contains("\"appliedIndex\" : null");
    assertThat(report.contains("node2-a2")).isTrue();
    assertThat(report.contains("node2-a3")).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "[]",
        "{}",
        "{\"clusterId\":\"x\",\"index\":\"seven\",\"settled\":true,\"change\":\"\"}",
        "{\"clusterId\":\"x\",\"index\":7,\"settled\":true,\"change\":\"\",\"members\":[{}]}",
        "{\"clusterId\":\"x\",\"index\":7,\"settled\":true,\"members\":[]}"
      })
  void aMalformedReportIsRejected(String json) {
    assertThatThrownBy(() -> JsonRecords.read(json, MembersReport.class))
        .isInstanceOf(IOException.class);
  }
}
