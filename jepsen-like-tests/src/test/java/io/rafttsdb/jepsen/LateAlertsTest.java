package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.jepsen.checker.AlertChecks;
import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.history.Recorder;
import io.rafttsdb.jepsen.nemesis.Scene;
import io.rafttsdb.jepsen.workload.Workloads;
import io.rafttsdb.testing.Nightly;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The fault tests' alerts and their checkers on one node, short enough to judge a mutant. */
@Nightly
class LateAlertsTest {

  private static final Duration LOAD = Duration.ofSeconds(80);
  private static final long SEED = 1;

  @RegisterExtension final Workshop workshop = new Workshop();

  @Test
  void aGroupThatIsSlowerThanItsIntervalSendsItsAlerts() throws Exception {
    Cluster cluster = workshop.cluster(1, "admin-api = true").start();
    Path directory = workshop.directory();
    Recorder recorder = workshop.use(new Recorder(directory.resolve("history.txt")));
    Workloads load =
        workshop.use(
            new Workloads(cluster, recorder, InstantSource.system(), directory, SEED, false));
    load.addAlerts("127.0.0.1");
    Scene.pause(LOAD.toMillis());
    load.stop();

    History history = recorder.history();
    assertThat(List.of(AlertChecks.newAlertsArrive(history), AlertChecks.firingAlertsStay(history)))
        .allMatch(Verdict::isKept);
    assertThat(cluster.node(1).get("/metrics").body())
        .as("a group was late")
        .containsPattern("\nprometheus_rule_group_iterations_missed_total\\S* [1-9]");
  }
}
