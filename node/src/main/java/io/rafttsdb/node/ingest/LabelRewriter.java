package io.rafttsdb.node.ingest;

import io.rafttsdb.node.http.ServerSecurity.UserLabel;
import io.rafttsdb.node.ingest.Refusals.BadItem;
import io.rafttsdb.node.relabel.RelabelRules;
import io.rafttsdb.storage.model.Labels;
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
 * <p>Thread-safe.
 */
final class LabelRewriter {

  /** Limit on the caches of all rewriters together. The one that exceeds it clears its own. */
  private static final long KEPT_BYTES_MAX = 64L << 20;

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

  /** A request whose labels were changed. */
  @SuppressWarnings("ArrayRecordComponent") // handed through, never compared
  record Request(byte[] message, WriteReply.Written dropped) {}

  /** The user's label is set after the rules, so that no rule can change it. */
  LabelRewriter(String text, @Nullable UserLabel user, AtomicLong allBytes) {
    this.rules = RelabelRules.parse(text);
    this.user = user;
    this.allBytes = allBytes;
  }

  /** Clears the cache. */
  void forget() {
    kept.clear();
    allBytes.addAndGet(-ownBytes.getAndSet(0));
  }

  /** Whether it was built from these rules. */
  boolean isOf(String present) {
    return rules.text().equals(present);
  }

  Request rewrite(byte[] message, int length) throws MalformedMessage {
    ProtoWriter out = new ProtoWriter(MessageSink.MESSAGE_BYTES_MAX);
    ProtoReader request = new ProtoReader(message, 0, length);
    ProtoReader fields = new ProtoReader();
    long floats = 0;
    long histograms = 0;
    while (request.hasMore()) {
      int start = request.position();
      int tag = request.tag();
      if (tag != WriteMessage.SERIES) {
        request.skip(tag);
        out.raw(message, start, request.position());
        continue;
      }
      int end = request.lengthDelimitedEnd();
      int labels = request.position();
      int labelsEnd = RawLabels.end(fields, message, labels, end);
      byte[] changed = changed(message, labels, labelsEnd);
      if (changed != null) {
        out.varint(WriteMessage.SERIES, (long) changed.length + end - labelsEnd);
        out.raw(changed, 0, changed.length);
        out.raw(message, labelsEnd, end);
      } else {
        fields.reset(message, labelsEnd, end);
        while (fields.hasMore()) {
          int item = fields.tag();
          floats += item == SeriesMessage.SAMPLE ? 1 : 0;
          histograms += item == SeriesMessage.HISTOGRAM ? 1 : 0;
          fields.skip(item);
        }
      }
      request.moveTo(end);
    }
    return new Request(out.copy(), new WriteReply.Written(floats, histograms, 0));
  }

  private byte @Nullable [] changed(byte[] message, int start, int end) throws MalformedMessage {
    long hash = RawLabels.hash(message, start, end);
    Rewritten known = kept.get(hash);
    if (known != null && Arrays.equals(known.from, 0, known.from.length, message, start, end)) {
      return known.to;
    }
    byte[] from = Arrays.copyOfRange(message, start, end);
    byte[] to;
    try {
      Labels labels = rules.apply(RawLabels.parse(message, start, end));
      if (labels != null && user != null) {
        labels = labels.toBuilder().set(user.name(), user.value()).build();
      }
      to = labels == null ? null : bytes(labels);
    } catch (BadItem e) {
      // The decoder reports the error and refuses the series.
      return from;
    }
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
