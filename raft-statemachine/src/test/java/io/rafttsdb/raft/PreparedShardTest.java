package io.rafttsdb.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.raft.duty.UlidSource;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.testing.Integration;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Integration
final class PreparedShardTest {

  @TempDir Path root;

  @ParameterizedTest
  @CsvSource({ClusterVersions.START_TIMES + ", true", ClusterVersions.KNOWN + ", false"})
  void aStartWaitsForALeaseOnlyWhileAMemberMayHaveOne(int version, boolean waits) throws Exception {
    try (TestCluster cluster = new TestCluster(root, 2)) {
      cluster.knownVersion = version;
      ShardReplica replica = cluster.start(0);
      cluster.start(1);
      await("the version")
          .atMost(TestCluster.PATIENCE)
          .until(() -> replica.storage().clusterVersion() == version);
      cluster.stop(0);

      PreparedShard again =
          new PreparedShard(
              CheckedShard.of(cluster.setup(0)),
              new UlidSource(InstantSource.system(), new SecureRandom(), () -> true),
              (reason, _) -> cluster.failures.add(reason));
      try {
        assertThat(again.mayHaveGrantedALease()).isEqualTo(waits);
      } finally {
        again.close();
      }
    }
  }
}
