package io.rafttsdb.node.backup;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What Thanos, Cortex and Mimir add to a block's meta.json, under {@code thanos}.
 *
 * @param labels external labels of the Prometheus that wrote the block: no series has them, and
 *     blocks of several servers share one bucket. Excludes names that begin with two underscores,
 *     which these systems use for tenants and shards
 * @param internal those other labels
 * @param resolution of a downsampled block; zero for raw samples
 */
public record ThanosMeta(
    SortedMap<String, String> labels, Map<String, String> internal, Duration resolution) {

  /** An internal label that the import command gives the block of an HA pair. */
  public static final String ONLY_GAPS = "__only_gaps__";

  private static final JsonFactory JSON = new JsonFactory();
  private static final String INTERNAL = "__";

  public ThanosMeta {
    labels = Collections.unmodifiableSortedMap(new TreeMap<>(labels));
  }

  public boolean fillsOnlyGaps() {
    return internal.containsKey(ONLY_GAPS);
  }

  public boolean isDownsampled() {
    return !resolution.isZero();
  }

  /** The error text for a downsampled block, to follow its name. */
  public String whyNotTaken() {
    return String.format(
        Locale.ROOT,
        "was downsampled by Thanos, to a step of %sm: it holds sums, counts, minimums"
            + " and maximums instead of samples. If its raw blocks are gone, let Thanos go on"
            + " serving that time: see docs/thanos.md",
        resolution.toMinutes());
  }

  /** Reads it from a block's directory; empty if meta.json has no such section. */
  public static ThanosMeta read(Path block) throws IOException {
    SortedMap<String, String> labels = new TreeMap<>();
    Map<String, String> internal = new TreeMap<>();
    long resolutionMs = 0;
    try (InputStream in = Files.newInputStream(block.resolve("meta.json"));
        JsonParser json = JSON.createParser(in)) {
      for (JsonToken token = json.nextToken(); token != null; token = json.nextToken()) {
        String path = json.getParsingContext().pathAsPointer().toString();
        if (!token.isScalarValue()) {
          continue;
        }
        if (path.startsWith("/thanos/labels/")) {
          (json.currentName().startsWith(INTERNAL) ? internal : labels)
              .put(json.currentName(), json.getText());
        } else if (path.equals("/thanos/downsample/resolution")) {
          resolutionMs = json.getValueAsLong();
        }
      }
    }
    return new ThanosMeta(labels, internal, Duration.ofMillis(resolutionMs));
  }
}
