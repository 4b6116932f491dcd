package io.rafttsdb.node.ingest.otlp;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.ingest.MessageSink;
import io.rafttsdb.node.ingest.otlp.Attributes.Attribute;
import io.rafttsdb.node.ingest.otlp.MetricName.Kind;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Temporality;
import io.rafttsdb.wire.ProtoWriter;
import io.rafttsdb.wire.SeriesMessage;
import io.rafttsdb.wire.WriteMessage;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * The labels that all series of one point have, encoded and in order, with the places for those in
 * which they differ: the name, and a bound or quantile. Reused for each point, by one thread.
 */
final class PointLabels {

  static final String BOUND = "le";
  static final String QUANTILE = "quantile";

  /** More attributes are not merged, since they are sorted by insertion. */
  private static final int MERGED_MAX = 32;

  /** Memory beyond this, made for long labels, is not kept. */
  private static final int KEPT_BYTES_MAX = 64 << 10;

  /** The three tags and lengths of a label. */
  private static final int LABEL_FRAME_BYTES_MAX = 18;

  /** The labels that a point without attributes has, encoded once for all points of a scope. */
  static final class Inherited {
    private final ProtoWriter bytes;
    private Map<String, String> labels = Map.of();
    private String[] names = {};

    /** Where each label begins, and the last one ends. */
    private int[] starts = {0};

    private int nameAt;

    Inherited(RequestBudget budget) {
      this.bytes = newWriter(budget);
    }

    /** The labels must be sorted, lack a name, and not be changed afterwards. */
    void set(Map<String, String> sorted) {
      labels = sorted;
      names = new String[sorted.size()];
      starts = new int[names.length + 1];
      bytes.clear(KEPT_BYTES_MAX);
      int count = 0;
      for (Map.Entry<String, String> label : sorted.entrySet()) {
        SeriesMessage.label(bytes, label.getKey(), label.getValue());
        names[count++] = label.getKey();
        starts[count] = bytes.length();
      }
      nameAt = endOfThoseUpTo(Labels.METRIC_NAME);
    }

    Map<String, String> labels() {
      return labels;
    }

    private int endOfThoseUpTo(String name) {
      int found = Arrays.binarySearch(names, name);
      return starts[found < 0 ? ~found : found + 1];
    }
  }

  private final ProtoWriter bytes;
  private final Attribute[] own = new Attribute[MERGED_MAX];
  private int nameAt;
  private int lastAt;

  PointLabels(RequestBudget budget) {
    this.bytes = newWriter(budget);
  }

  private static ProtoWriter newWriter(RequestBudget budget) {
    return new ProtoWriter(MessageSink.MESSAGE_BYTES_MAX, BudgetScope.growthOf(budget));
  }

  static byte[] encode(String name, String value) {
    byte[] names = name.getBytes(UTF_8);
    byte[] values = value.getBytes(UTF_8);
    ProtoWriter label = new ProtoWriter(LABEL_FRAME_BYTES_MAX + names.length + values.length);
    SeriesMessage.label(label, names, 0, names.length, values, 0, values.length);
    return label.copy();
  }

  /** The label that tells apart the series of such a point that have one name. */
  private static String lastName(Kind kind) {
    return kind == Kind.SUMMARY ? QUANTILE : BOUND;
  }

  private static boolean hasSeveralSeries(Kind kind) {
    return kind == Kind.HISTOGRAM || kind == Kind.SUMMARY;
  }

  /**
   * Takes any sorted labels. The name of a single series replaces a label {@code __name__}; several
   * series get it twice, and are refused for that.
   */
  void set(Kind kind, Map<String, String> sorted) {
    bytes.clear(KEPT_BYTES_MAX);
    nameAt = 0;
    lastAt = 0;
    for (Map.Entry<String, String> label : sorted.entrySet()) {
      String name = label.getKey();
      if (hasSeveralSeries(kind) || !name.equals(Labels.METRIC_NAME)) {
        SeriesMessage.label(bytes, name, label.getValue());
        nameAt = name.compareTo(Labels.METRIC_NAME) <= 0 ? bytes.length() : nameAt;
        lastAt = name.compareTo(lastName(kind)) <= 0 ? bytes.length() : lastAt;
      }
    }
  }

  /**
   * Takes the inherited labels and those of the point's attributes, if no rule has to decide
   * between them. Otherwise it returns false, and the caller must {@link #set} the labels.
   */
  boolean merge(Kind kind, Inherited inherited, DataPoint point) {
    List<Attribute> attributes = point.attributes.all();
    if (attributes.size() > MERGED_MAX || !sortIfDistinct(attributes)) {
      return false;
    }
    bytes.clear(KEPT_BYTES_MAX);
    nameAt = inherited.nameAt;
    lastAt = hasSeveralSeries(kind) ? inherited.endOfThoseUpTo(lastName(kind)) : 0;
    String[] names = inherited.names;
    int next = 0;
    for (int i = 0; i < attributes.size(); i++) {
      String name = own[i].labelName();
      int found = Arrays.binarySearch(names, next, names.length, name);
      if (found >= 0 || hasRule(name)) {
        return false;
      }
      if (~found > next) {
        bytes.raw(inherited.bytes.bytes(), inherited.starts[next], inherited.starts[~found]);
        next = ~found;
      }
      if (!point.isDelta || !own[i].text().isEmpty()) {
        byte[] label = own[i].label();
        bytes.raw(label, 0, label.length);
        nameAt += name.compareTo(Labels.METRIC_NAME) < 0 ? label.length : 0;
        lastAt += hasSeveralSeries(kind) && name.compareTo(lastName(kind)) <= 0 ? label.length : 0;
      }
    }
    bytes.raw(inherited.bytes.bytes(), inherited.starts[next], inherited.bytes.length());
    return true;
  }

  /** Whether such an attribute may be replaced or removed, or changes what the point inherits. */
  private static boolean hasRule(String name) {
    return switch (name) {
      case Labels.METRIC_NAME, Temporality.LABEL, Attributes.INSTANCE -> true;
      default -> false;
    };
  }

  /** Sorts them into {@link #own} by the names of their labels; false if two have the same. */
  private boolean sortIfDistinct(List<Attribute> attributes) {
    for (int i = 0; i < attributes.size(); i++) {
      Attribute next = attributes.get(i);
      int place = i;
      for (; place > 0; place--) {
        int order = own[place - 1].labelName().compareTo(next.labelName());
        if (order == 0) {
          return false;
        }
        if (order < 0) {
          break;
        }
        own[place] = own[place - 1];
      }
      own[place] = next;
    }
    return true;
  }

  int length() {
    return bytes.length();
  }

  /** Begins a series with these labels and an encoded name. */
  void begin(WriteMessage out, byte[] name) {
    beginWith(out, name);
    out.labels(bytes.bytes(), nameAt, bytes.length());
  }

  /** The same with an encoded bound or quantile. */
  void begin(WriteMessage out, byte[] name, byte[] last) {
    beginWith(out, name);
    out.labels(bytes.bytes(), nameAt, lastAt);
    out.labels(last);
    out.labels(bytes.bytes(), lastAt, bytes.length());
  }

  private void beginWith(WriteMessage out, byte[] name) {
    out.beginSeries();
    if (nameAt > 0) {
      out.labels(bytes.bytes(), 0, nameAt);
    }
    out.labels(name);
  }
}
