package io.rafttsdb.node.ingest.otlp;

import static io.rafttsdb.wire.WireType.LENGTH_DELIMITED;
import static io.rafttsdb.wire.WireType.TYPE_BITS;
import static io.rafttsdb.wire.WireType.VARINT;

import io.rafttsdb.node.http.WriteWarning;
import io.rafttsdb.node.ingest.BadItem;
import io.rafttsdb.node.ingest.DeltaSums;
import io.rafttsdb.node.ingest.MessageSink;
import io.rafttsdb.node.ingest.Refusals;
import io.rafttsdb.node.ingest.otlp.MetricName.Kind;
import io.rafttsdb.node.settings.DistinctSources;
import io.rafttsdb.node.settings.ProtocolSettings;
import io.rafttsdb.protocol.otlp.Otlp;
import io.rafttsdb.storage.api.Refusal;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Temporality;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Transcodes an {@code ExportMetricsServiceRequest} to remote write messages, as Prometheus 3.5
 * does by default. Resource attributes yield the {@link ResourceLabels}, and go into {@code
 * target_info}. Unlike in Prometheus, the {@link Scope} yields labels too, and deltas are stored,
 * with the label of their {@link Temporality}; invalid points are dropped and reported one by one,
 * a point without a timestamp gets the arrival time, and the zero threshold is kept as sent.
 *
 * <p>One instance per request.
 */
final class OtlpTranscoder {

  private static final int RESOURCE_METRICS =
      Otlp.ExportMetricsServiceRequest.RESOURCE_METRICS_FIELD_NUMBER << TYPE_BITS
          | LENGTH_DELIMITED;
  private static final int RESOURCE =
      Otlp.ResourceMetrics.RESOURCE_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int SCOPE_METRICS =
      Otlp.ResourceMetrics.SCOPE_METRICS_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int RESOURCE_ATTRIBUTE =
      Otlp.Resource.ATTRIBUTES_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int METRIC =
      Otlp.ScopeMetrics.METRICS_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int GAUGE = Otlp.Metric.GAUGE_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int SUM = Otlp.Metric.SUM_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int HISTOGRAM =
      Otlp.Metric.HISTOGRAM_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int EXPONENTIAL_HISTOGRAM =
      Otlp.Metric.EXPONENTIAL_HISTOGRAM_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int SUMMARY =
      Otlp.Metric.SUMMARY_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int POINT =
      Otlp.Sum.DATA_POINTS_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int TEMPORALITY =
      Otlp.Sum.AGGREGATION_TEMPORALITY_FIELD_NUMBER << TYPE_BITS | VARINT;
  private static final int MONOTONIC = Otlp.Sum.IS_MONOTONIC_FIELD_NUMBER << TYPE_BITS | VARINT;

  static final long DELTA = 1;
  static final long CUMULATIVE = 2;

  /** The resource attribute that every SDK sets, and a Collector's receivers don't. */
  static final String SDK_NAME = "telemetry.sdk.name";

  private static final String SDK_LANGUAGE = "telemetry.sdk.language";

  /** Servers in these languages often fork their workers after the SDK has started. */
  private static final Set<String> FORKING_LANGUAGES = Set.of("php", "python", "ruby");

  static final long NANOS_PER_MS = 1_000_000;

  /** A time in 1973. Anything earlier was sent in seconds, milliseconds or microseconds. */
  private static final long TIME_NANOS_MIN = 100_000_000_000_000_000L;

  /** How far ahead of this node's clock samples are accepted. */
  private static final Duration FUTURE_MAX = Duration.ofMinutes(10);

  /** The work of a resource or metric, even an empty one, in bytes. */
  private static final int ITEM_WORK = 64;

  private static final String UTF8_ADVICE = "Send the text as UTF-8";

  private final long arrivalNanos;
  private final Refusals refusals;

  private final DistinctSources distinct;
  private final MessageSink sink;

  private final DeltaSums deltas;
  private final SeriesWriter series;
  private final SeriesWriter added;
  private final TargetInfoSeries targetInfo;
  private final Repeats<Attributes.Attribute> attributes;
  private final Repeats<Metric> metrics;
  private final DataPoint point;
  private final PointLabels pointLabels;

  /** What the points of the current scope inherit: cumulative ones and gauges, and deltas. */
  private final Inheritance ofOthers;

  private final Inheritance ofDeltas;

  private final Attributes resource;

  /** Holds the current resource and metric. */
  private final BudgetScope meter;

