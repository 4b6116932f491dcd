package io.rafttsdb.node.ingest;

import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.SeriesRoutes;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.ShardRouting;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import io.rafttsdb.wire.WriteMessage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Splits a remote write 1.0 request by shard. Each series is copied unchanged into its shard's
 * shard message, in request order. For one thread; reuses its buffers.
 */
final class RequestSplitter {

  private static final int FIELDS_FIRST = 1024;

  /** Memory for more fields, made for one large request, is not kept. */
  private static final int KEPT_FIELDS_MAX = 1 << 16;

  /** Longer entries are left to the leader, so that comparing needs no memory worth charging. */
  private static final int COMPARED_METADATA_BYTES_MAX = 16 << 10;

  /** In place of a shard, for fields that are sent nowhere. */
  private static final int NOWHERE = -1;

  /** Series that are hashed together, if their labels take at most {@link #HASHED_BYTES_MAX}. */
  private static final int TOGETHER = 4;

  private static final int HASHED_BYTES_MAX = 4 << 10;

  /**
   * Where the fields of a request go: series by the routes, and metadata to shard 0.
   *
   * @param knownMetadata the local copy of shard 0, if the metadata that it has is to be left out
   */
  record Destinations(SeriesRoutes routes, @Nullable ShardReader knownMetadata) {

    /** For a cluster that has the shards with which it was created. */
    static Destinations initial(int shards) {
      return new Destinations(SeriesRoutes.initial(shards), null);
    }

    private int shardNumbers() {
      return Collections.max(routes.shards()) + 1;
    }
  }

  private final ExemplarAndMetadataDecoder metadata = new ExemplarAndMetadataDecoder();
  private final ProtoReader request = new ProtoReader();
  private final ProtoReader series = new ProtoReader();

  // For each run of fields with the same shard: its end offset and that shard.
  private int[] ends = new int[FIELDS_FIRST];
  private short[] homes = new short[FIELDS_FIRST];
  private int count;
  private boolean hasNewMetadata;

  // The series that are being routed: their offsets, canonical labels and hashes.
  private final int[] seriesStarts = new int[TOGETHER];
  private final int[] labelsEnds = new int[TOGETHER];
  private final int[] seriesEnds = new int[TOGETHER];
  private final byte[][] canonical = new byte[TOGETHER][HASHED_BYTES_MAX];
  private final int[] canonicalLengths = new int[TOGETHER];
  private final long[] hashes = new long[TOGETHER];

  private int position; // of the next sample in the request

  /**
   * One shard's share of a request, as a complete message.
   *
   * @param origins of its samples, if they were asked for
   */
  @SuppressWarnings("ArrayRecordComponent") // handed through, never compared
  record ShardMessage(int shard, byte[] message, @Nullable SampleOrigins origins) {}

  /**
   * Omits shards with nothing to write. Parses the whole message before it returns any shard
   * message. The shard messages stay charged, at the length of the message.
   */
  List<ShardMessage> split(
      byte[] message, int length, Destinations to, SenderReader senders, RequestBudget budget)
      throws MalformedMessage {
    return split(message, length, to, new SampleOrigins[to.shardNumbers()], senders, budget);
  }

  /** The same, with the shard messages' origins. */
  List<ShardMessage> splitWithOrigins(
      byte[] message, int length, Destinations to, SenderReader senders, RequestBudget budget)
      throws MalformedMessage {
    @Nullable SampleOrigins[] origins = new SampleOrigins[to.shardNumbers()];
    for (int shard : to.routes.shards()) {
      origins[shard] = new SampleOrigins(budget);
    }
    return split(message, length, to, origins, senders, budget);
  }

  private List<ShardMessage> split(
      byte[] message,
      int length,
      Destinations to,
      @Nullable SampleOrigins[] origins,
      SenderReader senders,
      RequestBudget budget)
      throws MalformedMessage {
    budget.charge(length);
    BudgetScope meter = new BudgetScope(budget);
    try {
      return shardMessages(message, length, to, origins, senders, meter);
    } finally {
      meter.close();
      if (ends.length > KEPT_FIELDS_MAX) {
        ends = new int[FIELDS_FIRST];
        homes = new short[FIELDS_FIRST];
      }
    }
  }

