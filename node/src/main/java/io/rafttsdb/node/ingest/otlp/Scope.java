package io.rafttsdb.node.ingest.otlp;

import static io.rafttsdb.wire.WireType.LENGTH_DELIMITED;
import static io.rafttsdb.wire.WireType.TYPE_BITS;

import io.rafttsdb.protocol.otlp.Otlp;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The current instrumentation scope: the library or receiver that made some of a resource's
 * metrics. Its version is left out, since it would begin new series with each release.
 */
final class Scope {

  private static final int SCOPE =
      Otlp.ScopeMetrics.SCOPE_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int NAME =
      Otlp.InstrumentationScope.NAME_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int ATTRIBUTE =
      Otlp.InstrumentationScope.ATTRIBUTES_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;

  private static final String PREFIX = "otel_scope_";

  /** As in Prometheus, an attribute can't take the label of one of the scope's own fields. */
  private static final Set<String> RESERVED = Set.of("", "name", "version", "schema_url");

  private final BudgetScope meter;
  private final Attributes attributes;
  private final Map<String, String> labels = new TreeMap<>();
  private long hash;

  /** The owner releases what the scope is charged. */
  Scope(BudgetScope meter, Repeats<Attributes.Attribute> repeats) {
    this.meter = meter;
    this.attributes = new Attributes(meter, repeats);
  }

  /** Leaves the reader of a {@code ScopeMetrics} where it was. */
  void readFrom(ProtoReader scopeMetrics) throws MalformedMessage {
    attributes.clear();
    labels.clear();
    int start = scopeMetrics.position();
    while (scopeMetrics.findField(SCOPE)) {
      readFields(scopeMetrics.message());
    }
    scopeMetrics.moveTo(start);
    attributes
        .labels(key -> !RESERVED.contains(key))
        .forEach((name, value) -> labels.put(PREFIX + name, value));
    labels.values().removeIf(String::isEmpty);
    hash = Fingerprint.of(labels);
  }

  private void readFields(ProtoReader fields) throws MalformedMessage {
    while (fields.hasMore()) {
      int tag = fields.tag();
      switch (tag) {
        case NAME -> {
          Attributes.chargeText(fields, meter);
          labels.put(PREFIX + "name", fields.text());
        }
        case ATTRIBUTE -> attributes.add(fields);
        default -> fields.skip(tag);
      }
    }
  }

  Map<String, String> labels() {
    return labels;
  }

  long hash() {
    return hash;
  }

  boolean isUtf8() {
    return attributes.isUtf8();
  }
}
