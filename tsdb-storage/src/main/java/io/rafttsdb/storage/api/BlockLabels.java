package io.rafttsdb.storage.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Ulid;
import java.io.ByteArrayOutputStream;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Labels added to the series of a foreign block. They are part of its identity: importing the same
 * block with other labels imports it again.
 *
 * @param external the external labels of the server that wrote it. A series keeps its own label of
 *     the same name, as in remote write
 * @param extra labels requested for this import, which override a series' own; an empty value
 *     removes the label
 */
public record BlockLabels(SortedMap<String, String> external, SortedMap<String, String> extra) {

  public static final BlockLabels NONE = new BlockLabels(new TreeMap<>(), new TreeMap<>());

  /** Never occurs in UTF-8. */
  private static final int SEPARATOR = 0xff;

  private static final int EXTERNAL = 0;
  private static final int EXTRA = 1;

  public BlockLabels {
    external = Collections.unmodifiableSortedMap(new TreeMap<>(external));
    extra = Collections.unmodifiableSortedMap(new TreeMap<>(extra));
  }

  public static BlockLabels of(Map<String, String> external, Map<String, String> extra) {
    SortedMap<String, String> left = new TreeMap<>(external);
    left.keySet().removeAll(extra.keySet());
    return new BlockLabels(left, new TreeMap<>(extra));
  }

  public boolean isEmpty() {
    return external.isEmpty() && extra.isEmpty();
  }

  /** Applies these labels to a series. */
  public Labels on(Labels series) {
    Labels.Builder labels = series.toBuilder();
    external.forEach((name, value) -> {
      if (!series.has(name)) {
        labels.set(name, value);
      }
    });
    extra.forEach(labels::set);
    return labels.build();
  }

  public List<String> strings() {
    return Stream.of(external.keySet(), external.values(), extra.keySet(), extra.values())
        .flatMap(Collection::stream)
        .toList();
  }

  /** Identifies a block imported with these labels (docs/format/routing.md); its ULID if none. */
  public Ulid nameOf(Ulid block) {
    if (isEmpty()) {
      return block;
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    external.forEach((name, value) -> put(bytes, EXTERNAL, name, value));
    extra.forEach((name, value) -> put(bytes, EXTRA, name, value));
    return block.derived(bytes.toByteArray());
  }

  private static void put(ByteArrayOutputStream bytes, int kind, String name, String value) {
    bytes.write(kind);
    bytes.writeBytes(name.getBytes(UTF_8));
    bytes.write(SEPARATOR);
    bytes.writeBytes(value.getBytes(UTF_8));
    bytes.write(SEPARATOR);
  }

  /** In selector syntax: {@code {cluster="eu", replica="0"}}. */
  @Override
  public String toString() {
    Labels.Builder all = Labels.EMPTY.toBuilder();
    external.forEach(all::set);
    extra.forEach(all::set);
    return all.build().toString();
  }
}