  private final Scope scope;
  private final ResourceLabels inherited;

  /** For points from before the cluster was switched. Use it through {@link #earlier()}. */
  private final ResourceLabels earlier;

  private boolean isEarlierMoved;
  private final ResourceWatch watch;

  private long earliestNanos;
  private long latestNanos;

  /**
   * Whether the resource's counters were zero at their start times. A Collector gives its own start
   * to counters that another program has kept for long, whose whole past would then count as new.
   */
  private boolean isOfSdk;

  private boolean isOfForkingSdk;

  /**
   * The sender's series go to {@code sink}, and what is derived from them to {@code added}: {@code
   * target_info}, unless {@code sink} takes that too, and stale markers for their earlier series.
   */
  OtlpTranscoder(
      MessageSink sink,
      MessageSink added,
      Refusals refusals,
      long arrivalMs,
      ProtocolSettings settings,
      ResourceWatch.Memory memory,
      RequestBudget budget) {
    this.arrivalNanos = arrivalMs * NANOS_PER_MS;
    this.refusals = refusals;
    this.distinct = settings.distinct();
    this.sink = sink;

    this.deltas = new DeltaSums(sink, budget);
    this.series = new SeriesWriter(deltas, refusals, budget);
    this.added = new SeriesWriter(added, new Refusals(), budget);
    this.targetInfo = new TargetInfoSeries(this.added, new BudgetScope(budget));
    this.attributes = new Repeats<>(new BudgetScope(budget));
    this.metrics = new Repeats<>(new BudgetScope(budget));
    this.point = new DataPoint(new BudgetScope(budget), attributes);
    this.pointLabels = new PointLabels(budget);
    this.ofOthers = new Inheritance(budget);
    this.ofDeltas = new Inheritance(budget);
    this.meter = new BudgetScope(budget);
    this.inherited = new ResourceLabels(settings);
    this.resource = new Attributes(meter, attributes);
    this.earlier = new ResourceLabels(Objects.requireNonNullElse(settings.earlier(), settings));
    this.scope = new Scope(meter, attributes);
    this.watch = new ResourceWatch(memory, resource, scope, inherited, refusals);
  }

  /** For a request that is compared with no other. */
  OtlpTranscoder(
      MessageSink sink,
      MessageSink added,
      Refusals refusals,
      long arrivalMs,
      ProtocolSettings settings,
      RequestBudget budget) {
    this(
        sink,
        added,
        refusals,
        arrivalMs,
        settings,
        new ResourceWatch.Memory(new SeriesOwners(1), new VaryingResources(1), ""),
        budget);
  }

  /** If the request is malformed, messages before the error may already have been emitted. */
  void transcode(byte[] request, int length)
      throws MalformedMessage, MessageSink.Stopped, InterruptedException {
    attributes.moveTo(request, length);
    metrics.moveTo(request, length);
    ProtoReader cursor = new ProtoReader(request, 0, length);
    while (cursor.findField(RESOURCE_METRICS)) {
      resourceMetrics(cursor.message());
      if (targetInfo.isFull()) {
        series.end();
        writeTargetInfo();
      }
    }
    added.end(); // the earlier series end first, so that a query in between counts nothing twice
    if (series.takesDerived(targetInfo.samplesMax())) {
      targetInfo.writeTo(series); // a message of its own would wait for another log entry
    }
    series.end();
    deltas.end();
    writeTargetInfo();
  }

  private void writeTargetInfo() throws MessageSink.Stopped, InterruptedException {
    targetInfo.writeTo(added);
    added.end();
  }

  /** Makes two passes, because the resource may come after its metrics. */
  private void resourceMetrics(ProtoReader cursor)
      throws MalformedMessage, MessageSink.Stopped, InterruptedException {
    resource.clear();
    meter.shrinkTo(0);
    meter.workOnBytes(ITEM_WORK);
    earliestNanos = Long.MAX_VALUE;
    latestNanos = 0;
    int start = cursor.position();
    while (cursor.findField(RESOURCE)) {
      ProtoReader fields = cursor.message();
      while (fields.findField(RESOURCE_ATTRIBUTE)) {
        resource.add(fields);
      }
    }
    inherited.moveTo(resource);
    isEarlierMoved = false;
    isOfSdk = resource.get(SDK_NAME) != null;
    String language = resource.get(SDK_LANGUAGE);
    isOfForkingSdk = language != null && FORKING_LANGUAGES.contains(language);
    cursor.moveTo(start);
    while (cursor.findField(SCOPE_METRICS)) {
      scopeMetrics(cursor.message());
    }
    watch.endResource();
    if (earliestNanos > latestNanos) {
      return;
    }
    long switchNanos = distinct.isSwitched() ? distinct.sinceMs() * NANOS_PER_MS : 0;
    // The earlier target_info gets no stale marker, since joins of rates still need it.
    if (earliestNanos < switchNanos) {
      addTargetInfo(earlier(), earliestNanos, Math.min(latestNanos, switchNanos - 1));
    }
    if (latestNanos >= switchNanos) {
      addTargetInfo(inherited, Math.max(earliestNanos, switchNanos), latestNanos);
    }
  }

