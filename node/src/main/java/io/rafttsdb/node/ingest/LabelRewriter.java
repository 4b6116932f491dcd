package io.rafttsdb.node.ingest;

import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.node.ingest.Refusals.ExemplarsAndMetadata;
import io.rafttsdb.node.ingest.WriteReply.Written;
import io.rafttsdb.node.relabel.RelabelRules;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import io.rafttsdb.wire.ProtoWriter;
import io.rafttsdb.wire.SeriesMessage;
import io.rafttsdb.wire.WriteMessage;
import java.util.Arrays;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Applies the cluster's relabeling rules to a request's series and sets the sending user's enforced
 * label. Runs once, before anything depends on the labels. Results are cached, because senders
 * repeat the same series.
 *
 * <p>A series whose labels can't be parsed is refused here and never passed on: later steps remove
 * the replica label first, and might accept the rest without the user's label.
 *
 * <p>Thread-safe.
 */
final class LabelRewriter {

  /** Limit on the caches of all rewriters together. The one that exceeds it clears its own. */
  private static final long KEPT_BYTES_MAX =
      Math.min(64L << 20, Runtime.getRuntime().maxMemory() / 8);

  /** Two arrays, an entry and its place in the table. */
  private static final long ENTRY_BYTES = 120;

  private final RelabelRules rules;
  private final @Nullable UserLabel user;
  private final ConcurrentMap<Long, Rewritten> kept = new ConcurrentHashMap<>();
  private final AtomicLong ownBytes = new AtomicLong();
  private final AtomicLong allBytes;

  /**
   * A cached result.
   *
   * @param from the labels as encoded in a request
   * @param to the new labels in the same encoding; null if the series is dropped
   */
  @SuppressWarnings("ArrayRecordComponent") // compared by content where it matters
  private record Rewritten(byte[] from, byte @Nullable [] to) {}

  /**
   * A request whose labels were changed.
   *
   * @param dropped what the rules dropped
   * @param refusals the series that were left out because of invalid labels
   * @param origins of the message's samples; null unless the sender wants positions
   */
  @SuppressWarnings("ArrayRecordComponent") // handed through, never compared
  record Request(
      byte[] message, Written dropped, Refusals refusals, @Nullable SampleOrigins origins) {}

  /** The user's label is set after the rules, so that no rule can change it. */
  LabelRewriter(RelabelRules rules, @Nullable UserLabel user, AtomicLong allBytes) {
    this.rules = rules;
    this.user = user;
    this.allBytes = allBytes;
  }

  /** Whether this is the name of the user's enforced label. */
  boolean enforces(String name) {
    return user != null && user.name().equals(name);
  }

  /** Clears the cache. */
  void forget() {
    kept.clear();
    allBytes.addAndGet(-ownBytes.getAndSet(0));
  }

  /** The text of its rules. */
  String rules() {
    return rules.text();
  }

  boolean applies(RelabelRules parsed) {
    return rules.equals(parsed);
  }

  /** The new message stays charged. Positions are tracked only if there are origins to fill in. */
  Request rewrite(byte[] message, int length, @Nullable SampleOrigins origins, RequestBudget budget)
      throws MalformedMessage {
    BudgetMeter meter = new BudgetMeter(budget);
    BudgetMeter written = new BudgetMeter(budget);
    ProtoWriter out = new ProtoWriter(MessageSink.MESSAGE_BYTES_MAX, written::charge);
    ProtoReader request = new ProtoReader(message, 0, length);
    ProtoReader fields = new ProtoReader();
    Written dropped = Written.NOTHING;
    Refusals refusals = new Refusals();
    int position = 0;
    while (request.hasMore()) {
      int start = request.position();
      int tag = request.tag();
      if (tag != WriteMessage.SERIES) {
        request.skip(tag);
        out.raw(message, start, request.position());
        continue;
      }
      int end = request.lengthDelimitedEnd();
      meter.work(end - start);
      int labels = request.position();
      int labelsEnd = RawLabels.end(fields, message, labels, end);
      fields.reset(message, labelsEnd, end);
      int samples = origins == null ? 0 : Written.count(fields).positions();
      fields.reset(message, labelsEnd, end);
      try {
        byte[] changed = changed(message, labels, labelsEnd, meter, budget);
        if (changed != null) {
          out.varint(WriteMessage.SERIES, (long) changed.length + end - labelsEnd);
          out.raw(changed, 0, changed.length);
          out.raw(message, labelsEnd, end);
          if (origins != null) {
            origins.add(position, samples);
          }
        } else {
          Written items = Written.count(fields);
          dropped = dropped.plus(new Written(items.samples(), items.histograms(), 0));
        }
      } catch (BadItem | RelabelRules.LabelsTooLong e) {
        Written items = Written.count(fields);
        if (items.samples() + items.histograms() > 0 && !refusals.isFull()) {
          refusals.addBadSeries(
              e.getMessage() + ": series=" + RawLabels.text(message, labels, labelsEnd));
        }
        refusals.addMore(items.samples() + items.histograms());
        for (int i = 0; i < samples && !refusals.positions().isFull(); i++) {
          budget.charge(RefusedPositions.POSITION_BYTES);
          refusals.positions().add(position + i, String.valueOf(e.getMessage()));
        }
        for (long i = 0; i < items.exemplars(); i++) {
          refusals.attachments().addExemplar(ExemplarsAndMetadata.Reason.SERIES);
        }
      }
      position += samples;
      request.moveTo(end);
    }
    meter.releaseAll();
    budget.charge(out.length());
    Request rewritten = new Request(out.copy(), dropped, refusals, origins);
    written.releaseAll();
    return rewritten;
  }

  private byte @Nullable [] changed(
      byte[] message, int start, int end, BudgetMeter meter, RequestBudget budget)
      throws MalformedMessage, BadItem {
    long hash = RawLabels.hash(message, start, end);
    Rewritten known = kept.get(hash);
    if (known != null && Arrays.equals(known.from, 0, known.from.length, message, start, end)) {
      return known.to;
    }
    byte[] from = Arrays.copyOfRange(message, start, end);
    Labels labels = rules.applyToSeries(RawLabels.parse(message, start, end, meter), budget);
    if (labels != null && user != null) {
      labels = labels.toBuilder().set(user.name(), user.value()).build();
    }
    byte[] to = labels == null ? null : bytes(labels);
    long bytes = ENTRY_BYTES + from.length + (to == null ? 0 : to.length);
    ownBytes.addAndGet(bytes);
    if (allBytes.addAndGet(bytes) > KEPT_BYTES_MAX) {
      forget();
    }
    kept.put(hash, new Rewritten(from, to));
    return to;
  }

  private static byte[] bytes(Labels labels) {
    ProtoWriter out = new ProtoWriter();
    labels.forEach((name, value) -> SeriesMessage.label(out, name, value));
    return out.copy();
  }
}
