package io.rafttsdb.node.ingest;

import static io.rafttsdb.wire.WireType.TYPE_BITS;
import static io.rafttsdb.wire.WireType.VARINT;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.settings.DistinctSources;
import io.rafttsdb.node.settings.OperatorPairs;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.wire.HistogramMessage;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import io.rafttsdb.wire.ProtoWriter;
import io.rafttsdb.wire.SeriesMessage;
import io.rafttsdb.wire.WriteMessage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Gives the series of {@link OperatorPairs} the labels under which they are stored, and {@linkplain
 * RawLabels#ASIDE sets aside} the pod as their sender. It copies the request, so it runs only after
 * splitting or decoding has met such a series and thrown {@link Needed}.
 *
 * <p>In a cluster that was switched to these labels, a sample's own time decides, so that no retry
 * or backlog is stored under both the old and the new ones. The first samples after the switch also
 * {@linkplain #ENDS end} their old series, which queries would else count beside the new one.
 *
 * <p>For one request.
 */
final class PodRewriter {

  /**
   * A field of a series that only nodes know: the time at which its sender went on under other
   * labels. The leader stores a stale marker there, unless the series has ended already.
   */
  static final int ENDS = 14 << TYPE_BITS | VARINT;

  /** Series grow, so a large request becomes several messages, each well below the limit. */
  private static final int PART_BYTES = MessageSink.MESSAGE_BYTES_MAX / 4;

  static final byte[] NAME = OperatorPairs.LABEL.getBytes(UTF_8);

  /** A series has to be rewritten first. Has no stack trace. */
  static final class Needed extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** A shard's settings may be newer than those of this node's shard 0. */
    final transient Settings settings;

    Needed(Settings settings) {
      super("a series has the label of a pod", null, false, false);
      this.settings = settings;
    }
  }

  /** {@code origins} are those of the message's samples; null unless the sender wants positions. */
  @SuppressWarnings("ArrayRecordComponent") // handed through, never compared
  record Part(byte[] message, @Nullable SampleOrigins origins) {}

  /** What a series has in place of the pod's label, and after its other labels. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Form(byte[] label, byte[] aside) {}

  /** A label as it was sent, with its forms before and since the switch. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Pod(byte[] sent, Form before, Form since) {}

  private final OperatorPairs pairs;
  private final DistinctSources distinct;
  private final byte[] message;
  private final RequestBudget budget;
  private final BudgetScope written;
  private final ProtoWriter out;
  private final ProtoReader fields = new ProtoReader();
  private final ProtoReader item = new ProtoReader();

  private @Nullable SampleOrigins origins;
  private @Nullable Pod lastPod;
  private int position; // of the current series' first sample in the request

  // The current series.
  private int start;
  private int podAt;
  private int labelsEnd;
  private int end;

  PodRewriter(
      OperatorPairs pairs, byte[] message, @Nullable SampleOrigins origins, RequestBudget budget) {
    this.pairs = pairs;
    this.distinct = pairs.distinct();
    this.message = message;
    this.origins = origins;
    this.budget = budget;
    this.written = new BudgetScope(budget);
    this.out = new ProtoWriter(MessageSink.MESSAGE_BYTES_MAX, written::fill);
  }

  /** The new messages stay charged. */
  List<Part> rewrite(int length) throws MalformedMessage {
    List<Part> parts = new ArrayList<>();
    ProtoReader request = new ProtoReader(message, 0, length);
    while (request.hasMore()) {
      int field = request.position();
      int tag = request.tag();
      if (tag == WriteMessage.SERIES) {
        end = request.lengthDelimitedEnd();
        start = request.position();
        series(field);
        request.moveTo(end);
      } else {
        request.skip(tag);
        out.raw(message, field, request.position());
      }
      written.workOnBytes(request.position() - field);
      if (out.length() > PART_BYTES || !request.hasMore()) {
        budget.charge(out.length());
        parts.add(new Part(out.copy(), origins));
        out.clear();
        origins = origins == null ? null : new SampleOrigins(budget);
      }
    }
    written.close();
    return parts;
  }

  private void series(int field) throws MalformedMessage {
    labelsEnd = RawLabels.end(fields, message, start, end);
    podAt =
        RawLabels.hasAside(message, labelsEnd, end)
            ? -1
            : RawLabels.find(message, start, labelsEnd, NAME);
    Pod pod = podAt < 0 ? null : pod();
    fields.reset(message, labelsEnd, end);
    int samples = origins == null ? 0 : WriteReply.Written.count(fields).positions();
    if (pod != null && !isAllAfterEnding()) {
      writeAroundSwitch(pod);
    } else {
      if (pod == null) {
        out.raw(message, field, end);
      } else {
        out.varint(WriteMessage.SERIES, lengthIn(pod.since, pod));
        writeLabels(pod.since, pod);
        out.raw(message, labelsEnd, end);
      }
      if (origins != null) {
        origins.add(position, samples);
      }
    }
    position += samples;
  }

  /** Null if the label is not that of a pod. Most requests come from one. */
  private @Nullable Pod pod() throws MalformedMessage {
    if (lastPod != null && RawLabels.startsWith(message, podAt, labelsEnd, lastPod.sent)) {
      return lastPod;
    }
    String name = RawLabels.valueAt(message, podAt, labelsEnd);
    if (!pairs.covers(name)) {
      return null;
    }
    byte[] sent = Arrays.copyOfRange(message, podAt, RawLabels.endOf(message, podAt, labelsEnd));
    lastPod =
        new Pod(
            sent,
            pairs.isReplicaLabel() ? new Form(new byte[0], aside(name)) : new Form(sent, aside("")),
            new Form(label(OperatorPairs.pairOf(name)), aside(name)));
    return lastPod;
  }

  private static byte[] label(String value) {
    ProtoWriter label = new ProtoWriter();
    SeriesMessage.label(label, OperatorPairs.LABEL, value);
    return label.copy();
  }

  /** An empty name stands for no sender, and only shows that the series has been rewritten. */
  private static byte[] aside(String sender) {
    byte[] aside = label(sender);
    aside[0] = RawLabels.ASIDE;
    return aside;
  }

  private long lengthIn(Form form, Pod pod) {
    return (long) end - start - pod.sent.length + form.label.length + form.aside.length;
  }

  private void writeLabels(Form form, Pod pod) {
    out.raw(message, start, podAt);
    out.raw(form.label, 0, form.label.length);
    out.raw(message, podAt + pod.sent.length, labelsEnd);
    out.raw(form.aside, 0, form.aside.length);
  }

  private boolean isAllAfterEnding() throws MalformedMessage {
    fields.reset(message, labelsEnd, end);
    while (distinct.isSwitched() && fields.hasMore()) {
      long timeMs = nextTimeMs(fields.tag());
      if (!distinct.holdsAt(timeMs) || distinct.endsEarlierSeriesAt(timeMs)) {
        return false;
      }
    }
    return true;
  }

  private void writeAroundSwitch(Pod pod) throws MalformedMessage {
    boolean hasOld = false;
    boolean hasNew = false;
    long firstNewMs = Long.MAX_VALUE;
    fields.reset(message, labelsEnd, end);
    while (fields.hasMore()) {
      int tag = fields.tag();
      long timeMs = nextTimeMs(tag);
      boolean isNew = distinct.holdsAt(timeMs);
      hasOld |= !isNew;
      hasNew |= isNew;
      firstNewMs = isNew && isSample(tag) ? Math.min(firstNewMs, timeMs) : firstNewMs;
    }
    boolean ends = distinct.endsEarlierSeriesAt(firstNewMs);
    if (hasOld || ends) {
      int series = out.beginField(WriteMessage.SERIES);
      writeLabels(pod.before, pod);
      writeItems(Long.MIN_VALUE, distinct.sinceMs() - 1);
      if (ends) {
        out.varint(ENDS, firstNewMs);
      }
      out.endField(series);
    }
    if (hasNew) {
      int series = out.beginField(WriteMessage.SERIES);
      writeLabels(pod.since, pod);
      writeItems(distinct.sinceMs(), Long.MAX_VALUE);
      out.endField(series);
    }
  }

  private void writeItems(long minMs, long maxMs) throws MalformedMessage {
    int next = position;
    fields.reset(message, labelsEnd, end);
    while (fields.hasMore()) {
      int field = fields.position();
      int tag = fields.tag();
      long timeMs = nextTimeMs(tag);
      if (timeMs >= minMs && timeMs <= maxMs) {
        out.raw(message, field, fields.position());
        if (origins != null && isSample(tag)) {
          origins.add(next, 1);
        }
      }
      next += isSample(tag) ? 1 : 0;
    }
  }

  private static boolean isSample(int tag) {
    return tag == SeriesMessage.SAMPLE || tag == SeriesMessage.HISTOGRAM;
  }

  /** Passes over the field with this tag. One without a time counts as the latest. */
  private long nextTimeMs(int tag) throws MalformedMessage {
    if (!isSample(tag) && tag != SeriesMessage.EXEMPLAR) {
      fields.skip(tag);
      return Long.MAX_VALUE;
    }
    int timeTag =
        switch (tag) {
          case SeriesMessage.SAMPLE -> SeriesMessage.SAMPLE_TIMESTAMP;
          case SeriesMessage.HISTOGRAM -> HistogramMessage.TIMESTAMP;
          default -> SeriesMessage.EXEMPLAR_TIMESTAMP;
        };
    long timeMs = 0;
    item.enter(fields);
    while (item.findField(timeTag)) {
      timeMs = item.varint();
    }
    return timeMs;
  }
}