  private void addTargetInfo(ResourceLabels labels, long fromNanos, long toNanos) {
    targetInfo
        .add(resource, labels, fromNanos, toNanos)
        .ifPresent(label -> warnNotUtf8(named("the label", label) + " of target_info"));
  }

  private void scopeMetrics(ProtoReader cursor)
      throws MalformedMessage, MessageSink.Stopped, InterruptedException {
    long ofResource = meter.usedBytes();
    meter.workOnBytes(ITEM_WORK);
    scope.readFrom(cursor);
    ofOthers.naming = null;
    ofDeltas.naming = null;
    while (cursor.findField(METRIC)) {
      long mark = meter.usedBytes();
      meter.workOnBytes(ITEM_WORK);
      metric(cursor.message());
      meter.shrinkTo(mark);
    }
    meter.shrinkTo(ofResource);
  }

  /** What gives the current point its labels. */
  private ResourceLabels naming() {
    return distinct.isSwitched() && !distinct.holdsAt(point.timestampMs()) ? earlier() : inherited;
  }

  /** Moves on to the current resource only when needed, which is rare once the switch is past. */
  private ResourceLabels earlier() {
    if (!isEarlierMoved) {
      earlier.moveTo(resource);
      isEarlierMoved = true;
    }
    return earlier;
  }

  private void metric(ProtoReader cursor)
      throws MalformedMessage, MessageSink.Stopped, InterruptedException {
    int textsStart = 0;
    int textsEnd = 0;
    int dataTag = 0;
    ProtoReader data = new ProtoReader();
    while (cursor.hasMore()) {
      int start = cursor.position();
      int tag = cursor.tag();
      switch (tag) {
        case Metric.NAME, Metric.DESCRIPTION, Metric.UNIT -> {
          cursor.skip(tag);
          textsStart = textsEnd == 0 ? start : textsStart;
          textsEnd = cursor.position();
        }
        case GAUGE, SUM, HISTOGRAM, EXPONENTIAL_HISTOGRAM, SUMMARY -> {
          dataTag = tag;
          data.enter(cursor);
        }
        default -> cursor.skip(tag);
      }
    }
    if (dataTag == 0) {
      ProtoReader texts = new ProtoReader(cursor.bytes(), textsStart, textsEnd);
      String name = Metric.Texts.read(texts, meter).name();
      refusals.addOne(
          "expected a metric with data, found none in \"" + Refusals.excerpt(name) + "\"");
      return;
    }
    Aggregation aggregation = Aggregation.peek(dataTag, data);
    Metric metric = metricOf(cursor.bytes(), textsStart, textsEnd, aggregation.kind);
    Optional<Refusal> refused = refusal(metric, aggregation);
    if (metric.sent.wrongTag() == Metric.DESCRIPTION) {
      warnNotUtf8(named("the description of", metric.sent.name()));
    } else if (refused.isEmpty()) {
      series.metadata(metric);
    }
    points(metric, aggregation.temporality == DELTA, refused, data);
  }

  /** The metric whose texts are among the fields from {@code start} to {@code end}. */
  private Metric metricOf(byte[] request, int start, int end, Kind kind) throws MalformedMessage {
    Metric known = metrics.find(start, end);
    if (known != null && known.kind == kind) {
      return known;
    }
    Metric metric =
        new Metric(Metric.Texts.read(new ProtoReader(request, start, end), meter), kind, meter);
    if (known == null) {
      metrics.keep(start, end, metric, metric.bytes());
    }
    return metric;
  }

  private static String named(String what, String name) {
    return what + " \"" + Refusals.excerpt(name) + "\"";
  }

  private static String notUtf8(String place) {
    return "expected UTF-8 in " + place + ", found other bytes";
  }

