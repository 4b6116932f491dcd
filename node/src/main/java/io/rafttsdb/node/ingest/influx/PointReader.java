package io.rafttsdb.node.ingest.influx;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.ingest.BadItem;
import io.rafttsdb.node.ingest.BadRequest;
import io.rafttsdb.node.ingest.influx.LineParser.Point;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/** Reads single lines as the samples that {@code /write} would store of them. Immutable. */
public final class PointReader {

  private final Destination destination;
  private final LineParser.Precision precision;

  public sealed interface Line {}

  /** {@code extraNanos} can't be stored, and neither can the {@code stringFields}. */
  public record Values(
      Map<Labels, Double> bySeries, long timestampMs, int extraNanos, int stringFields)
      implements Line {}

  /** It ends inside a quoted string, which may go on in the next line. */
  public record Unfinished() implements Line {}

  public record Wrong(String problem) implements Line {}

  /**
   * The arguments are the parameters of a write, and the setting {@code influx_bucket_label}. Each
   * may be empty.
   */
  public PointReader(
      String database,
      String retentionPolicy,
      String bucket,
      String precision,
      String bucketLabel) {
    this.destination = new Destination(database, retentionPolicy, bucket, bucketLabel);
    try {
      this.precision = LineParser.Precision.of(precision);
    } catch (BadRequest e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  public Line read(byte[] line) {
    LineParser parser = new LineParser(line, precision, RequestBudget.UNLIMITED);
    Point point;
    try {
      point = parser.pointInEitherDialect();
    } catch (BadItem e) {
      return parser.endsInString() ? new Unfinished() : new Wrong(String.valueOf(e.getMessage()));
    }
    LineParser.Time time = point.time();
    if (time == null) {
      return new Wrong("expected a timestamp at the end");
    }
    destination.addLabels(point.tags());
    Labels.Builder labels = Labels.EMPTY.toBuilder();
    Set<String> names = new HashSet<>(Set.of(Labels.METRIC_NAME));
    for (Point.Tag tag : point.tags()) {
      String name = new String(tag.name(), UTF_8);
      if (!names.add(name)) {
        return new Wrong("duplicate label name " + LineParser.excerpt(tag.name()));
      }
      labels.set(name, new String(tag.value(), UTF_8));
    }
    Map<Labels, Double> values = new LinkedHashMap<>();
    for (Point.Field field : point.fields()) {
      labels.set(
          Labels.METRIC_NAME,
          new String(PointWriter.metric(point.measurement(), field.name()), UTF_8));
      if (values.put(labels.build(), field.value()) != null) {
        return new Wrong("duplicate field " + LineParser.excerpt(field.name()));
      }
    }
    return new Values(values, time.timestampMs(), time.extraNanos(), parser.stringFields());
  }
}
