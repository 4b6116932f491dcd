package io.rafttsdb.node.ingest;

import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Exemplar;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.MetricMetadata.MetricType;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import io.rafttsdb.wire.SeriesMessage;
import io.rafttsdb.wire.WriteMessage;

/**
 * Reads messages {@code prometheus.Exemplar} and {@code prometheus.MetricMetadata}. For one thread.
 */
final class ExemplarAndMetadataDecoder {

  /** Limit per request: as many as a shard keeps. An exemplar can be as small as two bytes. */
  static final int EXEMPLARS_MAX = 100_000;

  /** Limit on an exemplar's canonical labels; far above the 128 characters that apply accepts. */
  static final int EXEMPLAR_BYTES_MAX = 64 << 10;

  /** Limit per request: as many metric families as a shard keeps. */
  static final int METADATA_MAX = 50_000;

  private final ProtoReader fields = new ProtoReader();

  /** Labels without a value are left out. The result is not charged, only the parsing. */
  Exemplar exemplar(ProtoReader series, BudgetScope meter) throws MalformedMessage, BadItem {
    long mark = meter.usedBytes();
    try {
      return read(series, meter);
    } finally {
      meter.shrinkTo(mark);
    }
  }

  private Exemplar read(ProtoReader series, BudgetScope meter) throws MalformedMessage, BadItem {
    Labels.Builder labels = new Labels.Builder();
    int count = 0;
    long valueBits = 0; // fields with their default values are left out
    long timestampMs = 0;
    fields.enter(series);
    meter.fill((long) RawLabels.PARSED_COPIES * (series.position() - fields.position()));
    while (fields.hasMore()) {
      int tag = fields.tag();
      switch (tag) {
        case SeriesMessage.EXEMPLAR_LABEL ->
            count = RawLabels.addLabel(fields.message(), labels, count, meter);
        case SeriesMessage.EXEMPLAR_VALUE -> valueBits = fields.fixed64();
        case SeriesMessage.EXEMPLAR_TIMESTAMP -> timestampMs = fields.varint();
        default -> fields.skip(tag);
      }
    }
    return new Exemplar(RawLabels.built(labels, count), timestampMs, valueBits);
  }

  /** An invalid type is read as unknown. */
  MetricMetadata metadata(byte[] message, int start, int end) throws MalformedMessage, BadItem {
    MetricType type = MetricType.UNKNOWN;
    String family = "";
    String help = "";
    String unit = "";
    fields.reset(message, start, end);
    while (fields.hasMore()) {
      int tag = fields.tag();
      switch (tag) {
        case WriteMessage.METADATA_TYPE -> type = MetricType.orUnknown(fields.varint());
        case WriteMessage.METADATA_FAMILY -> family = RawLabels.string(fields);
        case WriteMessage.METADATA_HELP -> help = RawLabels.string(fields);
        case WriteMessage.METADATA_UNIT -> unit = RawLabels.string(fields);
        default -> fields.skip(tag);
      }
    }
    return new MetricMetadata(family, type, help, unit);
  }
}
