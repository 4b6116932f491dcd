package io.rafttsdb.storage.head;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.storage.file.DiskOutput;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.model.Labels.Bytewise;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.MetricMetadata.MetricType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The latest metadata of each metric family. Families are never evicted: when the table is full,
 * new families and texts that no longer fit are rejected. Eviction would churn forever, because
 * senders repeat all their metadata every minute.
 *
 * <p>The limits are part of the format, equal on every replica. Immutable.
 *
 * @param all sorted by family
 */
record MetadataTable(List<MetricMetadata> all, long bytes) {

  static final int FAMILIES_MAX = 50_000;
  static final long BYTES_MAX = 16 << 20;
  static final int FAMILY_BYTES_MAX = 16 << 10;

  /** A tenant may take one part in this many of the table. */
  static final int TENANT_SHARE = 5;

  static final MetadataTable EMPTY = new MetadataTable(List.of(), 0);

  /** The updated table, and the number of rejected entries. */
  record Changed(MetadataTable table, int refused) {}

  /** Applies entries in order; the last one of a family wins. */
  Changed with(List<MetricMetadata> entries, boolean hasTenants) {
    Map<String, Size> tenants = new HashMap<>();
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
      boolean isFull = present == null && all.size() + added == FAMILIES_MAX;
      if (entry.family().isEmpty() || size > FAMILY_BYTES_MAX || isFull || grown > BYTES_MAX) {
        refused++;
        continue;
      }
      if (hasTenants && !entry.tenant().isEmpty()) {
        Size own =
            tenants
                .computeIfAbsent(entry.tenant(), this::sizeOf)
                .plus(present == null ? 1 : 0, grown - total);
        if (own.families > FAMILIES_MAX / TENANT_SHARE || own.bytes > BYTES_MAX / TENANT_SHARE) {
          refused++;
          continue;
        }
        tenants.put(entry.tenant(), own);
      }
      added += present == null ? 1 : 0;
      total = grown;
      changes.put(entry.family(), entry);
    }
    MetadataTable table =
        changes.isEmpty() ? this : new MetadataTable(merged(changes.values(), added), total);
    return new Changed(table, refused);
  }

  private record Size(int families, long bytes) {
    Size plus(int moreFamilies, long moreBytes) {
      return new Size(families + moreFamilies, bytes + moreBytes);
    }
  }

  private Size sizeOf(String tenant) {
    String prefix = MetricMetadata.prefixOf(tenant);
    int place = place(prefix);
    Size size = new Size(0, 0);
    for (int i = place < 0 ? -place - 1 : place;
        i < all.size() && all.get(i).family().startsWith(prefix);
        i++) {
      size = size.plus(1, all.get(i).bytes());
    }
    return size;
  }

  private List<MetricMetadata> merged(Collection<MetricMetadata> changes, int added) {
    List<MetricMetadata> merged = new ArrayList<>(all.size() + added);
    int from = 0;
    for (MetricMetadata change : changes) {
      int place = place(change.family());
      int at = place < 0 ? -place - 1 : place;
      merged.addAll(all.subList(from, at));
      merged.add(change);
      from = place < 0 ? at : at + 1;
    }
    merged.addAll(all.subList(from, all.size()));
    return merged;
  }

  /** Binary search: the family's index, or (-insertion point - 1). */
  private int place(String family) {
    int low = 0;
    int high = all.size() - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      int order = Bytewise.ORDER.compare(all.get(middle).family(), family);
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
    return place < 0 ? null : all.get(place);
  }

  int count() {
    return all.size();
  }

  /** Writes the format of docs/format/head-image.md. */
  void write(DiskOutput output) throws IOException {
    output.putUvarint(all.size());
    for (MetricMetadata each : all) {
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
    Changed read = EMPTY.with(families, false);
    if (read.refused() > 0 || !read.table().all().equals(families)) {
      throw input.corrupt(
          "sorted, unique metric families within the size limits", "an entry that is not");
    }
    return read.table();
  }

  private static MetricType type(FileScanner input) throws IOException {
    try {
      return MetricType.of(input.uint8());
    } catch (IllegalArgumentException e) {
      throw input.corrupt("a valid metric type before this offset", String.valueOf(e.getMessage()));
    }
  }

  private static String text(FileScanner input) throws IOException {
    return ImageFormat.text(input, FAMILY_BYTES_MAX);
  }
}