  /** For what is left out although no point is lost. */
  private void warnNotUtf8(String place) {
    refusals.warn(
        new WriteWarning(
            WriteWarning.Reason.NOT_UTF8,
            notUtf8(place) + ", so it is not stored",
            UTF8_ADVICE + "."));
  }

  private record Aggregation(Kind kind, long temporality) {

    /** Leaves the reader where it was. */
    static Aggregation peek(int dataTag, ProtoReader data) throws MalformedMessage {
      int start = data.position();
      long temporality = 0;
      boolean isMonotonic = false;
      while (data.hasMore()) {
        int tag = data.tag();
        switch (tag) {
          case TEMPORALITY -> temporality = data.varint();
          case MONOTONIC -> isMonotonic = data.varint() != 0;
          default -> data.skip(tag);
        }
      }
      data.moveTo(start);
      return switch (dataTag) {
        case SUM -> new Aggregation(isMonotonic ? Kind.COUNTER : Kind.UP_DOWN_COUNTER, temporality);
        case HISTOGRAM -> new Aggregation(Kind.HISTOGRAM, temporality);
        case EXPONENTIAL_HISTOGRAM -> new Aggregation(Kind.EXPONENTIAL_HISTOGRAM, temporality);
        // These two have no temporality.
        case GAUGE -> new Aggregation(Kind.GAUGE, CUMULATIVE);
        default -> new Aggregation(Kind.SUMMARY, CUMULATIVE);
      };
    }
  }

  private void points(Metric metric, boolean isDelta, Optional<Refusal> refused, ProtoReader data)
      throws MalformedMessage, MessageSink.Stopped, InterruptedException {
    boolean mayFork = isOfForkingSdk && !metric.mayFall;
    while (data.findField(POINT)) {
      point.read(metric.kind.form(), data);
      point.isDelta = isDelta;
      if (point.timeNanos == 0 && !point.isDelta) { // a retry of a delta would count again
        point.timeNanos = arrivalNanos;
      }
      boolean wasZero =
          isOfSdk && !metric.predatesProcess && point.startMs() >= naming().changedMs();
      // A Collector's receivers name what they observe, and may guess its start anew each time.
      if (!point.isDelta && (isOfSdk || naming().isAnonymousService())) {
        point.markProcess(wasZero, mayFork);
      }
      if (point.isDelta || !wasZero) {
        point.dropStart();
      }
      note(point.timeNanos);
      if (refused.isPresent()) {
        refusals.addOne(refused.get().reason());
      } else if (Long.compareUnsigned(point.timeNanos, TIME_NANOS_MIN) < 0) {
        String found = point.timeNanos + " in \"" + Refusals.excerpt(metric.name) + "\"";
        refusals.addOne("expected a time in nanoseconds since 1970, found " + found);
      } else {
        write(metric);
      }
    }
  }

  private void write(Metric metric)
      throws MalformedMessage, MessageSink.Stopped, InterruptedException {
    String name = metric.name;
    ResourceLabels naming = naming();
    boolean isUtf8 = point.attributes.isUtf8() && resource.isUtf8() && scope.isUtf8();
    Inheritance inheritance = point.isDelta ? ofDeltas : ofOthers;
    Map<String, String> labels;
    if (isUtf8
        && inheritance.isPlain(naming)
        && pointLabels.merge(metric.kind, inheritance.labels, point)) {
      meter.workOnBytes(pointLabels.length());
      labels = inheritance.labels.labels();
    } else {
      labels = labels(naming);
      Optional<String> wrong = isUtf8 ? Optional.empty() : Attributes.labelNotUtf8(labels);
      if (wrong.isPresent()) {
        refusals.addOne(
            notUtf8(named("the label", wrong.get()) + named(" of", name)) + ". " + UTF8_ADVICE);
        return;
      }
      setTemporality(metric.kind, labels);
      pointLabels.set(metric.kind, labels);
    }
    if (!point.exemplars.isEmpty() && point.exemplars.removeIf(exemplar -> !exemplar.isUtf8())) {
      warnNotUtf8(named("an exemplar of", name));
    }
    if (point.hasMinOrMax && !refusals.hasWarning(WriteWarning.Reason.MIN_AND_MAX)) {
      refusals.warn(
          new WriteWarning(
              WriteWarning.Reason.MIN_AND_MAX,
              "the minima and maxima of histograms are not stored, first" + named(" of", name),
              "If you need them, send them as gauges."));
    }
    if (point.isDelta) {
      deltas.expectDelta();
    }
    point.source = watch.note(metric.kind, name, point, labels, naming);
    series.point(metric, pointLabels, point);
    if (distinct.endsEarlierSeriesAt(point.timestampMs())) {
      endEarlierSeries(metric);
    }
  }

