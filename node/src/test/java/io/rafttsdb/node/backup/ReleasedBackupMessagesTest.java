package io.rafttsdb.node.backup;

import static io.rafttsdb.node.ReleasedMessages.assertWritten;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.ReleasedMessages;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.ShardBackup;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The released messages of backups and imports. ReleasedExchangesTest runs each kind of job. */
final class ReleasedBackupMessagesTest {

  private static final Ulid ULID = new Ulid(1, 2);
  private static final BackupBlock BLOCK =
      new BackupBlock(
          ULID,
          10,
          20,
          new BlockFacts(new Digest(1, 2, 3, 4), 5, 6, 7, 8),
          BlockEncoding.DENSE,
          new BackupBlock.Source(new Digest(5, 6, 7, 8), new Digest(9, 10, 11, 12)));

  /** {@link BackupDescriptionTest} has golden files without these fields. */
  @Test
  void aShareWithAllOptionalFields() throws IOException {
    ShardBackup shard =
        new ShardBackup(
            3, 17, new Settings(7_200_000, 60_000), 20, 19, List.of(BLOCK), List.of(ULID));
    ReleasedMessages.assertRecord(
        "backup/share.json",
        new BackupDescription(
            "share-" + ULID, new UUID(3, 4).toString(), "node1", List.of(shard), null));
  }

  @Test
  void aShareOfTheLastReleaseNamesNoStepsOfRetention() throws IOException {
    BackupDescription share =
        new BackupDescription("share-" + ULID, new UUID(3, 4).toString(), "node1", List.of(), null);
    byte[] released = JsonRecords.toBytes(Map.of("description", share, "files", Map.of()));

    assertThat(JsonRecords.read(released, ShardJob.Share.class))
        .isEqualTo(new ShardJob.Share(share, Map.of(), List.of()));
  }

  @Test
  void anOrder() throws IOException {
    ReleasedMessages.assertRecord(
        "backup/order.json",
        new JobEndpoint.Order(
            ULID, ShardJob.KNOWN.name(), List.of(1, 2), Map.of("id", ULID.toString())));
  }

  @Test
  void theParametersOfABlock() throws IOException {
    assertWritten(
        "backup/block-parameters.json",
        JsonRecords.toBytes(CommandEndpoints.blockParameters(BLOCK)));
  }

  @Test
  void theResultsOfAnImportTravelByName() {
    assertThat(Imports.Result.values())
        .extracting(Imports.Result::name)
        .containsExactlyInAnyOrder("REPAIRED", "IMPORTED", "CONFLICTING", "PRESENT", "EMPTY");
  }
}
