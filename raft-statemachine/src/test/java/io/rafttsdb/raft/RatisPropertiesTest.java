package io.rafttsdb.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.raft.ReplicaConfig.FirstRole;
import io.rafttsdb.raft.ratis.ReadIndexRpc;
import io.rafttsdb.storage.api.BlockPolicy;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import io.rafttsdb.testing.Integration;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.retry.RetryPolicy;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys.Log;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The settings of Ratis on which promises rest, against another default of a later version. */
@Integration
class RatisPropertiesTest {
  private final RaftProperties properties = RatisProperties.of(config(), Path.of("raft"));

  private static ReplicaConfig config() {
    Member self = new Member("node1", "a", "127.0.0.1:1", "127.0.0.1:2");
    return new ReplicaConfig(
        new UUID(1, 2),
        0,
        self,
        self.raftAddress(),
        List.of(self),
        Path.of("node1"),
        TestCluster.SETTINGS,
        SettingsChange.NONE,
        BlockPolicy.DEFAULT,
        ReplicaLimits.DEFAULT,
        FirstRole.VOTER);
  }

  @Test
  void theLargestEntryFitsAllBuffers() {
    long limit = Log.Appender.bufferByteLimit(properties).getSize();
    assertThat((long) RatisProperties.PAYLOAD_BYTES_MAX).isLessThan(limit);
    assertThat(Log.writeBufferSize(properties).getSize()).isGreaterThanOrEqualTo(limit + 8);
    assertThat(GrpcConfigKeys.messageSizeMax(properties, text -> {}).getSize())
        .isGreaterThan(limit);
  }

  @Test
  void installsAreNotifiedAndSnapshotsCanBeRequested() {
    assertThat(Log.Appender.installSnapshotEnabled(properties)).isFalse();
    assertThat(RaftServerConfigKeys.Snapshot.creationGap(properties)).isEqualTo(1);
  }

  @Test
  void corruptionAndFsyncPoliciesAreStrict() {
    assertThat(Log.corruptionPolicy(properties)).isEqualTo(Log.CorruptionPolicy.EXCEPTION);
    assertThat(Log.unsafeFlushEnabled(properties)).isFalse();
    assertThat(Log.asyncFlushEnabled(properties)).isFalse();
  }

  /** By default an append would be acknowledged with another one that begins at the same index. */
  @Test
  void everyAppendIsFsynced() {
    assertThat(Log.appendEntriesComposeEnabled(properties)).isFalse();
  }

  @Test
  void metadataEntriesAndTheRetryCacheAreOff() {
    assertThat(Log.logMetadataEnabled(properties)).isFalse();
    assertThat(Log.segmentCacheNumMax(properties)).isEqualTo(1);
    assertThat(RaftServerConfigKeys.RetryCache.expiryTime(properties).toLong(TimeUnit.MILLISECONDS))
        .isEqualTo(1000);
  }

  /** By default a minute ends the server: of a cluster that slept nothing would be left. */
  @Test
  void aProcessPauseDoesNotStopTheServer() {
    assertThat(RaftServerConfigKeys.closeThreshold(properties).toLong(TimeUnit.DAYS))
        .isGreaterThanOrEqualTo(365);
  }

  /**
   * By default only each 5 s, and after 84 minutes without a pause, which takes a whole core. So do
   * pauses that are shorter than heartbeats are apart.
   */
  @ParameterizedTest
  @ValueSource(ints = {2, 31, 1_031, Integer.MAX_VALUE})
  void aLeaderRetriesAnAbsentFollowerAtASteadyRate(int failures) {
    long electionMs = ReplicaLimits.DEFAULT.electionMin().toMillis();
    assertThat(pauseMs(failures)).isBetween(electionMs / 4, electionMs);
  }

  @Test
  void aBrokenConnectionIsReopenedImmediately() {
    assertThat(pauseMs(1)).isLessThan(10);
  }

  private long pauseMs(int failures) {
    RetryPolicy policy = RetryPolicy.parse(Log.Appender.retryPolicy(properties));
    return policy.handleAttemptFailure(() -> failures).getSleepTime().toLong(TimeUnit.MILLISECONDS);
  }

  @Test
  void readsDoNotDependOnClocks() {
    assertThat(RaftServerConfigKeys.Read.option(properties))
        .isEqualTo(RaftServerConfigKeys.Read.Option.LINEARIZABLE);
    assertThat(RaftServerConfigKeys.Read.leaderLeaseEnabled(properties)).isFalse();
    // ReadIndexQuorum stands for it.
    assertThat(RaftServerConfigKeys.Read.leaderHeartbeatCheckEnabled(properties)).isFalse();
    assertThat(RaftConfigKeys.Rpc.type(properties, text -> {}).getClass())
        .isEqualTo(ReadIndexRpc.class);
  }

  @Test
  void manyElectionsAtOnceGetTheRegularTimeoutAndKeepIt() {
    RatisProperties.standAtOnce(properties);
    assertThat(firstElectionMs(3, 7)).containsExactly(300L, 700L);
    assertThat(firstElectionMs(6, 7)).containsExactly(1500L, 3000L);
    assertThat(firstElectionMs(3, 4)).containsExactly(1500L, 3000L);
  }

  private List<Long> firstElectionMs(int voters, int localReplicas) {
    new FirstElections(properties).prepare(ReplicaLimits.DEFAULT, voters, localReplicas);
    return firstElectionMs();
  }

  private List<Long> firstElectionMs() {
    return List.of(
        RaftServerConfigKeys.Rpc.firstElectionTimeoutMin(properties).toLong(TimeUnit.MILLISECONDS),
        RaftServerConfigKeys.Rpc.firstElectionTimeoutMax(properties).toLong(TimeUnit.MILLISECONDS));
  }

  @Test
  void aFirstElectionBacksOffOnlyWhileItLasts() {
    FirstElections elections = new FirstElections(properties);
    elections.observe(1, true, 0);
    assertThat(firstElectionMs()).containsExactly(300L, 700L);
    elections.observe(1, true, TimeUnit.SECONDS.toNanos(2));
    elections.observe(2, false, TimeUnit.SECONDS.toNanos(2));
    assertThat(firstElectionMs()).containsExactly(300L, 4000L);
    elections.observe(1, true, TimeUnit.HOURS.toNanos(1));
    assertThat(firstElectionMs()).containsExactly(300L, 10_000L);
    elections.observe(1, false, TimeUnit.HOURS.toNanos(1));
    assertThat(firstElectionMs()).containsExactly(300L, 700L);
  }
}
