package io.rafttsdb.node.placement;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.testing.Nightly;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Six nodes in three zones look after themselves. */
@Nightly
final class ZonesTest {
  private static final String SETTINGS = "/api/v1/cluster/settings?";
  private static final String MEMBERS = "/api/v1/cluster/members";

  /** Zone a starts with half of the votes in shard 0, so one of its nodes must be demoted. */
  private static final String ZONES = "aaabcb";

  @TempDir Path directory;
  private NodesInProcess nodes;
  private int written;

  @BeforeEach
  void prepare() throws Exception {
    nodes = new NodesInProcess(directory, ZONES.length(), "");
  }

  @AfterEach
  void stop() {
    nodes.close();
  }

  @Test
  void aLostZoneStopsNothingAndADeadNodeIsReplaced() throws Exception {
    startSpread();

    IntStream.range(0, 3).forEach(nodes::stop);
    writeAndRead(4);
    done(SETTINGS + "move_rate=32MB");
    for (int node = 0; node < 3; node++) {
      start(node);
    }
    for (int node = 0; node < 3; node++) {
      writeAndRead(node);
    }

    int dead = IntStream.range(0, 3).filter(this::votesInShard0).findFirst().orElseThrow();
    String id = nodes.shards(dead).self().id();
    assertThat(copies(id)).isOne();
    nodes.stop(dead);
    done(SETTINGS + "replace_after=10s");
    await().atMost(LIMIT).until(() -> copies(id) == 0 && !votesInShard0(dead));
    awaitSpread();
    assertThat(nodes.shards(4).members().contains(id)).isTrue();
    writeAndRead(4);

    done(SETTINGS + "replace_after=never");
    start(dead);
    await().atMost(LIMIT).until(() -> copies(id) == 1);
    awaitSpread();
    writeAndRead(dead);
    drainAndRefill(dead, id);
  }

  private void startSpread() throws Exception {
    for (int node = 0; node < ZONES.length(); node++) {
      start(node);
    }
    writeAndRead(4);
    assertThat(post(MEMBERS + "/n0/drain").body()).contains("nowhere to go");
    nodes.startScaleOut("shards=3&replicas=3");
    nodes.awaitScaleOut();
    awaitSpread();
    await()
        .atMost(LIMIT)
        .until(() ->
            nodes.shards(4).members().all().stream().allMatch(member -> copies(member.id()) > 0));
    awaitSpread();
    writeAndRead(4);
  }

  private void drainAndRefill(int node, String id) throws Exception {
    String drain = MEMBERS + "/n" + node + "/drain";
    assertThat(post(drain).body()).contains("1 replica (", "left, about ");
    done(drain);
    long _ = nodes.shards(4).home().awaitReadable(LIMIT);
    assertThat(copies(id)).isZero();
    assertThat(votesInShard0(node)).isFalse();
    writeAndRead(node);
    assertThat(nodes.delete(4, drain).statusCode()).isEqualTo(200);
    await().atMost(LIMIT).until(() -> copies(id) == 1);
  }

  private void start(int node) throws Exception {
    nodes.startWith(node, "zone = " + ZONES.charAt(node));
  }

  private boolean votesInShard0(int node) {
    return nodes.shards(4).members().voters().stream()
        .anyMatch(voter -> voter.name().equals("n" + node));
  }

  private long copies(String id) {
    return nodes.shards(4).placement().rows().stream()
        .filter(row -> row.holders().contains(id))
        .count();
  }

  private void awaitSpread() {
    await()
        .atMost(LIMIT)
        .untilAsserted(() -> {
          ShardMap shards = nodes.shards(4);
          Placement table = shards.placement();
          for (ShardRow row : table.rows()) {
            assertThat(row.holders())
                .isEqualTo(row.wanted())
                .map(table::zoneOf)
                .containsExactlyInAnyOrder("a", "b", "c");
          }
          assertThat(shards.members().settled()).isTrue();
          assertThat(shards.members().voters())
              .map(voter -> table.zoneOf(voter.id()))
              .containsExactlyInAnyOrder("a", "a", "b", "b", "c");
        });
  }

  private HttpResponse<String> post(String target) throws Exception {
    return nodes.post(4, target, new byte[0]);
  }

  private void done(String target) {
    await()
        .atMost(LIMIT)
        .untilAsserted(() -> {
          HttpResponse<String> answer = post(target);
          assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
        });
  }

  private void writeAndRead(int node) throws Exception {
    for (int i = 0; i < 10; i++) {
      assertThat(nodes.write(node, "m" + written++, System.currentTimeMillis(), 1, LIMIT))
          .isInstanceOf(WriteOutcome.Acknowledged.class);
    }
    String count = "/api/v1/query?lookback_delta=1h&query=count(%7B__name__=~%22m.*%22%7D)";
    HttpResponse<String> answer =
        await().atMost(LIMIT).until(() -> nodes.get(node, count), each -> each.statusCode() == 200);
    assertThat(answer.body()).contains("\"" + written + "\"]");
  }
}
