package io.rafttsdb.node.ingest;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.http.RefusalReason;
import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.node.ingest.Refusals.ExemplarsAndMetadata;
import io.rafttsdb.node.ingest.WriteReply.Written;
import io.rafttsdb.node.relabel.RelabelRules;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Temporality;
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
 * <p>No series is passed on without the user's label, not even one whose labels can't be parsed:
 * later steps remove the replica label first, and might accept the rest.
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
  private final int labelBytesMax;

  // The user's label as a request would have it, and its name. Empty without one.
  private final byte[] userLabel;
  private final byte[] userName;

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

  /**
   * The user's label is set after the rules, so that no rule can change it. A tenant's is set
   * before them too, so that they can match it.
   */
  LabelRewriter(
      RelabelRules rules, @Nullable UserLabel user, int labelBytesMax, AtomicLong allBytes) {
    this.labelBytesMax = labelBytesMax;
    this.userLabel = user == null ? new byte[0] : bytes(Labels.of(user.name(), user.value()));
    this.userName = user == null ? new byte[0] : user.name().getBytes(UTF_8);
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

  boolean applies(RelabelRules parsed, int otherBytesMax) {
    return rules.equals(parsed) && labelBytesMax == otherBytesMax;
  }

  /** The new message stays charged. Positions are tracked only if there are origins to fill in. */
  Request rewrite(byte[] message, int length, @Nullable SampleOrigins origins, RequestBudget budget)
      throws MalformedMessage {
    BudgetScope meter = new BudgetScope(budget);
    BudgetScope written = new BudgetScope(budget);
    ProtoWriter out = new ProtoWriter(MessageSink.MESSAGE_BYTES_MAX, written::fill);
    ProtoReader request = new ProtoReader(message, 0, length);
    ProtoReader fields = new ProtoReader();
    Written dropped = Written.NOTHING;
    Refusals refusals = new Refusals();
    int position = 0;
    while (request.hasMore()) {
      int start = request.position();
      int tag = request.tag();
      if (tag == WriteMessage.METADATA && user != null && user.isTenant()) {
        prefixFamily(request.message(), user.value(), out);
        meter.workOnBytes(request.position() - start);
        continue;
      }
      if (tag != WriteMessage.SERIES) {
        request.skip(tag);
        out.raw(message, start, request.position());
        continue;
      }
      int end = request.lengthDelimitedEnd();
      meter.workOnBytes(end - start);
      int labels = request.position();
      int labelsEnd = RawLabels.end(fields, message, labels, end);
      fields.reset(message, labelsEnd, end);
      int samples = origins == null ? 0 : Written.count(fields).positions();
      fields.reset(message, labelsEnd, end);
      try {
        if (insertLabel(message, labels, labelsEnd, end, out)
            || write(
                changed(message, labels, labelsEnd, meter, budget), message, labelsEnd, end, out)) {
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
          refusals
              .positions()
              .add(position + i, String.valueOf(e.getMessage()), RefusalReason.INVALID);
        }
        for (long i = 0; i < items.exemplars(); i++) {
          refusals.attachments().addExemplar(ExemplarsAndMetadata.Reason.SERIES);
        }
      }
      position += samples;
      request.moveTo(end);
    }
    meter.close();
    budget.charge(out.length());
    Request rewritten = new Request(out.copy(), dropped, refusals, origins);
    written.close();
    return rewritten;
  }

  /**
   * What {@link #rewrite} makes of encoded labels; not to be modified.
   *
   * @throws BadItem if the series is dropped or refused
   */
  byte[] stored(byte[] message, int start, int end, RequestBudget budget)
      throws MalformedMessage, BadItem {
    BudgetScope meter = new BudgetScope(budget);
    try {
      byte[] labels = changed(message, start, end, meter, budget);
      if (labels == null) {
        throw new BadItem("the relabeling rules drop the series");
      }
      return labels;
    } catch (RelabelRules.LabelsTooLong e) {
      throw new BadItem(String.valueOf(e.getMessage()));
    } finally {
      meter.close();
    }
  }

  /** Without rules, most series need neither parsing nor the cache. False if this one does. */
  private boolean insertLabel(byte[] message, int start, int labelsEnd, int end, ProtoWriter out) {
    boolean isSimple =
        user != null
            && rules.text().isEmpty()
            && labelsEnd - start <= labelBytesMax - userLabel.length;
    int place = isSimple ? RawLabels.placeOf(message, start, labelsEnd, userName) : -1;
    if (place >= 0) {
      out.varint(WriteMessage.SERIES, (long) userLabel.length + end - start);
      out.raw(message, start, place);
      out.raw(userLabel, 0, userLabel.length);
      out.raw(message, place, end);
    }
    return place >= 0;
  }

  /** Writes a series with other labels; false if the rules have dropped it. */
  private static boolean write(
      byte @Nullable [] labels, byte[] message, int labelsEnd, int end, ProtoWriter out) {
    if (labels != null) {
      out.varint(WriteMessage.SERIES, (long) labels.length + end - labelsEnd);
      out.raw(labels, 0, labels.length);
      out.raw(message, labelsEnd, end);
    }
    return labels != null;
  }

  /** An empty name stays so, and is refused later. */
  private static void prefixFamily(ProtoReader fields, String tenant, ProtoWriter out)
      throws MalformedMessage {
    byte[] prefix = MetricMetadata.prefixOf(tenant).getBytes(UTF_8);
    int entry = out.beginField(WriteMessage.METADATA);
    while (fields.hasMore()) {
      int start = fields.position();
      int tag = fields.tag();
      if (tag == WriteMessage.METADATA_FAMILY) {
        int end = fields.lengthDelimitedEnd();
        start = fields.position();
        int added = start < end ? prefix.length : 0;
        out.varint(tag, (long) added + end - start);
        out.raw(prefix, 0, added);
        fields.moveTo(end);
      } else {
        fields.skip(tag);
      }
      out.raw(fields.bytes(), start, fields.position());
    }
    out.endField(entry);
  }

  private void checkSize(Labels labels) throws BadItem {
    if (labels.canonical().length > labelBytesMax) {
      throw new BadItem(
          "labels of "
              + labels.canonical().length
              + " bytes, expected at most "
              + labelBytesMax
              + " ("
              + Settings.TENANT_LABEL_BYTES_MAX
              + ")");
    }
  }

  private byte @Nullable [] changed(
      byte[] message, int start, int end, BudgetScope meter, RequestBudget budget)
      throws MalformedMessage, BadItem {
    long hash = RawLabels.hash(message, start, end);
    Rewritten known = kept.get(hash);
    if (known != null && Arrays.equals(known.from, 0, known.from.length, message, start, end)) {
      return known.to;
    }
    byte[] from = Arrays.copyOfRange(message, start, end);
    Labels sent = RawLabels.parse(message, start, end, meter);
    Labels labels =
        rules.applyToSeries(
            user != null && user.isTenant()
                ? TenantSettings.withTenant(sent, user.name(), user.value())
                : sent,
            budget);
    if (labels != null && Temporality.isDelta(sent)) {
      // After a labelkeep, say, rate would take the deltas for a counter that keeps being reset.
      labels = labels.with(Temporality.LABEL, Temporality.DELTA);
    }
    if (labels != null && user != null) {
      labels = labels.toBuilder().set(user.name(), user.value()).build();
      checkSize(labels);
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
