package io.rafttsdb.storage.model;

import java.util.List;

/**
 * An entry of metadata, and the tenants that have sent exactly this one.
 *
 * @param tenants none if the entry has its stored name already
 */
public record SharedMetadata(MetricMetadata entry, List<String> tenants) {

  public SharedMetadata {
    tenants = List.copyOf(tenants);
  }

  public static SharedMetadata unshared(MetricMetadata stored) {
    return new SharedMetadata(stored, List.of());
  }
}
