package io.rafttsdb.storage.block;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.util.DefaultIndenter;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.model.Ulid;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** The content of meta.json: time range [minMs, endMs), counts and origin of a block. */
public record BlockMeta(Ulid ulid, long minMs, long endMs, Stats stats, Compaction compaction) {

  public static final int VERSION = 1;

  /** Larger files are rejected, so that a damaged one can't exhaust the memory. */
  static final int FILE_BYTES_MAX = 16 << 20;

  private static final JsonFactory JSON = new JsonFactory();

  public BlockMeta {
    if (minMs >= endMs) {
      throw new IllegalArgumentException(
          "block " + ulid + ": expected a time range, got [" + minMs + ", " + endMs + ")");
    }
  }

  /**
   * Floats and histograms are both 0 if an older writer did not count them separately. The count of
   * tombstones is derived, not part of the block's identity.
   */
  public record Stats(
      long samples,
      long floatSamples,
      long histogramSamples,
      long series,
      long chunks,
      long tombstones) {

    public Stats {
      List<Long> counts =
          List.of(samples, floatSamples, histogramSamples, series, chunks, tombstones);
      if (Collections.min(counts) < 0) {
        throw new IllegalArgumentException("expected counts of 0 or more, got " + counts);
      }
    }

    public Stats withTombstones(long count) {
      return new Stats(samples, floatSamples, histogramSamples, series, chunks, count);
    }
  }

  public record Parent(Ulid ulid, long minMs, long endMs) {}

  /**
   * Where a block comes from.
   *
   * @param level 1 for a block from a Head, one more than the highest of its parents otherwise
   * @param sources the level 1 blocks in it, ascending; a block from a Head names itself
   * @param parents the blocks that it was made of directly; it replaces them
   * @param deletable it is empty and may be deleted
   * @param failed it could not be compacted and is to be left alone
   * @param hints hints for the planner, such as {@link #FROM_OUT_OF_ORDER}
   */
  public record Compaction(
      int level,
      List<Ulid> sources,
      List<Parent> parents,
      boolean deletable,
      boolean failed,
      List<String> hints) {

    public static final String FROM_OUT_OF_ORDER = "from-out-of-order";

    public Compaction {
      sources = List.copyOf(sources);
      parents = List.copyOf(parents);
      hints = List.copyOf(hints);
      if (level < 0) {
        throw new IllegalArgumentException("invalid compaction level " + level);
      }
    }

    public static Compaction ofHead(Ulid ulid) {
      return new Compaction(1, List.of(ulid), List.of(), false, false, List.of());
    }

    public Compaction asDeletable() {
      return new Compaction(level, sources, parents, true, failed, hints);
    }
  }

  public BlockMeta withRange(long fromMs, long toMs) {
    return new BlockMeta(ulid, fromMs, toMs, stats, compaction);
  }

  public BlockMeta withTombstones(long count) {
    return new BlockMeta(ulid, minMs, endMs, stats.withTombstones(count), compaction);
  }

  /** As Prometheus writes it: with tabs, no last newline, and no zero counts or empty lists. */
  byte[] toJson() throws IOException {
    byte[] json = encode();
    if (json.length > FILE_BYTES_MAX) {
      // Half a million short blocks were merged. Nothing here reads their names from this file.
      Compaction shorter =
          new Compaction(
              compaction.level(),
              List.of(ulid),
              compaction.parents(),
              compaction.deletable(),
              compaction.failed(),
              compaction.hints());
      json = new BlockMeta(ulid, minMs, endMs, stats, shorter).encode();
    }
    if (json.length > FILE_BYTES_MAX) {
      throw new IOException(
          "can't write a meta.json of " + json.length + " bytes: the limit is " + FILE_BYTES_MAX);
    }
    return json;
  }

  private byte[] encode() {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    DefaultIndenter tabs = new DefaultIndenter("\t", "\n");
    DefaultPrettyPrinter printer =
        new DefaultPrettyPrinter(
                Separators.createDefaultInstance()
                    .withObjectFieldValueSpacing(Separators.Spacing.AFTER)
                    .withObjectEmptySeparator("")
                    .withArrayEmptySeparator(""))
            .withObjectIndenter(tabs)
            .withArrayIndenter(tabs);
    try (JsonGenerator json = JSON.createGenerator(out)) {
      json.setPrettyPrinter(printer);
      json.writeStartObject();
      json.writeStringField("ulid", ulid.toString());
      json.writeNumberField("minTime", minMs);
      json.writeNumberField("maxTime", endMs);
      writeStats(json, stats);
      writeCompaction(json, compaction);
      json.writeNumberField("version", VERSION);
      json.writeEndObject();
    } catch (IOException e) {
      throw new IllegalStateException("writing to memory failed", e);
    }
    return out.toByteArray();
  }

  private static void writeStats(JsonGenerator json, Stats stats) throws IOException {
    json.writeObjectFieldStart("stats");
    writeCount(json, "numSamples", stats.samples());
    writeCount(json, "numFloatSamples", stats.floatSamples());
    writeCount(json, "numHistogramSamples", stats.histogramSamples());
    writeCount(json, "numSeries", stats.series());
    writeCount(json, "numChunks", stats.chunks());
    writeCount(json, "numTombstones", stats.tombstones());
    json.writeEndObject();
  }

  private static void writeCount(JsonGenerator json, String name, long count) throws IOException {
    if (count != 0) {
      json.writeNumberField(name, count);
    }
  }

