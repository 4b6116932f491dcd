package io.rafttsdb.raft;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.command.CommandCodec;
import io.rafttsdb.command.UnknownFormat;
import io.rafttsdb.raft.apply.CommandApplier;
import io.rafttsdb.raft.log.ReadableLog;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardInspection;
import io.rafttsdb.storage.ShardInspection.Origin;
import io.rafttsdb.storage.ShardRecovery;
import io.rafttsdb.storage.ShardSnapshot;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleKind;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.snapshot.FoundSnapshot;
import io.rafttsdb.storage.snapshot.SnapshotManifest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Replays logs that earlier releases wrote. Each has entries that apply decides differently today,
 * and must still lead to the snapshot that its release took at its end. The logs are described in
 * jepsen-like-tests/released/README.md. Each has a test of its own, which a mutant can name.
 */
final class ReleasedLogsTest {

  @TempDir Path directory;

  @Test
  void theFirstReleaseRefusedABacklog() throws IOException {
    assertReplaysToItsSnapshot("backlog");
  }

  @Test
  void theFirstReleaseRefusedABacklogAfterARestore() throws IOException {
    assertReplaysToItsSnapshot("backlog-after-restore");
  }

  @Test
  void haPairsHadOtherRules() throws IOException {
    assertReplaysToItsSnapshot("first-ha-pairs");
  }

  @Test
  void droppedSeriesCountedForTheirMetric() throws IOException {
    assertReplaysToItsSnapshot("outdated-series-counts");
  }

  @Test
  void theDigestStartedAtAnUpgrade() throws IOException {
    assertReplaysToItsSnapshot("start-of-digest");
  }

  @Test
  void deletesHadNoLimitOnTheirSize() throws IOException {
    assertReplaysToItsSnapshot("unlimited-deletes");
  }

  @Test
  void deletedSeriesCounted() throws IOException {
    assertReplaysToItsSnapshot("deleted-series-count");
  }

  @Test
  void noSampleReplacedAStartZero() throws IOException {
    assertReplaysToItsSnapshot("start-zeros");
  }

  @Test
  void aRestoreKeptNoStartZeroAway() throws IOException {
    assertReplaysToItsSnapshot("start-zeros-after-restore");
  }

  @Test
  void eachShardHadTheWholeLimitOnExemplars() throws IOException {
    assertReplaysToItsSnapshot("unshared-exemplars");
  }

  @Test
  void blocksWereOrderedFromTheFirstWriter() throws IOException {
    assertReplaysToItsSnapshot("first-block-writer");
  }

  @Test
  void theBeginningOfHistoryWasDerivedAtAnUpgrade() throws IOException {
    assertReplaysToItsSnapshot("beginning-of-history");
  }

  @Test
  void aShareOfASeriesLimitHadNoMargin() throws IOException {
    assertReplaysToItsSnapshot("limits-without-margin");
  }

  @Test
  void bothSendersOfAPairFilledAGap() throws IOException {
    assertReplaysToItsSnapshot("unmarked-filled-gaps");
  }

  @Test
  void equalMetadataCountedForEachTenant() throws IOException {
    assertReplaysToItsSnapshot("unshared-metadata");
  }

  @Test
  void aBacklogHadALimit() throws IOException {
    assertReplaysToItsSnapshot("limited-backlog");
  }

  @Test
  void aRepeatStayedDeleted() throws IOException {
    assertReplaysToItsSnapshot("repeat-stays-deleted");
  }

  @Test
  void aDeleteKeptExemplars() throws IOException {
    assertReplaysToItsSnapshot("exemplars-stay");
  }

  @Test
  void everyRestartGotAZero() throws IOException {
    assertReplaysToItsSnapshot("zero-at-every-restart");
  }

  @Test
  void pairsWereJudgedByHoles() throws IOException {
    assertReplaysToItsSnapshot("holes-of-pairs");
  }

  @Test
  void surplusReplicasWereStored() throws IOException {
    assertReplaysToItsSnapshot("surplus-replicas");
  }

  @Test
  void lateSeriesCounted() throws IOException {
    assertReplaysToItsSnapshot("late-series-count");
  }

  @Test
  void blocksWereOrderedFromTheSecondWriter() throws IOException {
    assertReplaysToItsSnapshot("second-block-writer");
  }

