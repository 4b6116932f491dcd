package io.rafttsdb.node.ingest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.testing.SeededTest;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

final class RawLabelsTest {

  /** Sorted names, among them long strings and ones beyond ASCII. */
  private static String[] randomLabels(SplittableRandom random) {
    TreeSet<String> names = new TreeSet<>();
    names.add("__name__");
    for (int i = random.nextInt(8); i > 0; i--) {
      names.add("l" + random.nextInt(100) + "é".repeat(random.nextInt(3)));
    }
    List<String> labels = new ArrayList<>();
    for (String name : names) {
      labels.add(name);
      labels.add("v".repeat(1 + random.nextInt(300)) + random.nextInt(10));
    }
    return labels.toArray(String[]::new);
  }

  /** The canonical bytes of each label: those of the set that has it alone. */
  private static byte[][] eachOf(String[] labels) {
    byte[][] each = new byte[labels.length / 2][];
    List<String> names = new ArrayList<>();
    Labels.of(labels)
        .forEach((name, value) -> {
          each[names.size()] = Labels.of(name, value).canonical();
          names.add(name);
        });
    return each;
  }

  @SeededTest(44)
  void theSameLabelsAreRecognizedAndOthersAreNot(long seed) throws Exception {
    SplittableRandom random = new SplittableRandom(seed);
    String[] labels = randomLabels(random);
    byte[] raw = RawRequest.labels(labels);
    byte[][] known = eachOf(labels);

    assertThat(RawLabels.parse(raw, 0, raw.length, BudgetScope.unlimited()))
        .isEqualTo(Labels.of(labels));
    assertThat(RawLabels.isSame(raw, 0, raw.length, known)).isTrue();

    byte[] changed = raw.clone();
    int at = random.nextInt(raw.length);
    changed[at] ^= (byte) (1 + random.nextInt(255));
    assertThat(RawLabels.isSame(changed, 0, changed.length, known)).as("byte %d", at).isFalse();
    int cut = random.nextInt(raw.length);
    assertThat(RawLabels.isSame(raw, 0, cut, known)).as("cut at %d", cut).isFalse();
  }

  @SeededTest(44)
  void arbitraryBytesAreParsedOrRejected(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    for (int round = 0; round < 500; round++) {
      String[] labels = randomLabels(random);
      byte[] sound = RawRequest.labels(labels);
      byte[] bytes = sound.clone();
      for (int i = random.nextInt(4); i >= 0; i--) {
        bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      }
      boolean same = RawLabels.isSame(bytes, 0, bytes.length, eachOf(labels));
      assertThat(same).isEqualTo(Arrays.equals(bytes, sound));
      try {
        Labels parsed = RawLabels.parse(bytes, 0, bytes.length, BudgetScope.unlimited());
        assertThat(Labels.fromCanonical(parsed.canonical())).isEqualTo(parsed);
      } catch (MalformedMessage | BadItem e) {
        assertThat(e).hasMessageMatching("(?s).+");
      }
    }
  }

  @Test
  void aRepeatedReplicaLabelStaysForTheParserToRefuse() throws Exception {
    byte[] name = "__replica__".getBytes(UTF_8);
    byte[] labels = RawRequest.labels("__name__", "m", "__replica__", "a", "__replica__", "b");
    byte[] afterSample =
        new RawRequest().field(RawRequest.SAMPLE, RawRequest.sample(1, 1)).raw(labels).bytes();
    for (byte[] series : List.of(labels.clone(), afterSample)) {
      assertThat(RawLabels.end(new ProtoReader(), series, 0, series.length, name, new byte[0]))
          .isEqualTo(labels.length);
      assertThat(series).startsWith(labels);
    }
  }

  @Test
  void theHashSeesEachByte() {
    byte[] bytes = RawRequest.labels("__name__", "up", "instance", "localhost:9090", "job", "node");
    long hash = RawLabels.hash(bytes, 0, bytes.length);
    for (int i = 0; i < bytes.length; i++) {
      byte[] changed = bytes.clone();
      changed[i]++;
      assertThat(RawLabels.hash(changed, 0, bytes.length)).as("byte %d", i).isNotEqualTo(hash);
    }
    assertThat(RawLabels.hash(bytes, 0, bytes.length - 1)).isNotEqualTo(hash);
  }

  @Test
  void unsortedLabelsAndEmptyValuesAreNormalized() throws Exception {
    byte[] raw = RawRequest.labels("b", "2", "__name__", "m", "c", "", "a", "1");
    assertThat(RawLabels.parse(raw, 0, raw.length, BudgetScope.unlimited()))
        .isEqualTo(Labels.of("__name__", "m", "a", "1", "b", "2"));
  }

  @Test
  void invalidLabelsAreRejectedWithAReason() {
    assertBad("duplicate label name", "__name__", "m", "a", "1", "a", "2");
    assertBad("no label __name__", "a", "1");
    assertBad("empty label name with the value \"1\"", "__name__", "m", "", "1");
  }

  private static void assertBad(String reason, String... labels) {
    byte[] raw = RawRequest.labels(labels);
    assertThatThrownBy(() -> RawLabels.parse(raw, 0, raw.length, BudgetScope.unlimited()))
        .isInstanceOf(BadItem.class)
        .hasMessage(reason);
  }

  @Test
  void invalidUtf8IsRejected() {
    byte[] raw =
        new RawRequest()
            .field(
                RawRequest.LABEL,
                new RawRequest()
                    .field(1, new byte[] {'a'})
                    .field(2, new byte[] {(byte) 0xc3, '('})
                    .bytes())
            .bytes();
    assertThatThrownBy(() -> RawLabels.parse(raw, 0, raw.length, BudgetScope.unlimited()))
        .isInstanceOf(BadItem.class)
        .hasMessageContaining("UTF-8");
  }
}
