package io.rafttsdb.node.ingest;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.fuzz.FuzzTarget;
import io.rafttsdb.node.ingest.RequestBody.Place;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * The input is a request before compression. A transcoder that is used again makes the same message
 * of it, and that message passes {@link CheckedWrite}.
 */
public final class RemoteWrite2Target implements FuzzTarget {

  @Override
  public boolean run(byte[] input) throws Exception {
    byte[] body = RawRequest.compress(input);
    Version2Transcoder transcoder = new Version2Transcoder();
    Refusals refusals = new Refusals();
    try {
      byte[] message = transcoder.transcode(body, refusals, RequestBudget.UNLIMITED);
      assertThat(transcoder.transcode(body, new Refusals(), RequestBudget.UNLIMITED))
          .isEqualTo(message);
      // Samples and histograms are copied unread, so the decoder may still find them malformed.
      CheckedWrite write = new CheckedWrite();
      var _ = write.store(RequestBody.plain(message), Place.START, RequestDecoderTest.ONLY_SHARD);
      return refusals.isEmpty() && write.refusals().isEmpty();
    } catch (BadRequest e) {
      assertThat(e.status()).isIn(400, 413);
      return false;
    }
  }

  @Override
  public List<byte[]> seeds() {
    List<byte[]> seeds = new ArrayList<>();
    SplittableRandom random = new SplittableRandom(2);
    for (int type = 1; type <= 5; type++) {
      RawRequest2 request = new RawRequest2();
      request.series(
          request
              .labels("__name__", "took_sum", "__replica__", "a", "cluster", "c")
              .field(RawRequest2.SAMPLE, RawRequest.sample(NOW_MS, 1))
              .field(RawRequest2.EXEMPLAR, request.exemplar(NOW_MS, 2, "trace_id", "a1"))
              .field(RawRequest2.METADATA, request.metadata(type, "How long.", "seconds")));
      request.series(
          request
              .labels("__name__", "took")
              .field(RawRequest2.HISTOGRAM, RawHistogram.of(NOW_MS, RawHistogram.any(random))));
      seeds.add(request.bytes());
    }
    return seeds;
  }

  @Override
  public List<String> dictionary() {
    return FuzzTarget.words("__replica__ _bucket _count _created _gsum _gcount");
  }
}
