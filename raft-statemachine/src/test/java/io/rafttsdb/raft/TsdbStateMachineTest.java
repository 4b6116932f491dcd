package io.rafttsdb.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.raft.ReplicaConfig.FirstRole;
import io.rafttsdb.raft.duty.UlidSource;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.storage.api.BlockPolicy;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import io.rafttsdb.testing.Integration;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.statemachine.TransactionContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What Ratis gets when it asks for what this state machine does not offer. */
@Integration
class TsdbStateMachineTest {
  @TempDir private Path root;
  private LoadedReplica loaded;
  private TsdbStateMachine machine;

  @BeforeEach
  void open() throws IOException, DirectoryRefused {
    Member self = new Member("node1", "a", "127.0.0.1:1", "127.0.0.1:2");
    ReplicaConfig config =
        new ReplicaConfig(
            new UUID(1, 2),
            0,
            self,
            self.raftAddress(),
            List.of(self),
            root,
            TestCluster.SETTINGS,
            SettingsChange.NONE,
            BlockPolicy.DEFAULT,
            ReplicaLimits.DEFAULT,
            FirstRole.VOTER);
    PeersInProcess nobody =
        new PeersInProcess(member -> {
          throw new IOException("nobody is there");
        });
    ReportsInProcess silent =
        new ReportsInProcess(member -> {
          throw new IOException("nobody is there");
        });
    loaded =
        new LoadedReplica(
            StartupCheck.of(new ReplicaSetup(config, nobody, silent, () -> Long.MAX_VALUE)),
            null,
            new UlidSource(InstantSource.system(), new SecureRandom(), () -> true),
            (reason, cause) -> {
              throw new AssertionError(reason, cause);
            },
            () -> {});
    machine = loaded.machine;
  }

  @AfterEach
  void close() throws IOException {
    loaded.close();
  }

  /** Each answer is there at once, and none waits for an index. */
  @Test
  void ratisIsAskedForNoAnswers() {
    assertThat(machine.query(Message.EMPTY)).isCompletedExceptionally();
    assertThat(machine.queryStale(Message.EMPTY, Long.MAX_VALUE)).isCompletedExceptionally();
  }

  /** It would write into a directory that is by then another replica's. */
  @Test
  void noDownloadBeginsWhileTheReplicaStops() {
    loaded.installer.stop();

    assertThat(loaded.installer.install(null, 5)).isCompletedExceptionally();
    assertThat(loaded.installer.failed.sum()).isZero();
  }

  /** As a value, by which no leader is deposed. */
  @Test
  void entriesOfClientsAreRefused() {
    RaftClientRequest request =
        RaftClientRequest.newBuilder()
            .setClientId(ClientId.randomId())
            .setServerId(RaftPeerId.valueOf("node1-a"))
            .setGroupId(RaftGroupId.valueOf(new UUID(1, 2)))
            .setCallId(1)
            .setMessage(Message.valueOf("bytes"))
            .setType(RaftClientRequest.writeRequestType())
            .build();
    TransactionContext context = machine.startTransaction(request);
    assertThat(context.getException()).hasMessageContaining("external Raft clients are rejected");
    assertThat(machine.preAppendTransaction(context)).isSameAs(context);
  }
}
