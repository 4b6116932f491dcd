package io.rafttsdb.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.cli.demo.Demo.SampleRate;
import io.rafttsdb.cli.demo.DemoLayout;
import io.rafttsdb.cli.demo.DemoScreen.DemoTable;
import io.rafttsdb.cli.demo.DemoScreen.RedrawnLines;
import io.rafttsdb.client.NodeStatus;
import io.rafttsdb.node.config.MemberAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** What the demo's table says of its nodes, and what it has its user try. */
final class DemoTableTest {

  /** A role for each node; {@code down} and {@code silent} ones don't answer. */
  private static String table(String... roles) throws Exception {
    DemoLayout layout = DemoLayout.of(Path.of("/demo"), roles.length, 1, 19_090);
    List<DemoTable.Row> rows = new ArrayList<>();
    for (int i = 0; i < roles.length; i++) {
      MemberAddress member = layout.members().get(i);
      boolean answers = !roles[i].equals("down") && !roles[i].equals("silent");
      NodeStatus.ShardStatus shard = new NodeStatus.ShardStatus(roles[i], "", 7, 1, 1);
      NodeStatus status =
          new NodeStatus(member.name(), "1", true, "", 1, 1, 0, 1, "room", "fit", List.of(shard));
      rows.add(
          new DemoTable.Row(member, 4000 + i, !roles[i].equals("down"), answers ? status : null));
    }
    return new DemoTable(rows)
        .running(1234.4, layout).stream()
            .map(RedrawnLines.Line::text)
            .collect(Collectors.joining("\n"));
  }

  @Test
  void suggestsKillingTheLeader() throws Exception {
    assertThat(table("follower", "leader", "follower"))
        .contains("node2 leads; 1,234 samples/s")
        .endsWith("\n  kill -9 4001");
    assertThat(table("leader")).as("there is no other one").doesNotContain("kill");
  }

  @Test
  void suggestsRestartingANodeThatIsDown() throws Exception {
    assertThat(table("leader", "down", "follower"))
        .containsPattern("node2 +http://127.0.0.1:19091 +down")
        .contains("node2 is down, the others keep running.")
        .endsWith("\n  raft-tsdb server --config /demo/node2/node.conf");
    assertThat(table("follower", "down", "follower"))
        .contains("There is no leader", "elect a leader");
    assertThat(table("follower", "down", "down")).contains("the others are not a majority");
    assertThat(table("leader", "silent", "follower")).contains("no answer").contains("kill");
  }

  @Test
  void theRateIsThatOfTheLastSeconds() {
    SampleRate rate = new SampleRate();
    String name = "# TYPE raft_tsdb_samples_stored_total counter\nraft_tsdb_samples_stored_total";
    assertThat(rate.perSecond()).isZero();
    rate.add(0, name + "{shard=\"0\"} 1000\nraft_tsdb_samples_stored_total{shard=\"1\"} 500\n");
    rate.add(10_000_000_000L, name + "{shard=\"0\"} 1500\n" + name + "{shard=\"1\"} 1000\n");
    assertThat(rate.perSecond()).isEqualTo(100);
    rate.add(11_000_000_000L, ""); // of a node that ended meanwhile
    assertThat(rate.perSecond()).isEqualTo(100);
    rate.add(40_000_000_000L, name + " 2500\n");
    assertThat(rate.perSecond()).as("nothing else is recent").isZero();
  }
}
