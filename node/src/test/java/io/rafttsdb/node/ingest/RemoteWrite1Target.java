package io.rafttsdb.node.ingest;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.fuzz.FuzzTarget;
import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.node.ingest.RequestBody.Place;
import io.rafttsdb.node.ingest.RequestSplitter.Destinations;
import io.rafttsdb.node.relabel.RelabelRules;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The input is a request before compression. It passes {@link CheckedWrite} whole, in small log
 * entries, and split by shard. With a user's enforced label, no series is stored without it.
 */
public final class RemoteWrite1Target implements FuzzTarget {

  private static final int SHARDS = 2;
  private static final int ENTRY_BYTES = 100;
  private static final UserLabel USER = UserLabel.parse("tenant=x");

  @Override
  public boolean run(byte[] input) throws Exception {
    RequestBody body = RequestBody.snappy(RawRequest.compress(input)).wantingPositions();
    checkEnforcedLabel(body);
    CheckedWrite write = new CheckedWrite();
    List<SampleBatch> batches;
    try {
      batches = write.store(body, Place.START, RequestDecoderTest.ONLY_SHARD);
    } catch (BadRequest e) {
      assertThat(e.status()).isIn(400, 413);
      return false;
    }
    long samples = samples(batches, write);
    assertThat(write.refusals().positions().cover(write.refusals().count())).isTrue();

    // The series are known now, so this takes the decoder's shortcuts.
    var _ = write.store(body, Place.START.withBytesMax(ENTRY_BYTES), RequestDecoderTest.ONLY_SHARD);

    List<RequestSplitter.ShardMessage> shardMessages;
    try {
      shardMessages =
          write
              .decoder()
              .split(
                  body,
                  Destinations.initial(SHARDS),
                  CheckedWrite.SETTINGS,
                  RequestBudget.UNLIMITED);
    } catch (BadRequest e) {
      // Splitting reads the labels of series without samples too, which decoding does not.
      assertThat(e).hasMessageStartingWith("expected a protobuf message");
      return false;
    }
    long routed = 0;
    for (RequestSplitter.ShardMessage shardMessage : shardMessages) {
      CheckedWrite shard = new CheckedWrite();
      Piece piece = new Piece(shardMessage.shard(), SHARDS);
      routed +=
          samples(
              shard.store(RequestBody.plain(shardMessage.message()), Place.START, piece), shard);
    }
    assertThat(routed).as("samples in all shards").isEqualTo(samples);
    return write.refusals().isEmpty();
  }

  /** Each sample of a request is in a batch, or is refused. */
  private static long samples(List<SampleBatch> batches, CheckedWrite write) {
    return batches.stream().mapToLong(SampleBatch::sentCount).sum() + write.refusals().count();
  }

  private static void checkEnforcedLabel(RequestBody body) throws Exception {
    CheckedWrite write = new CheckedWrite();
    List<SampleBatch> batches;
    try {
      LabelRewriter labels =
          new LabelRewriter(RelabelRules.NONE, USER, Integer.MAX_VALUE, new AtomicLong());
      RequestBody rewritten =
          RequestBody.plain(
              write.decoder().rewrite(body, labels, RequestBudget.UNLIMITED).message());
      batches = write.store(rewritten, Place.START, RequestDecoderTest.ONLY_SHARD);
    } catch (BadRequest e) {
      return;
    }
    for (SampleBatch batch : batches) {
      for (int row = 0; row < batch.rowCount(); row++) {
        assertThat(batch.definition(row).get(USER.name())).isEqualTo(USER.value());
      }
    }
  }

  @Override
  public List<byte[]> seeds() {
    byte[] up = RawRequest.labels("__name__", "up", "job", "nœud", "tenant", "y");
    List<byte[]> seeds = new ArrayList<>();
    seeds.add(
        request(
                new RawRequest()
                    .raw(up)
                    .field(RawRequest.SAMPLE, RawRequest.sample(NOW_MS, 1))
                    .field(RawRequest.SAMPLE, RawRequest.sample(NOW_MS - 1, -0.5))
                    .field(RawRequest.EXEMPLAR, RawRequest.exemplar(NOW_MS, 2, "trace_id", "a1")))
            .field(RawRequest.METADATA, RawRequest.metadata(2, "up", "Is it up?", "ratio"))
            .bytes());
    seeds.add(request(ofReplica("a"), ofReplica("b")).bytes());
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < 8; i++) {
      RawRequest series = new RawRequest().raw(up);
      for (long timestampMs = NOW_MS - 1; timestampMs <= NOW_MS; timestampMs++) {
        series.field(RawRequest.HISTOGRAM, RawHistogram.of(timestampMs, RawHistogram.any(random)));
      }
      seeds.add(request(series).bytes());
    }
    return seeds;
  }

  private static RawRequest ofReplica(String replica) {
    RawRequest withStart = new RawRequest().raw(RawRequest.sample(NOW_MS, 1)).varint(3, NOW_MS - 9);
    return new RawRequest()
        .raw(RawRequest.labels("__name__", "jobs_total", "__replica__", replica, "cluster", "c"))
        .field(RawRequest.SAMPLE, withStart.bytes());
  }

  private static RawRequest request(RawRequest... series) {
    RawRequest request = new RawRequest();
    for (RawRequest each : series) {
      request.field(RawRequest.SERIES, each.bytes());
    }
    return request;
  }

  @Override
  public List<String> dictionary() {
    return FuzzTarget.words("__replica__ cluster tenant");
  }
}
