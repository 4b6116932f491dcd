package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A node's disk is put back to an older copy, which has forgotten what the node acknowledged. */
@Nightly
class RolledBackTest {

  private static final long SEED = Seeds.first();
  private static final int STEP = 50;

  @RegisterExtension final Workshop workshop = new Workshop();

  @Test
  void aRolledBackNodeFormsNoMajorityWithANodeThatLacksTheSamples() throws Exception {
    Cluster cluster = workshop.cluster(3, "self-healing.enabled = false").start();
    NodeProcess witness = cluster.node(1);
    NodeProcess absent = cluster.node(2);
    NodeProcess copied = cluster.node(3);
    WriteLoad load = workshop.use(WriteLoad.start(cluster, 2, 5, SEED));
    load.awaitAcknowledged(STEP);
    copied.terminate();
    Path night = workshop.directory().resolve("night");
    copy(copied.data(), night);
    copied.start();
    copied.awaitReady();
    load.awaitAcknowledged(STEP);

    absent.kill();
    load.awaitAcknowledged(STEP); // by the two others alone
    Ledger ledger = load.stop();
    witness.kill();
    copied.kill();
    Workshop.delete(copied.data());
    copy(night, copied.data());
    absent.start();
    copied.start();
    copied.awaitNotReady("older copy");
    assertThat(absent.isLeader()).isFalse();

    witness.start();
    witness.awaitReady();
    absent.awaitReady();
    assertThat(ledger.count(WriteOutcome.Acknowledged.class)).isGreaterThanOrEqualTo(3 * STEP);
    Stored.assertHolds(List.of(witness, absent), ledger);

    copied.terminate(); // as the node itself advises
    Workshop.delete(copied.data());
    copied.start();
    copied.awaitNotReady("replace-node " + copied.name());
    assertThat(witness.change("POST", "members/" + copied.name() + "/replace").statusCode())
        .isEqualTo(200);
    copied.awaitReady();
    Stored.assertHolds(cluster.nodes(), ledger);
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file).toString()));
      }
    }
  }
}
