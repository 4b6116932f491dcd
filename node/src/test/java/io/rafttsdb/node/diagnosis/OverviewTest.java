package io.rafttsdb.node.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.diagnosis.NodeVitals.Point;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class OverviewTest {

  private static final Point STARTING = new Point(0, 0, 0, 0, 0, 0, 0, 0, 0, true);
  private static final Point BUSY = new Point(50, 0, 0, 2, 4, 1, 1, 700, 900, false);
  private static final Point EMPTY_AND_IDLE = new Point(0, 0, 0, 0, 0, 0, 0, 0, 900, false);

  private static Overview of(Overview.Disk disk, Point... points) {
    var node =
        new NodeVitals(
            List.of(), List.of(points), List.of(), disk, Map.of(), Map.of(), null, null, List.of());
    return Overview.of(Map.of("n0", node), List.of(), "");
  }

  private static List<Double> line(Overview overview, String title) {
    return overview.graphs().stream()
        .filter(graph -> graph.title().contains(title))
        .flatMap(graph -> graph.lines().values().stream())
        .findFirst()
        .orElseThrow();
  }

  @Test
  void whatANodeHasNotMeasuredSinceItsStartIsLeftOut() {
    Overview overview = of(Overview.Disk.UNMEASURED, STARTING, STARTING);

    assertThat(overview.disks()).isEmpty();
    for (String title : List.of("a write", "a query", "Series", "disk")) {
      assertThat(line(overview, title)).as(title).isEmpty();
    }
  }

  @Test
  void aLineBeginsWithItsFirstMeasurementAndKeepsLaterZeros() {
    Overview overview = of(new Overview.Disk(900, 1000, null), STARTING, BUSY, EMPTY_AND_IDLE);

    assertThat(overview.disks()).containsOnlyKeys("n0");
    assertThat(line(overview, "accepted")).containsExactly(0.0, 5.0, 0.0);
    assertThat(line(overview, "a write")).containsExactly(0.5, 0.0);
    assertThat(line(overview, "Series")).containsExactly(700.0, 0.0);
    assertThat(line(overview, "disk")).containsExactly(900.0, 900.0);
  }
}
