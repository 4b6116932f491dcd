package io.rafttsdb.raft;

import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.testing.Promtool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What a stock promtool finds in directories of blocks. */
final class PromtoolDump {
  private static final Pattern LINE = Pattern.compile("\\{(.*)\\} (\\S+) (-?\\d+)");
  private static final Pattern LABEL = Pattern.compile("(\\w+)=\"([^\"]*)\"");

  private final Promtool promtool;

  private PromtoolDump(Promtool promtool) {
    this.promtool = promtool;
  }

  static PromtoolDump orSkip() {
    return new PromtoolDump(Promtool.orSkip());
  }

  /** Names of the blocks that it lists are in the text. */
  String list(Path blocks) throws IOException {
    return promtool.run("tsdb", "list", blocks.toString());
  }

  /** The floats of one block, by series and time: bits of their values. */
  Map<Labels, NavigableMap<Long, Long>> dump(Path block, Path scratch) throws IOException {
    Path alone = Files.createTempDirectory(scratch, "block");
    copy(block, alone.resolve(block.getFileName()));
    Map<Labels, NavigableMap<Long, Long>> samples = new TreeMap<>();
    for (String line : promtool.dump(alone).split("\n", -1)) {
      Matcher sample = LINE.matcher(line);
      if (sample.matches()) {
        samples
            .computeIfAbsent(labels(sample.group(1)), none -> new TreeMap<>())
            .put(
                Long.valueOf(sample.group(3)),
                Double.doubleToRawLongBits(Double.parseDouble(sample.group(2))));
      }
    }
    return samples;
  }

  private static Labels labels(String text) {
    Labels.Builder labels = new Labels.Builder();
    for (Matcher label = LABEL.matcher(text); label.find(); ) {
      labels.set(label.group(1), label.group(2));
    }
    return labels.build();
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file).toString()));
      }
    }
  }
}
