package io.rafttsdb.storage.head;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.model.Labels.Bytewise;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.MetricMetadata.MetricType;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MetadataTableTest {

  private static MetricMetadata metadata(String family, String help) {
    return new MetricMetadata(family, MetricType.GAUGE, help, "");
  }

  @Test
  void theLatestMetadataOfAFamilyWins() {
    SplittableRandom random = new SplittableRandom(1);
    TreeMap<String, MetricMetadata> expected = new TreeMap<>(Bytewise.ORDER);
    MetadataTable table = MetadataTable.EMPTY;
    for (int round = 0; round < 200; round++) {
      List<MetricMetadata> entries = new ArrayList<>();
      for (int i = random.nextInt(8); i > 0; i--) {
        String family = (random.nextBoolean() ? "\uD83D\uDE00" : "\uFF5E") + random.nextInt(40);
        entries.add(metadata(family, "h" + random.nextInt(3)));
      }
      entries.forEach(each -> expected.put(each.family(), each));
      MetadataTable.Changed changed = table.with(entries, false);
      assertThat(changed.refused()).isZero();
      table = changed.table();
      assertThat(table.all()).containsExactlyElementsOf(expected.values());
      assertThat(table.bytes())
          .isEqualTo(expected.values().stream().mapToLong(MetricMetadata::bytes).sum());
    }
  }

  @Test
  void aRepeatChangesNothing() {
    MetadataTable table = MetadataTable.EMPTY.with(List.of(metadata("a", "h")), false).table();
    assertThat(table.with(List.of(metadata("a", "h")), false).table()).isSameAs(table);
    assertThat(table.with(List.of(metadata("a", "i"), metadata("a", "h")), false).table().all())
        .isEqualTo(table.all());
  }

  @Test
  void aFamilyBeyondTheLimitIsRefusedAndKnownOnesChange() {
    List<MetricMetadata> many = new ArrayList<>();
    for (int i = 0; i < MetadataTable.FAMILIES_MAX; i++) {
      many.add(metadata("m" + i, "h"));
    }
    MetadataTable full = MetadataTable.EMPTY.with(many, false).table();
    assertThat(full.count()).isEqualTo(MetadataTable.FAMILIES_MAX);

    MetadataTable.Changed changed =
        full.with(List.of(metadata("new", "h"), metadata("m7", "other")), false);
    assertThat(changed.refused()).isEqualTo(1);
    assertThat(changed.table().get("new")).isNull();
    assertThat(changed.table().get("m7")).isEqualTo(metadata("m7", "other"));
  }

  @Test
  void textsBeyondTheLimitsAreRefused() {
    String text = "x".repeat(MetadataTable.FAMILY_BYTES_MAX - 1_000);
    List<MetricMetadata> large = new ArrayList<>();
    for (int i = 0; i < 2_000; i++) {
      large.add(metadata("m" + i, text));
    }
    MetadataTable.Changed changed = MetadataTable.EMPTY.with(large, false);
    assertThat(changed.refused()).isPositive();
    assertThat(changed.table().count()).isEqualTo(2_000 - changed.refused());
    assertThat(changed.table().bytes())
        .isBetween(MetadataTable.BYTES_MAX - text.length() - 1_000, MetadataTable.BYTES_MAX);
    List<MetricMetadata> longer = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      longer.add(metadata("m" + i, text + "x".repeat(800)));
    }
    assertThat(changed.table().with(longer, false).refused()).isBetween(1, 20);

    assertThat(
            MetadataTable.EMPTY
                .with(List.of(metadata("m", text + "x".repeat(1_000))), false)
                .refused())
        .isEqualTo(1);
    assertThat(MetadataTable.EMPTY.with(List.of(metadata("", "h")), false).refused()).isEqualTo(1);
  }

  @Test
  void aTenantFillsOnlyItsShare() {
    int share = MetadataTable.FAMILIES_MAX / MetadataTable.TENANT_SHARE;
    String ofY = MetricMetadata.prefixOf("y");
    MetadataTable.Changed filled =
        MetadataTable.EMPTY.with(
            IntStream.rangeClosed(0, share).mapToObj(i -> metadata(ofY + i, "h")).toList(), true);
    assertThat(filled.refused()).isOne();

    assertThat(filled.table().with(List.of(metadata(ofY + "new", "h")), true).refused()).isOne();
    assertThat(
            filled
                .table()
                .with(
                    List.of(
                        metadata(ofY + 1, "changed"),
                        metadata(MetricMetadata.prefixOf("yy") + 1, "h"),
                        metadata("y", "h")),
                    true)
                .refused())
        .isZero();
  }
}
