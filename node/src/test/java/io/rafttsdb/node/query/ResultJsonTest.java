package io.rafttsdb.node.query;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.api.JsonOutput;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.QueryResult;
import io.rafttsdb.promql.value.QueryResult.QueryStats;
import io.rafttsdb.promql.value.SparseCounts;
import io.rafttsdb.promql.value.Value;
import io.rafttsdb.promql.value.Value.Points;
import io.rafttsdb.storage.model.BucketLayout;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.ChargedStrings;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram.CounterResetHint;
import io.rafttsdb.storage.model.PackedStrings;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Native histograms in answers, in the form that Prometheus 3.5 gives them. */
class ResultJsonTest {

  private static final Histogram EXPONENTIAL =
      new Histogram(
          0,
          CounterResetHint.UNKNOWN,
          0.5,
          1,
          7.5,
          -3,
          SparseCounts.of(new int[] {1, 3}, new double[] {2, 1.5}),
          SparseCounts.of(new int[] {0, 1}, new double[] {2, 1}),
          new double[0]);

  private static final Histogram CUSTOM =
      new Histogram(
          BucketLayout.SCHEMA_CUSTOM,
          CounterResetHint.UNKNOWN,
          0,
          0,
          3,
          Double.NaN,
          SparseCounts.of(new int[] {0, 1}, new double[] {2, 1}),
          SparseCounts.NONE,
          new double[] {0.25});

  private static final Labels LABELS = Labels.of("__name__", "h");

  @Test
  void anInstantHistogramHasItsBucketsWithTheirEnds() throws IOException {
    Value vector =
        new Value.Vector(1_500, List.of(new Value.Element(LABELS, Double.NaN, EXPONENTIAL)));
    assertThat(json(vector))
        .isEqualTo(
            "{\"resultType\":\"vector\",\"result\":[{\"metric\":{\"__name__\":\"h\"},"
                + "\"histogram\":[1.500,{\"count\":\"7.5\",\"sum\":\"-3\",\"buckets\":["
                + "[1,\"-2\",\"-1\",\"1\"],[1,\"-1\",\"-0.5\",\"2\"],[3,\"-0.5\",\"0.5\",\"1\"],"
                + "[0,\"1\",\"2\",\"2\"],[0,\"4\",\"8\",\"1.5\"]]}]}]}");
  }

  @Test
  void aSeriesHasFloatsAndHistogramsApart() throws IOException {
    Points points =
        new Points(
            LABELS,
            new long[] {1_000, 2_000, 3_000},
            new double[] {Double.NaN, 4, Double.NaN},
            new Histogram[] {CUSTOM, null, CUSTOM.zero()});
    assertThat(json(new Value.Matrix(List.of(points))))
        .isEqualTo(
            "{\"resultType\":\"matrix\",\"result\":[{\"metric\":{\"__name__\":\"h\"},"
                + "\"values\":[[2,\"4\"]],\"histograms\":[[1,{\"count\":\"3\",\"sum\":\"NaN\",\"buckets\":["
                + "[3,\"-Inf\",\"0.25\",\"2\"],[0,\"0.25\",\"+Inf\",\"1\"]]}],"
                + "[3,{\"count\":\"0\",\"sum\":\"0\"}]]}]}");
  }

  private static String json(Value value) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    JsonOutput json = new JsonOutput(bytes);
    new ResultJson(
            SlowQueriesTest.query("h", 0, 0, 0),
            RangeCache.Answer.of(
                new QueryResult(
                    value, List.of(), List.of(), new QueryStats(new long[0], 0, 0, 0, 0, 0))),
            Integer.MAX_VALUE,
            null,
            ResultJson.HistogramForm.BUCKETS)
        .write(json);
    json.flush();
    return bytes.toString(UTF_8);
  }

  @Test
  void labelsAreWrittenLikeAnyOtherStrings() {
    Random random = new Random(1);
    List<Labels> all = new ArrayList<>();
    List<Map<String, String>> expected = new ArrayList<>();
    for (int i = 0; i < 20_000; i++) {
      Map<String, String> pairs = new TreeMap<>();
      for (int label = random.nextInt(4); label > 0; label--) {
        pairs.put(label + mostlyPlainText(random), mostlyPlainText(random));
      }
      all.add(
          Labels.of(
              pairs.entrySet().stream()
                  .flatMap(each -> Stream.of(each.getKey(), each.getValue()))
                  .toArray(String[]::new)));
      expected.add(pairs);
    }

    assertThat(JsonOutput.bytes(json -> json.array(all, json::labels)))
        .isEqualTo(
            JsonOutput.bytes(
                json -> json.array(expected, each -> json.object(each, json::string))));
  }

  @Test
  void stringsAreEscapedWhereverTheBufferEnds() {
    Map<String, String> escaped =
        Map.of("", "", "\"", "\\\"", "\\", "\\\\", "\n", "\\n", "\037", "\\u001f", "é日", "é日");
    List<String> texts = new ArrayList<>();
    List<String> expected = new ArrayList<>();
    for (int length = 0; length < 5000; length += 1 + length / 50) {
      String plain = "~".repeat(length);
      escaped.forEach((text, json) -> {
        texts.add(plain + text);
        expected.add('"' + plain + json + '"');
      });
    }

    assertThat(new String(JsonOutput.bytes(json -> json.strings(texts)), UTF_8))
        .isEqualTo("[" + String.join(",", expected) + "]");
  }

  @Test
  void packedStringsAreWrittenLikeAnyOthers() {
    Random random = new Random(1);
    for (int round = 0; round < 200; round++) {
      ChargedStrings found = new ChargedStrings(Integer.MAX_VALUE, BudgetScope.unlimited());
      String filler = "x".repeat(random.nextInt(80));
      List<String> texts =
          IntStream.range(0, 1 + random.nextInt(round % 4 == 0 ? 3 : 1500))
              .mapToObj(i ->
                  (1000 + i) + filler + (random.nextInt(500) == 0 ? (char) random.nextInt(40) : ""))
              .toList();
      for (int from = 0; from < texts.size(); from += PackedStrings.PAGE_STRINGS) {
        List<String> page =
            texts.subList(from, Math.min(texts.size(), from + PackedStrings.PAGE_STRINGS));
        int[] ends = page.stream().mapToInt(String::length).toArray();
        Arrays.parallelPrefix(ends, Integer::sum);
        found.addSorted(new PackedStrings.Page(String.join("", page).getBytes(UTF_8), ends));
      }
      List<String> packed = found.toSorted();

      assertThat(packed).isInstanceOf(PackedStrings.class).isEqualTo(texts);
      assertThat(JsonOutput.bytes(json -> json.strings(packed)))
          .isEqualTo(JsonOutput.bytes(json -> json.strings(texts)));
    }
  }

  private static String mostlyPlainText(Random random) {
    StringBuilder text = new StringBuilder();
    for (int left = random.nextInt(1, random.nextInt(20) == 0 ? 200 : 20); left > 0; left--) {
      text.append(
          (char) (random.nextInt(20) == 0 ? random.nextInt(160) : random.nextInt('a', 'z')));
    }
    return text.toString();
  }
}
