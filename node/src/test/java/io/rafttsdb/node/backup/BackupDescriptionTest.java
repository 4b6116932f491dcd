package io.rafttsdb.node.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.ExemplarFile;
import io.rafttsdb.storage.backup.ShardBackup;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.MetricMetadata.MetricType;
import io.rafttsdb.storage.model.SharedMetadata;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

final class BackupDescriptionTest {

  private static final BackupDescription BACKUP =
      new BackupDescription(
          "20261125T081500Z-0f3a77c1d2e4b596",
          "7c9e6679-7425-40de-944b-e07fc1f90ae7",
          "node \"ä\"",
          List.of(
              new ShardBackup(
                  3,
                  17,
                  new Settings(7_200_000, 60_000),
                  1_700_000_000_001L,
                  1_700_000_000_000L,
                  List.of(
                      block(2, -7_200_000, 0), block(1, 1_699_999_200_000L, 1_700_000_000_001L)),
                  List.of()),
              new ShardBackup(0, -1, null, Long.MIN_VALUE, Long.MIN_VALUE, List.of(), List.of())),
          null);

  private static final BackupDescription WITH_STATE =
      new BackupDescription(
          BACKUP.name(),
          BACKUP.clusterId(),
          BACKUP.node(),
          BACKUP.shards(),
          new BackupState(
              Map.of("retention_time", "365d"),
              new TreeMap<>(Map.of("team/ä", "groups: []\n,\n  \"crc32c\" : \"😀")),
              List.of(
                  SharedMetadata.unshared(
                      new MetricMetadata("up", MetricType.GAUGE, "Is it \"up\"?", "ratio")))));

  private static BackupBlock block(int number, long minMs, long endMs) {
    return new BackupBlock(
        new Ulid(1, number),
        minMs,
        endMs,
        new BlockFacts(new Digest(number, -2, 3, 4), 123_456_789_012L, 5, 300, 36_000));
  }

  @Test
  void aDescriptionRoundTrips() throws IOException {
    assertThat(BackupDescription.parse(BACKUP.toBytes())).isEqualTo(BACKUP);
    assertThat(BACKUP.upToMs()).isEqualTo(1_700_000_000_001L);
    assertThat(BACKUP.blocks()).extracting(BackupBlock::minMs).isSorted();
  }

  @Test
  void blocksComeOldestFirstUnlessTheyWinOverAnOverlappingOne() throws IOException {
    List<BackupBlock> blocks =
        List.of(block(1, 0, 10), block(3, 10, 30), block(2, 20, 40), block(4, 35, 50));
    List<Ulid> recorded = Stream.of(2, 4, 3, 1).map(number -> new Ulid(1, number)).toList();
    BackupDescription backup = BackupDescription.parse(of(blocks, 0, recorded).toBytes());

    assertThat(numbers(backup.blocks())).containsExactly(1L, 2L, 3L, 4L);
    assertThat(blocks.stream().map(block -> numbers(backup.winnersOver(block))))
        .containsExactly(List.of(), List.of(2L), List.of(), List.of(2L));
    assertThat(numbers(of(blocks, 0, List.of()).blocks())).containsExactly(1L, 4L, 2L, 3L);
    assertThat(numbers(of(blocks, 1, List.of()).blocks())).containsExactly(1L, 2L, 3L, 4L);
  }

  private static BackupDescription of(List<BackupBlock> blocks, long windowMs, List<Ulid> order) {
    ShardBackup shard =
        new ShardBackup(1, 1, new Settings(7_200_000, windowMs), 50, 49, blocks, order);
    return new BackupDescription("name", "cluster", "node", List.of(shard), null);
  }

  private static List<Long> numbers(List<BackupBlock> blocks) {
    return blocks.stream().map(block -> block.ulid().low()).toList();
  }

  /** A backup of this version must be readable for ever. */
  @Test
  void versionOneStaysReadable() throws IOException {
    byte[] golden = golden("backup-v1.json");
    assertThat(BackupDescription.parse(golden)).isEqualTo(BACKUP);
    assertThat(new String(BACKUP.toBytes(), UTF_8)).isEqualTo(new String(golden, UTF_8));
  }

  @Test
  void settingsRulesAndMetadataStayReadable() throws IOException {
    assertThat(BackupDescription.parse(WITH_STATE.toBytes())).isEqualTo(WITH_STATE);
    assertThat(BackupDescription.parse(golden("backup-v1-state.json"))).isEqualTo(WITH_STATE);
  }

