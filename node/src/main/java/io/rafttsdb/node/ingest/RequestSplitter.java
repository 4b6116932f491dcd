package io.rafttsdb.node.ingest;

import io.rafttsdb.storage.api.ShardRouting;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import io.rafttsdb.wire.WriteMessage;
import java.util.ArrayList;
import java.util.Arrays;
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

  /** The shard for fields that are not series, and for series with invalid labels. */
  private static final int HOME = 0;

  private final ProtoReader request = new ProtoReader();
  private final ProtoReader series = new ProtoReader();

  // For each run of fields with the same shard: its end offset and that shard.
  private int[] ends = new int[FIELDS_FIRST];
  private byte[] homes = new byte[FIELDS_FIRST];
  private int count;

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
      byte[] message, int length, int shards, SenderReader senders, RequestBudget budget)
      throws MalformedMessage {
    return split(message, length, new SampleOrigins[shards], senders, budget);
  }

  /** The same, with the shard messages' origins. */
  List<ShardMessage> splitWithOrigins(
      byte[] message, int length, int shards, SenderReader senders, RequestBudget budget)
      throws MalformedMessage {
    @Nullable SampleOrigins[] origins = new SampleOrigins[shards];
    for (int shard = 0; shard < shards; shard++) {
      origins[shard] = new SampleOrigins(budget);
    }
    return split(message, length, origins, senders, budget);
  }

  private List<ShardMessage> split(
      byte[] message,
      int length,
      @Nullable SampleOrigins[] origins,
      SenderReader senders,
      RequestBudget budget)
      throws MalformedMessage {
    budget.charge(length);
    BudgetMeter meter = new BudgetMeter(budget);
    try {
      return shardMessages(message, length, origins, senders, meter);
    } finally {
      meter.releaseAll();
      if (ends.length > KEPT_FIELDS_MAX) {
        ends = new int[FIELDS_FIRST];
        homes = new byte[FIELDS_FIRST];
      }
    }
  }

  private List<ShardMessage> shardMessages(
      byte[] message,
      int length,
      @Nullable SampleOrigins[] origins,
      SenderReader senders,
      BudgetMeter meter)
      throws MalformedMessage {
    int shards = origins.length;
    position = 0;
    int[] lengths = new int[shards];
    count = 0;
    request.reset(message, 0, length);
    int start = 0;
    while (request.hasMore()) {
      int shard = next(message, origins, senders, meter);
      int end = request.position();
      keep(end, shard, meter);
      meter.work(end - start);
      lengths[shard] += end - start;
      start = end;
    }
    byte[][] shardMessages = new byte[shards][];
    for (int shard = 0; shard < shards; shard++) {
      shardMessages[shard] = new byte[lengths[shard]];
    }
    int[] filled = new int[shards];
    start = 0;
    for (int i = 0; i < count; i++) {
      int shard = homes[i];
      System.arraycopy(message, start, shardMessages[shard], filled[shard], ends[i] - start);
      filled[shard] += ends[i] - start;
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

  private int next(
      byte[] message, @Nullable SampleOrigins[] origins, SenderReader senders, BudgetMeter meter)
      throws MalformedMessage {
    int tag = request.tag();
    if (tag != WriteMessage.SERIES) {
      request.skip(tag);
      return HOME;
    }
    int end = request.lengthDelimitedEnd();
    int shard = shardOf(message, request.position(), end, origins.length, senders, meter);
    SampleOrigins ofShard = origins[shard];
    if (ofShard != null) {
      series.reset(message, request.position(), end);
      int samples = WriteReply.Written.count(series).positions();
      ofShard.add(position, samples);
      position += samples;
    }
    request.moveTo(end);
    return shard;
  }

  private void keep(int end, int shard, BudgetMeter meter) {
    if (count > 0 && homes[count - 1] == shard) {
      ends[count - 1] = end;
      return;
    }
    if (count == ends.length) {
      meter.charge(count * (Integer.BYTES + 1L));
      ends = Arrays.copyOf(ends, count * 2);
      homes = Arrays.copyOf(homes, count * 2);
    }
    ends[count] = end;
    homes[count] = (byte) shard;
    count++;
  }

  private int shardOf(
      byte[] message, int start, int end, int shards, SenderReader senders, BudgetMeter meter)
      throws MalformedMessage {
    int labelsEnd = senders.labelsEnd(series, message, start, end);
    int shard = RawLabels.shardOf(message, start, labelsEnd, shards);
    if (shard >= 0) {
      return shard;
    }
    try {
      return ShardRouting.shardOf(RawLabels.parse(message, start, labelsEnd, meter), shards);
    } catch (BadItem e) {
      return HOME;
    }
  }
}