  private static void writeCompaction(JsonGenerator json, Compaction compaction)
      throws IOException {
    json.writeObjectFieldStart("compaction");
    json.writeNumberField("level", compaction.level());
    writeStrings(json, "sources", compaction.sources());
    if (compaction.deletable()) {
      json.writeBooleanField("deletable", true);
    }
    if (!compaction.parents().isEmpty()) {
      json.writeArrayFieldStart("parents");
      for (Parent parent : compaction.parents()) {
        json.writeStartObject();
        json.writeStringField("ulid", parent.ulid().toString());
        json.writeNumberField("minTime", parent.minMs());
        json.writeNumberField("maxTime", parent.endMs());
        json.writeEndObject();
      }
      json.writeEndArray();
    }
    if (compaction.failed()) {
      json.writeBooleanField("failed", true);
    }
    writeStrings(json, "hints", compaction.hints());
    json.writeEndObject();
  }

  private static void writeStrings(JsonGenerator json, String name, List<?> values)
      throws IOException {
    if (!values.isEmpty()) {
      json.writeArrayFieldStart(name);
      for (Object value : values) {
        json.writeString(value.toString());
      }
      json.writeEndArray();
    }
  }

  /** Ignores fields that only newer versions know. */
  static BlockMeta read(Path file) throws IOException {
    long sizeBytes = Files.size(file);
    if (sizeBytes > FILE_BYTES_MAX) {
      throw new CorruptFile(
          file, 0, "a file of at most " + FILE_BYTES_MAX + " bytes", sizeBytes + " bytes");
    }
    return parse(file, Files.readAllBytes(file));
  }

  static BlockMeta parse(Path file, byte[] content) throws IOException {
    try (JsonParser json = JSON.createParser(content)) {
      json.nextToken();
      Map<String, Object> block = object(json);
      if (json.nextToken() != null) {
        throw new IllegalArgumentException("expected the end of the file, got " + json.getText());
      }
      CorruptFile.checkVersion(file, 0, VERSION, number(block, "version"));
      return meta(block);
    } catch (JsonProcessingException e) {
      throw new CorruptFile(file, e.getLocation().getByteOffset(), "JSON", e.getOriginalMessage());
    } catch (IllegalArgumentException | ArithmeticException e) {
      throw new CorruptFile(file, 0, "valid block metadata", FailureText.of(e));
    }
  }

  /** The fields of the object that starts at the current token, except null ones. */
  private static Map<String, Object> object(JsonParser json) throws IOException {
    if (json.currentToken() != JsonToken.START_OBJECT) {
      throw new IllegalArgumentException("expected an object, got " + json.currentToken());
    }
    Map<String, Object> fields = new HashMap<>();
    while (json.nextToken() != JsonToken.END_OBJECT) {
      String name = json.currentName();
      if (json.nextToken() != JsonToken.VALUE_NULL) {
        fields.put(name, value(json));
      }
    }
    return fields;
  }

  private static Object value(JsonParser json) throws IOException {
    return switch (json.currentToken()) {
      case START_OBJECT -> object(json);
      case START_ARRAY -> {
        List<Object> elements = new ArrayList<>();
        while (json.nextToken() != JsonToken.END_ARRAY) {
          elements.add(value(json));
        }
        yield elements;
      }
      case VALUE_NUMBER_INT -> json.getBigIntegerValue();
      case VALUE_TRUE -> true;
      case VALUE_FALSE -> false;
      default -> json.getText();
    };
  }

  private static BlockMeta meta(Map<?, ?> block) {
    Map<?, ?> stats = field(block, "stats", Map.class, Map.of());
    Map<?, ?> compaction = field(block, "compaction", Map.class, Map.of());
    return new BlockMeta(
        ulid(block),
        number(block, "minTime"),
        number(block, "maxTime"),
        new Stats(
            number(stats, "numSamples"),
            number(stats, "numFloatSamples"),
            number(stats, "numHistogramSamples"),
            number(stats, "numSeries"),
            number(stats, "numChunks"),
            number(stats, "numTombstones")),
        new Compaction(
            Math.toIntExact(number(compaction, "level")),
            list(compaction, "sources", source -> Ulid.parse(source.toString())),
            list(compaction, "parents", BlockMeta::parent),
            field(compaction, "deletable", Boolean.class, false),
            field(compaction, "failed", Boolean.class, false),
            list(compaction, "hints", Object::toString)));
  }

  private static Parent parent(Object value) {
    if (!(value instanceof Map<?, ?> parent)) {
      throw new IllegalArgumentException("expected a parent, got " + value);
    }
    return new Parent(ulid(parent), number(parent, "minTime"), number(parent, "maxTime"));
  }

  private static Ulid ulid(Map<?, ?> block) {
    return Ulid.parse(field(block, "ulid", String.class, ""));
  }

  private static long number(Map<?, ?> object, String name) {
    return field(object, name, BigInteger.class, BigInteger.ZERO).longValueExact();
  }

  private static <T> List<T> list(Map<?, ?> object, String name, Function<Object, T> element) {
    List<?> elements = field(object, name, List.class, List.of());
    return elements.stream().<T>map(element).toList();
  }

  private static <T> T field(Map<?, ?> object, String name, Class<T> type, T absent) {
    Object value = object.get(name);
    if (value != null && !type.isInstance(value)) {
      throw new IllegalArgumentException(
          "expected " + name + " to be a " + type.getSimpleName() + ", got " + value);
    }
    return value == null ? absent : type.cast(value);
  }
}
