package io.rafttsdb.node.ingest.exposition;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.ingest.exposition.ExpositionParser.Entry;
import io.rafttsdb.node.ingest.exposition.ExpositionParser.ExpositionFormat;
import io.rafttsdb.promql.ast.NumberText;
import io.rafttsdb.testing.Integration;
import io.rafttsdb.testing.Promtool;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The same OpenMetrics text read by Prometheus's own parser, in promtool, and by this one. */
@Integration
final class PromtoolTextTest {

  private static final int SERIES = 400;
  private static final long START_MS = 1_700_006_400_000L; // the beginning of a block
  private static final String[] BOUNDS = {
    "1",
    "0",
    "-1",
    "0.5",
    "1e6",
    "1234567",
    "100000",
    "1e-7",
    "0.0001",
    "0.00001",
    "+Inf",
    "NaN",
    "x",
    "1.50",
    "-0",
    "123456.7",
    "1e21"
  };
  private static final String[] VALUES = {
    "1",
    "-1.5",
    "1e3",
    "NaN",
    "+Inf",
    "-Inf",
    "inf",
    "4.9e-324",
    "1.7976931348623157e308",
    ".5",
    "5.",
    "+7",
    "-0",
    "1E-3",
    "0.1"
  };
  private static final String[] TEXTS = {
    "plain",
    "",
    "a b",
    "\\\"quoted\\\"",
    "back\\\\slash",
    "line\\nfeed",
    "Gr\u00fc\u00dfe",
    "\\x",
    "a,b}c{d",
    "="
  };

  @TempDir Path directory;

  @Test
  void promtoolFindsTheSameSamples() throws Exception {
    Promtool promtool = Promtool.version3OrSkip();
    String text = text(new SplittableRandom(20_261_125));
    Path file = Files.writeString(directory.resolve("text.om"), text);
    Path blocks = directory.resolve("blocks");
    promtool.createBlocks(file, blocks);
    List<String> dumped =
        promtool
            .dump(blocks)
            .lines()
            .filter(line -> line.startsWith("{"))
            .map(PromtoolTextTest::withPlainValue)
            .sorted()
            .toList();
    assertThat(dumped).hasSize(SERIES);
    assertThat(parsed(text)).containsExactlyElementsOf(dumped);
  }

  /** The value as this test writes it, and no value of a label that is empty. */
  private static String withPlainValue(String line) {
    int time = line.lastIndexOf(' ');
    int value = line.lastIndexOf(' ', time - 1);
    String number = line.substring(value + 1, time).replace("Inf", "Infinity");
    return line.substring(0, value + 1)
        + NumberText.plain(Double.parseDouble(number))
        + line.substring(time);
  }

  private static List<String> parsed(String text) throws IOException {
    ExpositionParser parser =
        new ExpositionParser(
            new ByteArrayInputStream(text.getBytes(UTF_8)), ExpositionFormat.OPEN_METRICS);
    List<String> lines = new ArrayList<>();
    for (Entry entry = parser.next(); entry != null; entry = parser.next()) {
      assertThat(entry).as(parser.problem()).isNotEqualTo(Entry.WRONG);
      if (entry == Entry.SAMPLE) {
        String labels =
            parser.labels().stream()
                .filter(label -> !label.value().isEmpty())
                .sorted(Comparator.comparing(Label::name))
                .map(label -> name(label.name()) + "=" + goQuoted(label.value()))
                .collect(Collectors.joining(", ", "{", "}"));
        lines.add(
            labels
                + " "
                + NumberText.plain(Double.longBitsToDouble(parser.valueBits()))
                + " "
                + parser.timestampMs());
      }
    }
    return lines.stream().sorted().toList();
  }

  private static String name(String name) {
    return name.matches("[a-zA-Z_][a-zA-Z0-9_]*") ? name : goQuoted(name);
  }

  private static String goQuoted(String text) {
    return "\"" + text.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n") + "\"";
  }

  private static String text(SplittableRandom random) {
    StringBuilder text = new StringBuilder();
    String[] types = {"gauge", "histogram", "summary", "unknown"};
    for (int i = 0; i < SERIES; i++) {
      if (i % 10 == 0) {
        text.append("# TYPE f").append(i / 10).append(' ').append(types[i / 10 % 4]).append('\n');
      }
      boolean isQuoted = random.nextInt(4) == 0;
      String name = "f" + i / 10 + (isQuoted ? ".dotted" : "");
      text.append(isQuoted ? "{\"" + name + "\"," : name + "{");
      text.append("n=\"").append(i).append('"');
      label(text, random, "le", BOUNDS);
      label(text, random, "quantile", BOUNDS);
      label(text, random, "text", TEXTS);
      label(text, random, "\"quoted name\"", TEXTS);
      text.append(random.nextBoolean() ? "} " : ",} ");
      text.append(VALUES[random.nextInt(VALUES.length)]).append(' ');
      long ms = START_MS + random.nextInt(3_600_000);
      text.append(random.nextBoolean() ? ms / 1000 + ".0" : ms / 1000 + "." + (ms % 1000 + 1000));
      text.append(random.nextInt(3) == 0 ? " # {trace_id=\"x\"} 1" : "").append('\n');
    }
    return text.append("# EOF\n").toString();
  }

  private static void label(
      StringBuilder text, SplittableRandom random, String name, String[] values) {
    if (random.nextInt(3) == 0) {
      text.append(',').append(name).append("=\"");
      text.append(values[random.nextInt(values.length)]).append('"');
    }
  }
}
