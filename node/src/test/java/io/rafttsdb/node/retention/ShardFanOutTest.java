package io.rafttsdb.node.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.node.admission.HeadGauge;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.cluster.messages.ShardPeers;
import io.rafttsdb.node.ha.HaActivity;
import io.rafttsdb.node.http.AccessCheck;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.ingest.WriteEndpoint;
import io.rafttsdb.node.monitor.Instruments;
import io.rafttsdb.node.monitor.NodeMetrics;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.shard.ShardLeaders;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.RaftNode;
import io.rafttsdb.raft.ReplicaConfig;
import io.rafttsdb.raft.ReplicaConfig.FirstRole;
import io.rafttsdb.raft.ReplicaLimits;
import io.rafttsdb.raft.ReplicaSetup;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.StartupCheck;
import io.rafttsdb.raft.duty.UlidSource;
import io.rafttsdb.storage.api.BlockPolicy;
import io.rafttsdb.storage.api.Refusal;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import io.rafttsdb.testing.FreePorts;
import io.rafttsdb.testing.Integration;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One node leads three shards. */
@Integration
final class ShardFanOutTest {

  private static final int SHARDS = 3;
  private static final Duration LIMIT = Duration.ofSeconds(60);

  /** Nobody in particular, who stays. */
  private static final HttpRequest.Client SOMEBODY =
      new HttpRequest.Client() {
        @Override
        public AccessCheck.Pass pass() {
          return AccessCheck.Pass.TO_ALL;
        }

        @Override
        public boolean sendsBackToBack() {
          return false;
        }

        @Override
        public String address() {
          return "";
        }

        @Override
        public void whenGone(Runnable action) {
          // It stays.
        }
      };

  private static final HttpRequest REQUEST =
      new HttpRequest("POST", "/", Map.of(), Map.of(), Map.of(), new byte[0], SOMEBODY, null);

  @TempDir Path directory;

  @Test
  void oneFailedShardDoesNotStopTheOthersAndTheRequestCanBeRetried() throws Exception {
    try (PeerTransport client = new PeerTransport(null);
        RaftNode node = start(client)) {
      List<ShardReplica> shards = node.shards();
      await().atMost(LIMIT).until(() -> shards.stream().allMatch(ShardReplica::isLeader));
      ShardTable table = new ShardTable();
      table.running(node);
      ShardLeaders leaders = new ShardLeaders(table, client);
      for (int failing = 0; failing < SHARDS; failing++) {
        int broken = failing;
        Set<Integer> done = new ConcurrentSkipListSet<>();
        assertThatThrownBy(() ->
                new AdminFanOut(
                        leaders,
                        REQUEST,
                        shard -> {
                          if (shard.shard() == broken) {
                            await().atMost(LIMIT).until(() -> done.size() == SHARDS - 1);
                            throw new ApiError(ApiError.Type.UNAVAILABLE, "shard " + broken);
                          }
                          return done.add(shard.shard());
                        },
                        LIMIT)
                    .answer())
            .isInstanceOfSatisfying(
                ApiError.class, e -> assertThat(e).hasMessage("shard " + broken));
      }
      Set<Integer> done = new ConcurrentSkipListSet<>();
      assertThat(
              new AdminFanOut(leaders, REQUEST, shard -> done.add(shard.shard()), LIMIT)
                  .answer()
                  .status())
          .isEqualTo(204);
      assertThat(done).hasSize(SHARDS);
    }
  }

  @Test
  void aWriteToSeveralShardsHoldsMemoryUntilItIsStored() throws Exception {
    try (PeerTransport client = new PeerTransport(null);
        RaftNode node = start(client)) {
      await("each shard leads and has its settings, without which it takes no samples")
          .atMost(LIMIT)
          .until(() ->
              node.shards().stream()
                  .allMatch(each -> each.isLeader() && each.storage().settings() != null));
      ShardTable table = new ShardTable();
      table.running(node);
      CountDownLatch isTaken = new CountDownLatch(1);
      Supplier<Optional<Refusal>> standstill =
          () -> {
            try {
              isTaken.await();
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt();
            }
            return Optional.empty();
          };
      Instruments instruments = new Instruments();
      WriteEndpoint endpoint =
          new WriteEndpoint(
              table,
              InstantSource.system(),
              new HeadGauge(table::localReplicas, Long.MAX_VALUE, System::nanoTime),
              standstill,
              client,
              new HaActivity(System::nanoTime),
              instruments);
      byte[] body =
          RemoteWriteRequest.of(
                  List.of(TimeSeries.of(Map.of("__name__", "m"), System.currentTimeMillis(), 1)))
              .body();
      FutureTask<String> writing = new FutureTask<>(() -> endpoint.writeOwn(body));
      Thread _ = Thread.ofVirtual().start(writing);
      try {
        await("only the parts stay reserved")
            .atMost(LIMIT)
            .until(() -> messageBytes(endpoint), bytes -> bytes > 0 && bytes <= 1024);
      } finally {
        isTaken.countDown();
      }
      assertThat(writing.get()).isEmpty();
      assertThat(messageBytes(endpoint)).isZero();
    }
  }

  private static double messageBytes(WriteEndpoint endpoint) {
    return new NodeMetrics(List.of(endpoint.messageMemory()))
        .collect().stream()
            .filter(family -> family.name().equals("raft_tsdb_write_message_bytes"))
            .mapToDouble(family -> family.points().getFirst().value())
            .sum();
  }

  private RaftNode start(PeerTransport client) throws Exception {
    List<Integer> ports = FreePorts.take(2);
    Member self = new Member("n0", "abc", "127.0.0.1:" + ports.get(0), "127.0.0.1:" + ports.get(1));
    List<ReplicaSetup> setups = new ArrayList<>();
    for (int shard = 0; shard < SHARDS; shard++) {
      ReplicaConfig config =
          new ReplicaConfig(
              new UUID(5, 6),
              shard,
              self,
              self.raftAddress(),
              List.of(self),
              directory.resolve("shard-" + shard),
              new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0),
              SettingsChange.NONE,
              BlockPolicy.DEFAULT,
              ReplicaLimits.DEFAULT,
              FirstRole.VOTER);
      ShardPeers peers = new ShardPeers(client, new UUID(5, 6), shard, 0);
      setups.add(new ReplicaSetup(config, peers, peers, () -> Long.MAX_VALUE));
    }
    return RaftNode.start(
        StartupCheck.all(setups),
        new UlidSource(InstantSource.system(), new Random(1), () -> true),
        (reason, cause) -> {
          throw new AssertionError(reason, cause);
        },
        null,
        () -> false,
        () -> {});
  }
}
