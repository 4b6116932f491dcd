package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.jepsen.environment.CpuLimit;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.Seeds;
import java.io.IOException;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A leader that hardly gets a processor tells it, and gives its place away when it is asked to. */
@Nightly
class StarvedLeaderTest {

  private static final long SEED = Seeds.first();
  private static final int CPU_PERCENT = 5;
  private static final Duration TOLD_MAX = Duration.ofMinutes(2);

  /** Above it the alert RaftTsdbCpuStarved fires. */
  private static final double WAIT_RATIO_MAX = 0.4;

  private static final Pattern WAIT_RATIO =
      Pattern.compile("^raft_tsdb_cpu_wait_ratio (\\S+)$", Pattern.MULTILINE);

  @RegisterExtension final Workshop workshop = new Workshop();
  private final Launcher launcher = new Launcher(workshop);

  @Test
  void aStarvedLeaderReportsItAndWritesContinueOnAnother() throws Exception {
    assumeTrue(CpuLimit.isPossible(), CpuLimit.NEEDS);
    Cluster cluster = workshop.cluster(3, "").start();
    WriteLoad load = workshop.use(WriteLoad.start(cluster, 3, 20, SEED));
    load.awaitAcknowledged(30);

    NodeProcess starved = cluster.awaitLeader();
    try (CpuLimit _ = CpuLimit.of(starved.pid(), CPU_PERCENT)) {
      Awaitility.await("what " + starved.name() + " tells")
          .atMost(TOLD_MAX)
          .pollInterval(Duration.ofSeconds(1))
          .until(() -> waitRatio(starved) > WAIT_RATIO_MAX);
      NodeProcess other = cluster.others(starved).getFirst();
      launcher.run(0, "move-leader", other.name(), "--url", other.http().toString());
      load.awaitAcknowledged(300);
    }

    Ledger ledger = load.stop();
    assertThat(ledger.count(WriteOutcome.Refused.class)).isZero();
    Stored.assertHolds(cluster.nodes(), ledger);
  }

  private static double waitRatio(NodeProcess node) {
    try {
      Matcher told = WAIT_RATIO.matcher(node.get("/metrics").body());
      return told.find() ? Double.parseDouble(told.group(1)) : 0;
    } catch (IOException e) {
      return 0; // it is slow to answer
    }
  }
}
