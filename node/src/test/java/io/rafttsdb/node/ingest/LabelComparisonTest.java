package io.rafttsdb.node.ingest;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.index.LabelIndex;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.testing.SeededTest;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

final class LabelComparisonTest {

  /** Empty: the series has no such label. */
  private static final List<String> VALUES = List.of("", "x", "y", "xy", "z".repeat(200));

  private static final List<String> NAMES = List.of("__name__", "a", "b", "instance", "job");

  @SeededTest(5)
  void aSeriesIsTheSameOnlyIfEachLabelIsWhateverCameBeforeIt(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    LabelIndex index = new LabelIndex();
    LabelComparison comparison = new LabelComparison(RequestDecoderTest.NOBODY);
    RawRequest message = new RawRequest();
    List<String> stored = List.of("m", "x", "x", "x", "x");
    for (int i = 0; i < 500; i++) {
      stored = changed(stored, random);
      List<String> sent = random.nextBoolean() ? stored : changed(stored, random);
      int start = message.bytes().length;
      int labelsEnd = message.raw(RawRequest.labels(pairs(sent))).bytes().length;
      byte[] bytes = message.field(RawRequest.SAMPLE, RawRequest.sample(i, 1)).bytes();

      int found =
          comparison.endOfSame(bytes, start, bytes.length, index.share(Labels.of(pairs(stored))));

      assertThat(found)
          .as("%s for %s", sent, stored)
          .isEqualTo(sent.equals(stored) ? labelsEnd : -1);
    }
  }

  private static List<String> changed(List<String> values, SplittableRandom random) {
    List<String> changed = new ArrayList<>(values);
    changed.set(random.nextInt(values.size()), VALUES.get(random.nextInt(VALUES.size())));
    return changed;
  }

  private static String[] pairs(List<String> values) {
    List<String> pairs = new ArrayList<>();
    for (int i = 0; i < values.size(); i++) {
      if (!values.get(i).isEmpty()) {
        pairs.addAll(List.of(NAMES.get(i), values.get(i)));
      }
    }
    return pairs.toArray(String[]::new);
  }
}