  @Test
  void anImportCutNothingOff() throws IOException {
    assertReplaysToItsSnapshot("import-without-cut");
  }

  private void assertReplaysToItsSnapshot(String name) throws IOException {
    Path released = unpack(name);
    SnapshotManifest end = FoundSnapshot.list(released.resolve("snapshots")).getFirst().manifest();
    ShardInspection stopped = Shard.inspect(released, end.clusterId(), _ -> false);
    List<Origin> origins = stopped.origins();
    try (ShardRecovery expected = stopped.recoverInto(directory.resolve("end"), origins, _ -> {});
        ShardRecovery replayed =
            stopped.recoverInto(directory.resolve("replay"), List.of(origins.getLast()), _ -> {})) {
      Shard shard = replayed.shard();
      assertThat(shard.publishedIndex()).isEqualTo(Shard.NOTHING_PUBLISHED);
      CommandApplier applier = new CommandApplier();
      ReadableLog.read(released.resolve("log"), RatisProperties.ENTRY_BYTES_MAX)
          .forEachAfter(Shard.NOTHING_PUBLISHED, entry -> apply(entry, applier, shard));
      assertThat(shard.publishedIndex()).isEqualTo(end.index());
      String stateHash = stateHashOf(shard);

      // The hash covers all of this, but does not say what differs.
      assertThat(contentsOf(replayed)).containsExactlyElementsOf(contentsOf(expected));
      assertThat(stateHash).as("state hash").isEqualTo(end.stateHash());
    }
  }

  private Path unpack(String name) throws IOException {
    Path to = directory.resolve(name);
    try (ZipInputStream zip =
        new ZipInputStream(
            requireNonNull(getClass().getResourceAsStream("/released-logs/" + name + ".zip")))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Path file = to.resolve(entry.getName());
        Files.createDirectories(file.getParent());
        Files.copy(zip, file);
      }
    }
    return to;
  }

  private static void apply(LogEntryProto entry, CommandApplier applier, Shard shard)
      throws IOException {
    assertThat(entry.getIndex()).isEqualTo(shard.publishedIndex() + 1);
    if (!entry.hasStateMachineLogEntry()) {
      shard.publish(entry.getIndex());
      return;
    }
    try {
      byte[] command = entry.getStateMachineLogEntry().getLogData().toByteArray();
      var _ = applier.apply(shard, entry.getIndex(), CommandCodec.decode(command));
    } catch (UnknownFormat e) {
      throw new IOException(e);
    }
  }

  private static String stateHashOf(Shard shard) {
    try (ShardSnapshot snapshot = shard.snapshot()) {
      return HexFormat.of().formatHex(snapshot.stateHash());
    }
  }

  private static List<String> contentsOf(ShardRecovery recovery) throws IOException {
    Shard shard = recovery.shard();
    Manifest manifest = shard.manifest();
    List<String> lines = new ArrayList<>();
    var decisions = shard.decisions();
    lines.add("digest " + (decisions == null ? "none" : decisions.digest()));
    lines.add(manifest.beginning().toString());
    lines.add(manifest.deletes().size() + " pending deletes");
    manifest.parts().forEach(part -> lines.add("block " + part.ulid() + " by " + part.writer()));
    shard.metadata().families().forEach(each -> lines.add("metadata of " + each.family()));
    shard
        .exemplars(List.of(List.of()), Long.MIN_VALUE, Long.MAX_VALUE)
        .series()
        .forEach(each -> lines.add(each.exemplars().size() + " exemplars of " + each.labels()));
    assertThat(recovery.keepNamedBlocks().lost()).isEmpty();
    Selection all = new Selection(List.of(), Long.MIN_VALUE, Long.MAX_VALUE);
    try (SelectedSeries selected = shard.select(List.of(all), Integer.MAX_VALUE)) {
      selected.series().getFirst().forEach(series -> addSamples(series, lines));
    }
    return lines;
  }

  private static void addSamples(SeriesView series, List<String> lines) {
    for (SampleCursor samples = series.samples(); samples.next(); ) {
      Object value =
          samples.kind() == SampleKind.FLOAT
              ? Double.longBitsToDouble(samples.valueBits())
              : samples.kind();
      lines.add(series.labels() + " " + value + " at " + samples.timestampMs());
    }
  }
}
