package io.rafttsdb.cli.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.diagnosis.Overview;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class OverviewCommandTest {

  private static List<String> row(String unit, Double... values) {
    return OverviewCommand.row(new Overview.Graph("t", unit, 10, Map.of()), "n", List.of(values));
  }

  @Test
  void whatWasNotMeasuredIsADashAndNoZero() {
    assertThat(row("count")).endsWith("-", "-", "-");
    assertThat(row("count", 2.0, 0.0)).endsWith("0.0", "0.0", "2.0");
    assertThat(row("seconds", 2.0, 0.0)).endsWith("-", Shown.time(2), Shown.time(2));
  }
}
