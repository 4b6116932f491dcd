package io.rafttsdb.storage.head;

import io.rafttsdb.storage.model.Labels.Bytewise;
import io.rafttsdb.storage.model.MetricMetadata;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What the tenants have sent about one metric family. Equal entries are one object. Immutable.
 *
 * @param tenants sorted bytewise; the empty name stands for no tenant
 * @param entries one for each tenant, without the tenant in its name
 */
record MetadataFamily(String name, List<String> tenants, List<MetricMetadata> entries) {

  MetadataFamily {
    tenants = List.copyOf(tenants);
    entries = List.copyOf(entries);
  }

  static MetadataFamily empty(String name) {
    return new MetadataFamily(name, List.of(), List.of());
  }

  private int place(String tenant) {
    return Collections.binarySearch(tenants, tenant, Bytewise.ORDER);
  }

  @Nullable MetricMetadata of(String tenant) {
    int place = place(tenant);
    return place < 0 ? null : entries.get(place);
  }

  boolean isOnlyUseOf(MetricMetadata entry) {
    return entries.indexOf(entry) == entries.lastIndexOf(entry);
  }

  MetadataFamily with(String tenant, MetricMetadata entry) {
    int equal = entries.indexOf(entry);
    MetricMetadata kept = equal < 0 ? entry : entries.get(equal);
    List<String> names = new ArrayList<>(tenants);
    List<MetricMetadata> values = new ArrayList<>(entries);
    int place = place(tenant);
    if (place >= 0) {
      values.set(place, kept);
    } else {
      names.add(-place - 1, tenant);
      values.add(-place - 1, kept);
    }
    return new MetadataFamily(name, names, values);
  }

  MetadataFamily without(String tenant) {
    int place = place(tenant);
    if (place < 0) {
      return this;
    }
    List<String> names = new ArrayList<>(tenants);
    List<MetricMetadata> values = new ArrayList<>(entries);
    names.remove(place);
    values.remove(place);
    return new MetadataFamily(name, names, values);
  }

  /** Each different entry with its tenants, in the order of their first tenants. */
  Map<MetricMetadata, List<String>> byEntry() {
    Map<MetricMetadata, List<String>> grouped = new LinkedHashMap<>();
    for (int i = 0; i < tenants.size(); i++) {
      grouped.computeIfAbsent(entries.get(i), _ -> new ArrayList<>()).add(tenants.get(i));
    }
    return grouped;
  }
}