  private List<ShardMessage> shardMessages(
      byte[] message,
      int length,
      Destinations to,
      @Nullable SampleOrigins[] origins,
      SenderReader senders,
      BudgetScope meter)
      throws MalformedMessage {
    int shards = origins.length;
    position = 0;
    hasNewMetadata = false;
    int[] lengths = new int[shards];
    count = 0;
    request.reset(message, 0, length);
    while (request.hasMore()) {
      int before = request.position();
      int found = hashNextSeries(message, senders);
      for (int i = 0; i < found; i++) {
        int shard = shardOf(message, i, to.routes, meter);
        noteOrigins(message, i, origins[shard]);
        keep(seriesEnds[i], shard, lengths, meter);
      }
      if (found == 0) {
        int shard = nextOtherField(message, to);
        keep(request.position(), shard, lengths, meter);
      }
      meter.workOnBytes(request.position() - before);
    }
    byte[][] shardMessages = new byte[shards][];
    for (int shard = 0; shard < shards; shard++) {
      shardMessages[shard] = new byte[lengths[shard]];
    }
    int[] filled = new int[shards];
    int start = 0;
    for (int i = 0; i < count; i++) {
      int shard = homes[i];
      if (shard != NOWHERE) {
        System.arraycopy(message, start, shardMessages[shard], filled[shard], ends[i] - start);
        filled[shard] += ends[i] - start;
      }
      start = ends[i];
    }
    List<ShardMessage> some = new ArrayList<>(shards);
    for (int shard = 0; shard < shards; shard++) {
      if (lengths[shard] > 0) {
        some.add(new ShardMessage(shard, shardMessages[shard], origins[shard]));
      }
    }
    return some;
  }

  /** Returns how many series it has read, which is 0 if another field comes first. */
  private int hashNextSeries(byte[] message, SenderReader senders) throws MalformedMessage {
    int found = 0;
    Arrays.fill(canonicalLengths, 0);
    for (; found < TOGETHER && request.hasMore(); found++) {
      int field = request.position();
      if (request.tag() != WriteMessage.SERIES) {
        request.moveTo(field);
        break;
      }
      int end = request.lengthDelimitedEnd();
      int start = request.position();
      seriesStarts[found] = start;
      seriesEnds[found] = end;
      labelsEnds[found] = senders.labelsEnd(series, message, start, end);
      canonicalLengths[found] =
          Math.max(0, PlainLabels.copy(message, start, labelsEnds[found], canonical[found]));
      request.moveTo(end);
    }
    ShardRouting.addFour(canonical, canonicalLengths, hashes);
    return found;
  }

  private int nextOtherField(byte[] message, Destinations to) throws MalformedMessage {
    int tag = request.tag();
    if (tag == WriteMessage.METADATA && to.knownMetadata != null) {
      int end = request.lengthDelimitedEnd();
      // After a new entry, a known one may change its family back.
      hasNewMetadata = hasNewMetadata || !isKnown(message, end, to.knownMetadata);
      request.moveTo(end);
      return hasNewMetadata ? Placement.HOME_SHARD : NOWHERE;
    }
    request.skip(tag);
    return to.knownMetadata == null ? Placement.HOME_SHARD : NOWHERE;
  }

  private void noteOrigins(byte[] message, int i, @Nullable SampleOrigins ofShard)
      throws MalformedMessage {
    if (ofShard != null) {
      series.reset(message, seriesStarts[i], seriesEnds[i]);
      int samples = WriteReply.Written.count(series).positions();
      ofShard.add(position, samples);
      position += samples;
    }
  }

  private boolean isKnown(byte[] message, int end, ShardReader home) throws MalformedMessage {
    if (end - request.position() > COMPARED_METADATA_BYTES_MAX) {
      return false;
    }
    try {
      MetricMetadata entry = metadata.metadata(message, request.position(), end);
      return entry.equals(home.metadataOf(entry.family()));
    } catch (BadItem e) {
      return false; // the leader counts it
    }
  }

  private void keep(int end, int shard, int[] lengths, BudgetScope meter) {
    if (shard != NOWHERE) {
      lengths[shard] += end - (count == 0 ? 0 : ends[count - 1]);
    }
    if (count > 0 && homes[count - 1] == shard) {
      ends[count - 1] = end;
      return;
    }
    if (count == ends.length) {
      meter.fill(count * ((long) Integer.BYTES + Short.BYTES));
      ends = Arrays.copyOf(ends, count * 2);
      homes = Arrays.copyOf(homes, count * 2);
    }
    ends[count] = end;
    homes[count] = (short) shard;
    count++;
  }

  private int shardOf(byte[] message, int i, SeriesRoutes routes, BudgetScope meter)
      throws MalformedMessage {
    if (canonicalLengths[i] > 0) {
      return routes.shardOf(hashes[i]);
    }
    int start = seriesStarts[i];
    int labelsEnd = labelsEnds[i];
    int shard = RawLabels.shardOf(message, start, labelsEnd, routes);
    if (shard >= 0) {
      return shard;
    }
    try {
      return routes.shardOf(RawLabels.parse(message, start, labelsEnd, meter));
    } catch (BadItem e) {
      return routes.shards().getFirst(); // any shard with series refuses it
    }
  }
}
