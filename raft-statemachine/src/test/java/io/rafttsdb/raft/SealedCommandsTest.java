package io.rafttsdb.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.raft.apply.CommandApplier;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardSnapshot;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.RetentionFilter;
import io.rafttsdb.storage.api.Seal;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.compat.OldVersions;
import io.rafttsdb.storage.manifest.Beginning;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockSplit;
import io.rafttsdb.storage.manifest.Expiry;
import io.rafttsdb.storage.manifest.RetentionStep;
import io.rafttsdb.storage.manifest.SparedBlocks;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.testing.Integration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which commands a sealed or released shard applies. */
@Integration
final class SealedCommandsTest {

  private static final Seal SEAL = new Seal(Piece.WHOLE, List.of(1, 2));
  private static final Settings SETTINGS = new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0);

  private final Shard shard = new Shard();
  private final CommandApplier applier = new CommandApplier();

  private CommandResult apply(LogCommand command) {
    return applier.apply(shard, shard.publishedIndex() + 1, command).command();
  }

  private void assertDone(LogCommand command) {
    assertThat(apply(command)).isEqualTo(new CommandResult.Done());
  }

  private byte[] stateHash() {
    try (ShardSnapshot state = shard.snapshot()) {
      return state.stateHash();
    }
  }

  private void assertSealed(List<LogCommand> commands) {
    byte[] before = stateHash();
    assertThat(commands).map(this::apply).containsOnly(new CommandResult.Sealed());
    assertThat(stateHash()).isEqualTo(before);
  }

  private static List<LogCommand> changesOfSeriesAndBlocks() {
    Ulid ulid = new Ulid(1, 1);
    List<Ulid> others = List.of(new Ulid(1, 2), new Ulid(1, 3));
    BlockFacts facts = new BlockFacts(new BlockFacts.Digest(1, 2, 3, 4), 1, 1, 1, 1);
    List<Matcher> matchers = List.of(new Matcher(Matcher.Type.EQUAL, "__name__", "a"));
    return List.of(
        new LogCommand.CutHead(0, ulid),
        new LogCommand.CutOutOfOrder(List.of()),
        new LogCommand.BlockBuilt(ulid, facts),
        new LogCommand.Compact(ulid, others),
        new LogCommand.Split(new BlockSplit(ulid, List.of(1L), others)),
        new LogCommand.DropBlocks(others),
        new LogCommand.Delete(matchers, 0, Long.MAX_VALUE),
        new LogCommand.Expire(new Expiry(new RetentionFilter("a", matchers, 5), 0, 1, List.of())),
        new LogCommand.Retain(new RetentionStep(new Beginning.Step(1, 1), 1)),
        new LogCommand.DropExemplars("shop"),
        new LogCommand.Spare(new SparedBlocks(0, List.of(ulid))),
        new LogCommand.ImportBlock(ulid, 0, 1, facts),
        new LogCommand.ConfirmImport(ulid),
        new LogCommand.RewindHead(0, ulid),
        new LogCommand.RestoreExemplars(List.of()),
        new LogCommand.Restore(2, 1, ""));
  }

  @BeforeEach
  void seal() {
    for (int version = 1; version <= OldVersions.SCALE_OUT; version++) {
      assertDone(new LogCommand.ClusterVersion(version));
    }
    assertDone(new LogCommand.Configure(SETTINGS));
    assertDone(new LogCommand.Append(List.of(TestCluster.batch("a", 0, 1))));
    assertDone(new LogCommand.SealShard(SEAL));
  }

  @Test
  void nothingThatAChildInheritsChangesUnderASeal() {
    assertSealed(changesOfSeriesAndBlocks());
    assertSealed(
        List.of(
            new LogCommand.Configure(SETTINGS),
            new LogCommand.ClusterVersion(ClusterVersions.KNOWN)));
    assertDone(new LogCommand.Freeze(new Ulid(1, 1)));

    assertDone(new LogCommand.UnsealShard(SEAL));
    assertDone(new LogCommand.Configure(SETTINGS));
  }

  @Test
  void aReleasedShardAcceptsSettingsButNoBlocks() {
    Settings changed = new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 1);
    assertDone(new LogCommand.ReleaseShard());

    assertSealed(changesOfSeriesAndBlocks());
    assertDone(new LogCommand.Configure(changed));
    assertThat(shard.settings()).isEqualTo(changed);
  }
}
