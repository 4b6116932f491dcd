package io.rafttsdb.node.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.node.ingest.RequestSplitter.Destinations;
import io.rafttsdb.node.ingest.RequestSplitter.ShardMessage;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ScaleGoal;
import io.rafttsdb.node.shard.SeriesRoutes;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.ShardRouting;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.testing.SeededTest;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RequestSplitterTest {
  private static final int SHARDS = 4;
  private static final byte[] UP = series("__name__", "up");
  private static final byte[] UP_OF_NODE =
      series("job", "node", "__name__", "up", "instance", "a:9090");
  private static final byte[] TWICE = series("job", "node", "job", "other");
  private final RequestSplitter splitter = new RequestSplitter();

  private static byte[] series(String... labels) {
    return new RawRequest()
        .raw(RawRequest.labels(labels))
        .field(RawRequest.SAMPLE, RawRequest.sample(1, 2))
        .bytes();
  }

  private List<ShardMessage> split(byte[] message) throws MalformedMessage {
    return splitter.split(
        message,
        message.length,
        Destinations.initial(SHARDS),
        RequestDecoderTest.NOBODY,
        RequestBudget.UNLIMITED);
  }

  @Test
  void shardNumbersMayHaveGapsAndUseAllEightBits() throws MalformedMessage {
    ShardRow only = new ShardRow(255, Piece.WHOLE, List.of(), List.of(), "");
    SeriesRoutes routes =
        SeriesRoutes.of(
            new Placement(new UUID(1, 2), 1, 3, 256, List.of(only), null, ScaleGoal.NONE));
    byte[] message =
        new RawRequest().field(RawRequest.SERIES, UP).field(RawRequest.SERIES, TWICE).bytes();
    List<ShardMessage> parts =
        splitter.splitWithOrigins(
            message,
            message.length,
            new Destinations(routes, null),
            RequestDecoderTest.NOBODY,
            RequestBudget.UNLIMITED);
    assertThat(parts).extracting(ShardMessage::shard).containsExactly(255);
    assertThat(parts.getFirst().message()).isEqualTo(message);
  }

  @Test
  void eachSeriesGoesAsItIsToTheShardOfItsSortedLabels() throws MalformedMessage {
    List<ShardMessage> shardMessages =
        split(
            new RawRequest()
                .field(RawRequest.SERIES, UP)
                .field(RawRequest.SERIES, UP_OF_NODE)
                .field(RawRequest.SERIES, UP)
                .bytes());
    assertThat(shardMessages).extracting(ShardMessage::shard).containsExactly(0, 3);
    assertThat(shardMessages.getFirst().message())
        .isEqualTo(new RawRequest().field(RawRequest.SERIES, UP_OF_NODE).bytes());
    assertThat(shardMessages.getLast().message())
        .isEqualTo(
            new RawRequest().field(RawRequest.SERIES, UP).field(RawRequest.SERIES, UP).bytes());
  }

  /** The log takes a shardMessage as it is, so its labels stand first there. */
  @Test
  void labelsAfterASampleAreMovedBeforeIt() throws MalformedMessage {
    byte[] mixed =
        new RawRequest()
            .raw(RawRequest.labels("job", "node"))
            .field(RawRequest.SAMPLE, RawRequest.sample(1, 2))
            .raw(RawRequest.labels("__name__", "up", "instance", "a:9090"))
            .bytes();
    List<ShardMessage> shardMessages =
        split(new RawRequest().field(RawRequest.SERIES, mixed).bytes());
    assertThat(shardMessages).extracting(ShardMessage::shard).containsExactly(0);
    assertThat(shardMessages.getFirst().message())
        .isEqualTo(new RawRequest().field(RawRequest.SERIES, UP_OF_NODE).bytes());
  }

  @Test
  void otherFieldsAndSeriesWithoutValidLabelsGoToTheHomeShard() throws MalformedMessage {
    byte[] message =
        new RawRequest().field(RawRequest.SERIES, TWICE).field(3, new byte[] {1, 2}).bytes();
    List<ShardMessage> shardMessages = split(message);
    assertThat(shardMessages).hasSize(1);
    assertThat(shardMessages.getFirst().shard()).isZero();
    assertThat(shardMessages.getFirst().message()).isEqualTo(message);
  }

  @Test
  void exemplarsGoWithTheirSeriesAndMetadataGoesHome() throws MalformedMessage {
    byte[] up =
        new RawRequest()
            .raw(RawRequest.labels("__name__", "up"))
            .field(RawRequest.EXEMPLAR, RawRequest.exemplar(1, 2, "trace_id", "t"))
            .bytes();
    byte[] about = RawRequest.metadata(2, "up", "Whether it is up.", "");
    List<ShardMessage> shardMessages =
        split(
            new RawRequest()
                .field(RawRequest.METADATA, about)
                .field(RawRequest.SERIES, up)
                .field(RawRequest.METADATA, about)
                .bytes());
    assertThat(shardMessages).extracting(ShardMessage::shard).containsExactly(0, 3);
    assertThat(shardMessages.getFirst().message())
        .isEqualTo(
            new RawRequest()
                .field(RawRequest.METADATA, about)
                .field(RawRequest.METADATA, about)
                .bytes());
    assertThat(shardMessages.getLast().message())
        .isEqualTo(new RawRequest().field(RawRequest.SERIES, up).bytes());
  }

  /** In whatever order labels come, with whatever lengths, and with empty ones between them. */
  @Test
  void rawLabelsGoWhereTheLabelSetGoes() throws MalformedMessage {
    Random random = new Random(1);
    int straight = 0;
    for (int i = 0; i < 2000; i++) {
      List<String> names = new ArrayList<>(List.of("__name__"));
      for (int k = random.nextInt(5); k > 0; k--) {
        names.add("l" + k + "é".repeat(random.nextInt(3)));
      }
      if (random.nextBoolean()) {
        Collections.sort(names);
      } else {
        Collections.shuffle(names, random);
      }
      Labels.Builder set = new Labels.Builder();
      List<String> sent = new ArrayList<>();
      for (String name : names) {
        int length = name.equals("__name__") ? 1 : random.nextInt(3) * random.nextInt(200);
        String value = "v".repeat(length) + (length > 0 ? i : "");
        sent.addAll(List.of(name, value));
        if (!value.isEmpty()) {
          set.set(name, value);
        }
      }
      byte[] series = series(sent.toArray(String[]::new));
      List<ShardMessage> shardMessages =
          split(new RawRequest().field(RawRequest.SERIES, series).bytes());
      assertThat(shardMessages.getFirst().shard())
          .as("%s", sent)
          .isEqualTo(ShardRouting.shardOf(set.build(), SHARDS));
      byte[] labels = RawRequest.labels(sent.toArray(String[]::new));
      straight +=
          RawLabels.shardOf(labels, 0, labels.length, SeriesRoutes.initial(SHARDS)) >= 0 ? 1 : 0;
    }
    assertThat(straight).isBetween(300, 1700);
  }

  @Test
  void aMalformedRequestIsRejectedEntirely() {
    byte[] cut = new RawRequest().field(RawRequest.SERIES, UP).bytes();
    assertThatThrownBy(() -> split(Arrays.copyOf(cut, cut.length - 1)))
        .isInstanceOf(MalformedMessage.class);
  }

  @SeededTest(4)
  void seriesThatAreHashedTogetherGoWhereEachGoesAlone(long seed) throws MalformedMessage {
    Random random = new Random(seed);
    RawRequest request = new RawRequest();
    Map<Integer, RawRequest> expected = new TreeMap<>();
    for (int i = 200 + random.nextInt(4); i > 0; i--) {
      String[] labels = {
        "__name__", "m" + i, random.nextBoolean() ? "é" : "Z", "ü".repeat(1 + random.nextInt(80))
      };
      request.field(RawRequest.SERIES, series(labels));
      expected
          .computeIfAbsent(ShardRouting.shardOf(Labels.of(labels), SHARDS), _ -> new RawRequest())
          .field(RawRequest.SERIES, series(labels));
    }
    assertThat(split(request.bytes()))
        .map(ShardMessage::message)
        .containsExactlyElementsOf(expected.values().stream().map(RawRequest::bytes).toList());
  }
}
