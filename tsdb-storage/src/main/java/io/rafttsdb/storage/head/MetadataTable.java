package io.rafttsdb.storage.head;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.storage.file.DiskOutput;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.head.ImageReader.ImageFormat;
import io.rafttsdb.storage.model.Labels.Bytewise;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.MetricMetadata.MetricType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The latest metadata of each metric family. Families are never evicted: when the table is full,
 * new families and texts that no longer fit are rejected. Eviction would churn forever, because
 * senders repeat all their metadata every minute.
 *
 * <p>The limits are part of the format, equal on every replica. Immutable.
 */
final class MetadataTable {

  static final int FAMILIES_MAX = 50_000;
  static final long BYTES_MAX = 16 << 20;
  static final int FAMILY_BYTES_MAX = 16 << 10;

  static final MetadataTable EMPTY = new MetadataTable(new MetricMetadata[0], 0);

  /** Sorted by family. */
  private final MetricMetadata[] families;

  private final long bytes;

  private MetadataTable(MetricMetadata[] families, long bytes) {
    this.families = families;
    this.bytes = bytes;
  }

  /** The updated table, and the number of rejected entries. */
  record Changed(MetadataTable table, int refused) {}

  /** Applies entries in order; the last one of a family wins. */
  Changed with(List<MetricMetadata> entries) {
    SortedMap<String, MetricMetadata> changes = new TreeMap<>(Bytewise.ORDER);
    int added = 0;
    int refused = 0;
    long total = bytes;
    for (MetricMetadata entry : entries) {
      MetricMetadata changed = changes.get(entry.family());
      MetricMetadata present = changed == null ? get(entry.family()) : changed;
      if (entry.equals(present)) {
        continue;
      }
      int size = entry.bytes();
      long grown = total + size - (present == null ? 0 : present.bytes());
      boolean isFull = present == null && families.length + added == FAMILIES_MAX;
      if (entry.family().isEmpty() || size > FAMILY_BYTES_MAX || isFull || grown > BYTES_MAX) {
        refused++;
        continue;
      }
      added += present == null ? 1 : 0;
      total = grown;
      changes.put(entry.family(), entry);
    }
    MetadataTable table =
        changes.isEmpty() ? this : new MetadataTable(merged(changes, added), total);
    return new Changed(table, refused);
  }

  private MetricMetadata[] merged(SortedMap<String, MetricMetadata> changes, int added) {
    MetricMetadata[] merged = new MetricMetadata[families.length + added];
    int from = 0;
    int count = 0;
    for (MetricMetadata change : changes.values()) {
      int place = place(change.family());
      boolean isNew = place < 0;
      int at = isNew ? -place - 1 : place;
      System.arraycopy(families, from, merged, count, at - from);
      count += at - from;
      merged[count++] = change;
      from = isNew ? at : at + 1;
    }
    System.arraycopy(families, from, merged, count, families.length - from);
    return merged;
  }

  /** Binary search: the family's index, or (-insertion point - 1). */
  private int place(String family) {
    int low = 0;
    int high = families.length - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      int order = Bytewise.ORDER.compare(families[middle].family(), family);
      if (order == 0) {
        return middle;
      }
      if (order < 0) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return -low - 1;
  }

  @Nullable MetricMetadata get(String family) {
    int place = place(family);
    return place < 0 ? null : families[place];
  }

  List<MetricMetadata> all() {
    return Arrays.asList(families);
  }

  int count() {
    return families.length;
  }

  long bytes() {
    return bytes;
  }

  /** Writes the format of docs/format/head-image.md. */
  void write(DiskOutput output) throws IOException {
    output.putUvarint(families.length);
    for (MetricMetadata each : families) {
      output.putByte(each.type().number());
      output.putSized(each.family().getBytes(UTF_8));
      output.putSized(each.help().getBytes(UTF_8));
      output.putSized(each.unit().getBytes(UTF_8));
    }
  }

  static MetadataTable read(FileScanner input) throws IOException {
    List<MetricMetadata> families = new ArrayList<>();
    int count = input.length(FAMILIES_MAX, "metadata");
    for (int i = 0; i < count; i++) {
      MetricType type = type(input);
      families.add(new MetricMetadata(text(input), type, text(input), text(input)));
    }
    Changed read = EMPTY.with(families);
    if (read.refused() > 0 || !read.table().all().equals(families)) {
      throw input.corrupt("families in order, each once, that have room", "others");
    }
    return read.table();
  }

  private static MetricType type(FileScanner input) throws IOException {
    try {
      return MetricType.of(input.uint8());
    } catch (IllegalArgumentException e) {
      throw input.corrupt("a metric's type before", String.valueOf(e.getMessage()));
    }
  }

  private static String text(FileScanner input) throws IOException {
    return ImageFormat.text(input, FAMILY_BYTES_MAX);
  }
}