  @Test
  void rulesOfTenantsRoundTripInAVersionThatEarlierReleasesRefuse() throws IOException {
    BackupState state =
        new BackupState(
            Map.of("tenant_label", "tenant"),
            new TreeMap<>(),
            new TreeMap<>(Map.of("shop", new TreeMap<>(Map.of("team/a", "groups: []")))),
            List.of());
    BackupDescription backup =
        new BackupDescription("name", "cluster", "node", BACKUP.shards(), state);

    assertThat(BackupDescription.parse(backup.toBytes())).isEqualTo(backup);
    assertThat(new String(backup.toBytes(), UTF_8)).contains("\"version\" : 4");
  }

  /** Release 0.4.0 wrote both files. */
  @Test
  void everyOptionalMemberIsReadAndWrittenAsItWas() throws IOException {
    BackupBlock dense =
        new BackupBlock(
            new Ulid(1, 2),
            10,
            20,
            new BlockFacts(new Digest(1, 2, 3, 4), 5, 6, 7, 8),
            BlockEncoding.DENSE,
            new BackupBlock.Source(new Digest(5, 6, 7, 8), new Digest(9, 10, 11, 12)));
    ShardBackup shard =
        new ShardBackup(
            3, 17, new Settings(7_200_000, 60_000), 20, 19, List.of(dense), List.of(dense.ulid()));
    BackupState state =
        new BackupState(
            Map.of("tenant_label", "tenant", "retention_time", "365d"),
            new TreeMap<>(),
            new TreeMap<>(Map.of("shop", new TreeMap<>(Map.of("team/a", "groups: [] # 😀")))),
            List.of(
                new SharedMetadata(
                    new MetricMetadata("up", MetricType.GAUGE, "", ""), List.of("blog", "shop")),
                SharedMetadata.unshared(new MetricMetadata("m", MetricType.UNKNOWN, "", ""))));

    BackupDescription read = BackupDescription.parse(golden("backup-v4.json"));

    assertThat(read)
        .isEqualTo(
            new BackupDescription(
                "name", "cluster", "node", List.of(shard), state, List.of("earlier"), null));
    assertThat(read.toBytes()).isEqualTo(golden("backup-v4.json"));
    assertThat(BackupDescription.parseReceipt(golden("receipt.json"))).isEqualTo(dense);
    assertThat(BackupDescription.receiptOf(dense)).isEqualTo(golden("receipt.json"));
  }

  @Test
  void exemplarsAreNamedWithoutALaterVersion() throws IOException {
    Digest checksum = new Digest(1, 2, 3, 4);
    BackupDescription backup = BACKUP.withExemplars(new ExemplarFile(7, checksum));

    JsonNode json = JsonRecords.read(backup.toBytes(), JsonNode.class);
    assertThat(json.required("exemplars"))
        .hasToString("{\"sizeBytes\":7,\"checksum\":\"" + checksum + "\"}");
    assertThat(json.required("version").asInt()).isOne();
    assertThat(BackupDescription.parse(backup.toBytes())).isEqualTo(backup);
  }

  private static byte[] golden(String name) throws IOException {
    try (InputStream in = BackupDescriptionTest.class.getResourceAsStream(name)) {
      assertThat(in).as(name).isNotNull();
      return in.readAllBytes();
    }
  }

  @Test
  void aLaterVersionIsRefusedByItsNumberWhateverItsMembers() {
    String head = "{\"format\": \"raft-tsdb backup\", \"shards\": 7, \"version\": 5";
    CRC32C crc = new CRC32C();
    crc.update(head.getBytes(UTF_8));
    String text =
        head
            + ",\n  \"crc32c\" : \""
            + HexFormat.of().toHexDigits((int) crc.getValue())
            + "\"\n}\n";

    assertThatThrownBy(() -> BackupDescription.parse(text.getBytes(UTF_8)))
        .isInstanceOf(IOException.class)
        .hasMessageEndingWith("version 5; expected raft-tsdb backup, version 1 to 4");
  }

  @Test
  void everyCorruptByteIsDetected() {
    byte[] bytes = WITH_STATE.toBytes();
    for (int i = 0; i < bytes.length; i++) {
      byte[] damaged = bytes.clone();
      damaged[i] ^= 1;
      assertThatThrownBy(() -> BackupDescription.parse(damaged)).isInstanceOf(IOException.class);
    }
    assertThatThrownBy(() -> BackupDescription.parse(new byte[0])).isInstanceOf(IOException.class);
  }
}