  /** The labels that the points of the current scope get whatever their attributes are. */
  private final class Inheritance {
    final PointLabels.Inherited labels;

    /** What has made the labels; null until a point of the scope needs them. */
    @Nullable ResourceLabels naming;

    private boolean isPlain;

    Inheritance(RequestBudget budget) {
      this.labels = new PointLabels.Inherited(budget);
    }

    /** Whether the current point can get them as they are, whatever its kind. */
    boolean isPlain(ResourceLabels ofPoint) {
      if (!ofPoint.equals(naming)) {
        naming = ofPoint;
        Map<String, String> all = withInherited(new TreeMap<>(), ofPoint);
        isPlain = !all.containsKey(Temporality.LABEL) && !(point.isDelta && all.containsValue(""));
        if (isPlain) {
          setTemporality(Kind.GAUGE, all);
          labels.set(all);
        }
      }
      return isPlain;
    }
  }

  /** Otherwise queries would see both series for a while, and a sum would double. */
  private void endEarlierSeries(Metric metric)
      throws MalformedMessage, MessageSink.Stopped, InterruptedException {
    Map<String, String> before = labels(earlier());
    Map<String, String> labels = labels(inherited);
    setTemporality(metric.kind, before);
    setTemporality(metric.kind, labels);
    try {
      // Relabeling may drop the very labels in which they differ.
      if (!Arrays.equals(stored(metric.name, before), stored(metric.name, labels))) {
        point.makeStale();
        pointLabels.set(metric.kind, before);
        added.point(metric, pointLabels, point);
      }
    } catch (BadItem e) {
      // Labels that can't be stored have no series to end, or none to follow it.
    }
  }

  private byte[] stored(String name, Map<String, String> labels) throws MalformedMessage, BadItem {
    Map<String, String> named = new TreeMap<>(labels);
    named.values().removeIf(String::isEmpty);
    named.put(Labels.METRIC_NAME, name);
    byte[] encoded = added.written(named);
    return sink.storedLabels(encoded, 0, encoded.length);
  }

  /** Only a gauge may have the label of deltas from an attribute, since it has no temporality. */
  private void setTemporality(Kind kind, Map<String, String> labels) {
    if (point.isDelta) {
      labels.put(Temporality.LABEL, Temporality.DELTA);
      labels.values().removeIf(String::isEmpty); // so that equal series have equal bytes
    } else if (kind != Kind.GAUGE) {
      labels.remove(Temporality.LABEL, Temporality.DELTA);
    }
  }

  /** Why the metric's points can't be stored; empty if they can. */
  private Optional<Refusal> refusal(Metric metric, Aggregation aggregation) {
    String name = Refusals.excerpt(metric.sent.name());
    int wrongTag = metric.sent.wrongTag();
    if (wrongTag == Metric.NAME || wrongTag == Metric.UNIT) {
      String place = named(wrongTag == Metric.NAME ? "the name" : "the unit of", name);
      return Refusal.because(notUtf8(place) + ". " + UTF8_ADVICE);
    }
    if (aggregation.temporality != DELTA && aggregation.temporality != CUMULATIVE) {
      return Refusal.because(
          "invalid temporality and type combination for metric \""
              + name
              + "\": expected cumulative or delta");
    }
    return metric.name.isEmpty()
        ? Refusal.because("expected a metric name, found no usable characters in \"" + name + "\"")
        : Optional.empty();
  }

  /** Widens the resource's time range, unless the timestamp will be refused. */
  private void note(long timeNanos) {
    if (timeNanos >= TIME_NANOS_MIN && timeNanos <= arrivalNanos + FUTURE_MAX.toNanos()) {
      earliestNanos = Math.min(earliestNanos, timeNanos);
      latestNanos = Math.max(latestNanos, timeNanos);
    }
  }

  private Map<String, String> labels(ResourceLabels naming) {
    return withInherited(point.attributes.labels(_ -> true), naming);
  }

  private Map<String, String> withInherited(Map<String, String> labels, ResourceLabels naming) {
    meter.workOnBytes((long) ITEM_WORK * (naming.promotedCount() + scope.labels().size()));
    naming.addTo(labels, scope);
    return labels;
  }
}
