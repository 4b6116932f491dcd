package io.rafttsdb.node.ingest.otlp;

import static io.rafttsdb.wire.WireType.LENGTH_DELIMITED;
import static io.rafttsdb.wire.WireType.TYPE_BITS;

import io.rafttsdb.node.ingest.otlp.MetricName.Kind;
import io.rafttsdb.protocol.otlp.Otlp;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import java.nio.charset.CharacterCodingException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * All that follows from the name, description, unit and kind of a metric. The resources of a
 * request mostly have the same metrics, and share these. For one thread.
 */
final class Metric {

  static final int NAME = Otlp.Metric.NAME_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  static final int DESCRIPTION =
      Otlp.Metric.DESCRIPTION_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  static final int UNIT = Otlp.Metric.UNIT_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;

  /** Python reports the objects that wait for its garbage collector as a counter, which falls. */
  private static final String FALLING_COUNTER = "gc_count";

  /**
   * By OpenTelemetry's conventions, these metrics count for a machine, a device or a container,
   * which was there before the process that reports them.
   */
  private static final List<String> OLDER_THAN_PROCESS =
      List.of("system.", "hw.", "nfs.", "container.", "k8s.", "openshift.");

  /** Memory of a metric without its texts. */
  private static final int METRIC_BYTES = 512;

  /** The series of a point, by how their names end. */
  enum Part {
    PLAIN(""),
    SUM("_sum"),
    COUNT("_count"),
    BUCKET("_bucket");

    private static final int PARTS = values().length;

    private final String suffix;

    Part(String suffix) {
      this.suffix = suffix;
    }
  }

  /**
   * The texts of a metric as they were sent.
   *
   * @param wrongTag of a text that is not UTF-8, or 0; the name and the unit count first
   */
  record Texts(String name, String description, String unit, int wrongTag) {

    /** Skips all other fields. The texts stay charged. */
    static Texts read(ProtoReader cursor, BudgetScope meter) throws MalformedMessage {
      String name = "";
      String description = "";
      String unit = "";
      int wrongTag = 0;
      while (cursor.hasMore()) {
        int tag = cursor.tag();
        int start = cursor.position();
        try {
          switch (tag) {
            case NAME -> name = text(cursor, meter);
            case DESCRIPTION -> description = text(cursor, meter);
            case UNIT -> unit = text(cursor, meter);
            default -> cursor.skip(tag);
          }
        } catch (CharacterCodingException e) {
          wrongTag = wrongTag == 0 || tag != DESCRIPTION ? tag : wrongTag;
          if (tag == NAME) {
            cursor.moveTo(start);
            name = cursor.text(); // to name the metric in the refusal
          }
        }
      }
      return new Texts(name, description, unit, wrongTag);
    }

    private static String text(ProtoReader cursor, BudgetScope meter)
        throws MalformedMessage, CharacterCodingException {
      Attributes.chargeText(cursor, meter);
      return Attributes.text(cursor);
    }
  }

  final Texts sent;
  final Kind kind;

  /** As it is stored; empty if nothing of it remains. */
  final String name;

  final boolean predatesProcess;
  final boolean mayFall;

  private final byte[] @Nullable [] nameLabels = new byte[Part.PARTS][];

  /** The texts are charged already, and what is made of them stays charged too. */
  Metric(Texts sent, Kind kind, BudgetScope meter) {
    meter.fill(METRIC_BYTES + MetricName.wordsBytes(sent.name) + MetricName.wordsBytes(sent.unit));
    this.name = MetricName.of(sent.name, sent.unit, kind);
    this.sent = sent;
    this.kind = kind;
    this.predatesProcess = predatesProcess(sent.name);
    this.mayFall = name.contains(FALLING_COUNTER);
  }

  /** The memory that it takes at most. */
  long bytes() {
    long sentChars = (long) sent.name.length() + sent.description.length() + sent.unit.length();
    return METRIC_BYTES + Character.BYTES * sentChars + (1L + Part.PARTS) * name.length();
  }

  private static boolean predatesProcess(String name) {
    for (String prefix : OLDER_THAN_PROCESS) {
      if (name.startsWith(prefix)) {
        return true;
      }
    }
    return false;
  }

  /** The encoded label with the name of such a series. */
  byte[] nameLabel(Part part) {
    @SuppressWarnings("EnumOrdinal") // an EnumMap would be slower and larger
    int index = part.ordinal();
    byte[] label = nameLabels[index];
    if (label == null) {
      label = PointLabels.encode(Labels.METRIC_NAME, name + part.suffix);
      nameLabels[index] = label;
    }
    return label;
  }
}
