package io.rafttsdb.node.ingest;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class PlainLabelsTest {

  private static final String[] TEXTS = {"", "a", "ab", "b", "__name__", "é", "v".repeat(120)};
  private static final int[] BYTES = {0, 1, 2, 3, 6, 0x0a, 0x12, 'a', 'b', 0x7f, 0x80};

  @Test
  void theLabelsThatPrometheusSendsArePlain() {
    String[] labels = {"__name__", "up", "instance", "host:9100", "job", "node"};
    byte[] raw = RawRequest.labels(labels);

    assertThat(PlainLabels.copy(raw, 0, raw.length)).isEqualTo(Labels.of(labels));
  }

  @Test
  void theFastPathAgreesWithTheParser() throws Exception {
    SplittableRandom random = new SplittableRandom(1);
    int taken = 0;
    for (int round = 0; round < 200_000; round++) {
      byte[] raw = damagedLabels(random);
      Labels plain = PlainLabels.copy(raw, 0, raw.length);
      if (plain != null) {
        taken++;
        assertThat(plain)
            .as(() -> HexFormat.of().formatHex(raw))
            .isEqualTo(RawLabels.decode(raw, 0, raw.length, BudgetScope.unlimited()));
      }
    }
    assertThat(taken).isGreaterThan(10_000);
  }

  private static byte[] damagedLabels(SplittableRandom random) {
    String[] labels = new String[2 * random.nextInt(1, 4)];
    Arrays.setAll(labels, _ -> TEXTS[random.nextInt(TEXTS.length)]);
    byte[] raw = RawRequest.labels(labels);
    for (int changes = random.nextInt(3); changes > 0; changes--) {
      raw[random.nextInt(raw.length)] = (byte) BYTES[random.nextInt(BYTES.length)];
    }
    return random.nextInt(8) == 0 ? Arrays.copyOf(raw, random.nextInt(raw.length)) : raw;
  }
}
