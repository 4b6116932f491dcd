package io.rafttsdb.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.CodedOutputStream;
import com.sun.net.httpserver.HttpExchange;
import io.rafttsdb.client.BucketLayout.Span;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SampleStreamTest {

  /** Of 1 s to 9000 s the values 1.5, 1.5, 2.25, -0 and 0.1. */
  private static final byte[] FLOATS =
      hex("0005d00f3ff80000000000009875309dffec001e03f000f80000000004432f960fefee66666666666680");

  private static final byte[] HISTOGRAMS =
      hex("000200749c65778fa313140140000000000009cbc7d136c0ec62");

  private static final ReadQuery QUERY = new ReadQuery(1000, 50_000, List.of());
  private static final ReadOptions STALE =
      new ReadOptions(Consistency.STALE, ReadOptions.DEADLINE_DEFAULT);

  private final CountDownLatch over = new CountDownLatch(1);
  private StubNode node;
  private RaftTsdbClient client;

  @BeforeEach
  void start() throws Exception {
    node = new StubNode();
    client = client(Duration.ofSeconds(30));
  }

  private RaftTsdbClient client(Duration attempt) {
    return new RaftTsdbClient(
        new ClientOptions(
            List.of(node.address()), attempt, Duration.ofMillis(1), Duration.ofMillis(4)));
  }

  @AfterEach
  void stop() {
    over.countDown();
    client.close();
    node.close();
  }

  private static byte[] hex(String text) {
    return HexFormat.of().parseHex(text);
  }

  /** A frame with chunks that lie between 1 s and 9000 s. */
  private static byte[] frame(String name, int encoding, byte[]... chunks) throws IOException {
    byte[] series =
        message(to -> {
          to.writeByteArray(
              1,
              message(label -> {
                label.writeString(1, "__name__");
                label.writeString(2, name);
              }));
          for (byte[] chunk : chunks) {
            to.writeByteArray(
                2,
                message(fields -> {
                  fields.writeInt64(1, 1000);
                  fields.writeInt64(2, 9_000_000);
                  fields.writeEnum(3, encoding);
                  fields.writeByteArray(4, chunk);
                }));
          }
        });
    byte[] message = message(to -> to.writeByteArray(1, series));
    CRC32C crc = new CRC32C();
    crc.update(message);
    return message(to -> {
      to.writeUInt32NoTag(message.length);
      to.writeRawBytes(ByteBuffer.allocate(4).putInt(0, (int) crc.getValue()));
      to.writeRawBytes(message);
    });
  }

  @FunctionalInterface
  private interface Fields {
    void write(CodedOutputStream to) throws IOException;
  }

  private static byte[] message(Fields fields) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    CodedOutputStream to = CodedOutputStream.newInstance(bytes);
    fields.write(to);
    to.flush();
    return bytes.toByteArray();
  }

  private void answer(byte[]... frames) {
    node.then(exchange -> {
      exchange.getResponseHeaders().set("X-Raft-Tsdb-Index", "42");
      exchange.sendResponseHeaders(200, 0);
      for (byte[] frame : frames) {
        exchange.getResponseBody().write(frame);
      }
      exchange.close();
    });
  }

  /** A series' samples as they are printed. */
  private static List<String> rest(SampleStream stream) throws Exception {
    List<String> samples = new ArrayList<>();
    while (stream.next()) {
      samples.add(stream.timestampMs() + " " + stream.value());
    }
    return samples;
  }

  @Test
  void framesOfASeriesAreMergedAndTrimmedToTheRange() throws Exception {
    answer(frame("a", 1, FLOATS), frame("a", 1, FLOATS, FLOATS), frame("b", 1, FLOATS));
    try (SampleStream stream = client.stream(QUERY, STALE)) {
      assertThat(stream.indexes()).containsExactly(42L);
      assertThat(stream.nextSeries()).isTrue();
      assertThatThrownBy(stream::timestampMs).isInstanceOf(IllegalStateException.class);
      List<String> once = List.of("1000 1.5", "16000 1.5", "31000 2.25", "46003 -0.0");
      assertThat(rest(stream)).hasSize(12).startsWith(once.toArray(String[]::new));
      assertThat(stream.nextSeries()).isTrue();
      assertThat(stream.labels()).isEqualTo(Map.of("__name__", "b"));
      assertThat(rest(stream)).isEqualTo(once);
      assertThat(stream.nextSeries()).isFalse();
    }
    assertThat(node.asked().getFirst().uri()).hasToString("/api/v1/read?consistency=stale");
  }

  @Test
  void histogramsAreTyped() throws Exception {
    answer(frame("h", 2, HISTOGRAMS));
    BucketLayout layout =
        new BucketLayout(3, 0x1p-128, List.of(new Span(-1, 2)), List.of(), List.of());
    try (SampleStream stream = client.stream(QUERY, STALE)) {
      assertThat(stream.nextSeries()).isTrue();
      assertThat(stream.next()).isTrue();
      assertThat(stream.isHistogram()).isTrue();
      assertThatThrownBy(stream::value).hasMessageContaining("found a native histogram");
      assertThat(stream.histogram())
          .isEqualTo(
              new NativeHistogram.Integers(
                  layout,
                  CounterReset.UNKNOWN,
                  9,
                  1,
                  Double.doubleToRawLongBits(5),
                  new long[] {3, 5},
                  new long[0]));
      assertThat(stream.next()).isTrue();
      assertThat(stream.timestampMs()).isEqualTo(2000);
      assertThat(stream.histogram())
          .isEqualTo(
              new NativeHistogram.Integers(
                  layout,
                  CounterReset.NOT_RESET,
                  12,
                  1,
                  Double.doubleToRawLongBits(7.5),
                  new long[] {4, 7},
                  new long[0]));
      assertThat(stream.next()).isFalse();
    }
  }

  @Test
  void corruptionIsReported() throws Exception {
    byte[] damaged = frame("b", 1, FLOATS);
    damaged[damaged.length - 3] ^= 1;
    answer(frame("a", 1, FLOATS), damaged);
    try (SampleStream stream = client.stream(QUERY, STALE)) {
      assertThat(stream.nextSeries()).isTrue();
      assertThatThrownBy(() -> rest(stream))
          .isInstanceOf(IOException.class)
          .hasMessageStartingWith("failed to read the stream at or after series 1: ")
          .hasMessageContaining("checksum");
    }
    answer(frame("a", 1, Arrays.copyOf(FLOATS, 20)));
    try (SampleStream stream = client.stream(QUERY, STALE)) {
      assertThat(stream.nextSeries()).isTrue();
      assertThatThrownBy(() -> rest(stream)).hasMessageContaining("corrupt chunk");
    }
    answer(frame("a", 9, FLOATS));
    try (SampleStream stream = client.stream(QUERY, STALE)) {
      assertThatThrownBy(stream::nextSeries).hasMessageContaining("encoding 9");
    }
    answer(hex("ffffffff7f"));
    try (SampleStream stream = client.stream(QUERY, STALE)) {
      assertThatThrownBy(stream::nextSeries).hasMessageContaining("expected at most 134217728");
    }
  }

  @Test
  void aStreamThatBreaksOffIsAnError() throws Exception {
    byte[] frame = frame("a", 1, FLOATS);
    answer(frame, Arrays.copyOf(frame, 30));
    try (SampleStream stream = client.stream(QUERY, STALE)) {
      assertThat(stream.nextSeries()).isTrue();
      assertThatThrownBy(() -> rest(stream)).hasMessageContaining("more bytes, found");
    }
    node.then(exchange -> {
      exchange.sendResponseHeaders(200, 1000);
      exchange.getResponseBody().write(frame);
      exchange.getResponseBody().flush();
      awaitOver(); // else the client may see the end before it has read the beginning
      exchange.close();
    });
    try (SampleStream stream = client.stream(QUERY, STALE)) {
      assertThat(stream.nextSeries()).isTrue();
      over.countDown();
      assertThatThrownBy(() -> rest(stream)).hasMessageContaining("the response was cut off");
    }
  }

  private void standStill(HttpExchange exchange) throws IOException {
    exchange.sendResponseHeaders(200, 0);
    exchange.getResponseBody().write(frame("a", 1, FLOATS));
    exchange.getResponseBody().flush();
    awaitOver();
    exchange.close();
  }

  private void awaitOver() {
    try {
      over.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Test
  void aStalledNodeTimesOut() throws Exception {
    for (int i = 0; i < 50; i++) { // on a slow machine even the beginning may come too late
      node.then(this::standStill);
    }
    try (RaftTsdbClient impatient = client(Duration.ofMillis(300));
        SampleStream stream = impatient.stream(QUERY, STALE)) {
      assertThat(stream.nextSeries()).isTrue();
      assertThatThrownBy(() -> rest(stream)).hasMessageContaining("no data for 0.3 s");
      ReadOptions shortly = new ReadOptions(Consistency.STALE, Duration.ofMillis(200));
      assertThatThrownBy(() -> impatient.remoteRead(QUERY, shortly))
          .as("an answer that is taken as a whole")
          .isInstanceOf(ClusterUnavailable.class)
          .hasMessageMatching("no node answered within 0.2 s; .* no answer within [0-9.]+ s");
    }
  }

  @Test
  void openingIsRetriedAndARefusalIsReported() throws Exception {
    node.then(503, "not ready").then(400, "too many series\n");
    assertThatThrownBy(() -> client.stream(QUERY, STALE))
        .isInstanceOf(RequestRefused.class)
        .hasMessage("HTTP status 400: too many series");
    assertThat(node.asked()).hasSize(2);
  }
}
