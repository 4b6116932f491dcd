package io.rafttsdb.node.query;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.wire.Snappy;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Remote read in both forms, down to the bytes of a frame. */
class RemoteReadTest {

  private static final int SAMPLES = 0;
  private static final int CHUNKS = 1;
  private static final String PROMETHEUS = "Prometheus/3.5.0";
  private static final String CHUNKED_TYPE =
      "application/x-streamed-protobuf; proto=prometheus.ChunkedReadResponse";

  private final ReadServer server = open();

  private static ReadServer open() {
    try {
      return new ReadServer();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @BeforeEach
  void fill() {
    double[] values = new double[300];
    Arrays.setAll(values, i -> i * 0.5);
    server.store(Labels.of("__name__", "m", "n", "b"), values);
    server.store(Labels.of("__name__", "m", "n", "a"), 1, 2, Double.NaN);
    server.store(Labels.of("__name__", "other"), 1);
  }

  @AfterEach
  void close() {
    server.close();
  }

  /** Writes the fields of a message. */
  @FunctionalInterface
  private interface Fields {
    void write(CodedOutputStream out) throws IOException;
  }

  private static byte[] message(Fields fields) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    fields.write(out);
    out.flush();
    return bytes.toByteArray();
  }

  private static byte[] query(String metric, long startMs, long endMs, String function)
      throws IOException {
    return message(out -> {
      out.writeInt64(1, startMs);
      out.writeInt64(2, endMs);
      out.writeByteArray(
          3,
          message(matcher -> {
            matcher.writeString(2, "__name__");
            matcher.writeString(3, metric);
          }));
      out.writeByteArray(4, message(hints -> hints.writeString(2, function)));
    });
  }

  private HttpResponse<byte[]> read(byte[] types, byte[]... queries) throws Exception {
    return read(PROMETHEUS, types, queries);
  }

  private HttpResponse<byte[]> read(String agent, byte[] types, byte[]... queries)
      throws Exception {
    byte[] request =
        message(out -> {
          for (byte[] query : queries) {
            out.writeByteArray(1, query);
          }
          out.writeByteArray(2, types);
        });
    byte[] body = new Snappy().compress(request, request.length);
    return server.sendForBytes(
        server
            .request("read")
            .header("Accept-Encoding", "gzip")
            .header("User-Agent", agent)
            .POST(BodyPublishers.ofByteArray(body)));
  }

  private static byte[] types(int... types) {
    byte[] packed = new byte[types.length];
    for (int i = 0; i < types.length; i++) {
      packed[i] = (byte) types[i];
    }
    return packed;
  }

  /** Of each query and series the samples, in the order in which they came. */
  private static Map<String, Map<Long, Double>> decode(byte[] body) throws IOException {
    Map<String, Map<Long, Double>> all = new LinkedHashMap<>();
    ByteBuffer in = ByteBuffer.wrap(body);
    while (in.hasRemaining()) {
      int length = 0;
      int shift = 0;
      byte each;
      do {
        each = in.get();
        length |= (each & 0x7f) << shift;
        shift += 7;
      } while (each < 0);
      int checksum = in.getInt();
      byte[] frame = new byte[length];
      in.get(frame);
      CRC32C crc = new CRC32C();
      crc.update(frame);
      assertThat(checksum).isEqualTo((int) crc.getValue());
      frame(frame, all);
    }
    return all;
  }

  private static void frame(byte[] frame, Map<String, Map<Long, Double>> to) throws IOException {
    CodedInputStream in = CodedInputStream.newInstance(frame);
    long query = 0;
    List<String> labels = new ArrayList<>();
    Map<Long, Double> samples = new TreeMap<>();
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag == 0x10) {
        query = in.readInt64();
      } else {
        assertThat(tag).isEqualTo(0x0a);
        series(CodedInputStream.newInstance(in.readByteArray()), labels, samples);
      }
    }
    assertThat(to.put(query + String.join(",", labels), samples)).isNull();
  }

  private static void series(CodedInputStream in, List<String> labels, Map<Long, Double> samples)
      throws IOException {
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      CodedInputStream field = CodedInputStream.newInstance(in.readByteArray());
      if (tag == 0x0a) {
        assertThat(field.readTag()).isEqualTo(0x0a);
        String name = field.readString();
        assertThat(field.readTag()).isEqualTo(0x12);
        labels.add(name + "=" + field.readString());
      } else {
        assertThat(tag).isEqualTo(0x12);
        chunk(field, samples);
      }
    }
  }

  private static void chunk(CodedInputStream in, Map<Long, Double> samples) throws IOException {
    assertThat(in.readTag()).isEqualTo(0x08);
    long minMs = in.readInt64();
    assertThat(in.readTag()).isEqualTo(0x10);
    long maxMs = in.readInt64();
    assertThat(in.readTag()).isEqualTo(0x18);
    Encoding encoding = Encoding.of(in.readEnum());
    assertThat(in.readTag()).isEqualTo(0x22);
    byte[] data = in.readByteArray();
    SampleCursor cursor = encoding.samples(data, (data[0] & 0xff) << 8 | (data[1] & 0xff));
    long before = Long.MIN_VALUE;
    while (cursor.next()) {
      assertThat(cursor.timestampMs()).isBetween(minMs, maxMs).isGreaterThan(before);
      before = cursor.timestampMs();
      samples.put(before, Double.longBitsToDouble(cursor.valueBits()));
    }
    assertThat(before).isEqualTo(maxMs);
  }

  @Test
  void chunksAreStreamedInSortedFrames() throws Exception {
    HttpResponse<byte[]> answer =
        read(
            types(CHUNKS, SAMPLES),
            query("m", ReadServer.NOW_MS - 60_000, ReadServer.NOW_MS, "rate"),
            query("other", 0, ReadServer.NOW_MS, ""),
            query("nothing", 0, ReadServer.NOW_MS, ""));

    assertThat(answer.statusCode()).isEqualTo(200);
    assertThat(answer.headers().firstValue("Content-Type")).contains(CHUNKED_TYPE);
    assertThat(answer.headers().firstValue("Content-Encoding")).isEmpty();
    assertThat(answer.headers().firstValue("X-Raft-Tsdb-Index"))
        .contains(String.valueOf(server.index()));
    Map<String, Map<Long, Double>> series = decode(answer.body());
    assertThat(series.keySet())
        .containsExactly("0__name__=m,n=a", "0__name__=m,n=b", "1__name__=other");
    assertThat(series.getOrDefault("0__name__=m,n=a", Map.of()).values())
        .containsExactly(1.0, 2.0, Double.NaN);
    Map<Long, Double> longer = series.getOrDefault("0__name__=m,n=b", Map.of());
    assertThat(longer).containsEntry(ReadServer.NOW_MS, 149.5);
    assertThat(longer).containsEntry(ReadServer.NOW_MS - 60_000, 147.5);
    assertThat(longer.size()).as("a chunk of the Head, not all of them").isBetween(5, 240);
  }

  @Test
  void aLabelsOnlyRequestGetsNoChunks() throws Exception {
    byte[] query = query("m", 0, ReadServer.NOW_MS, "series");
    Map<String, Map<Long, Double>> series = decode(read(types(CHUNKS), query).body());
    assertThat(series)
        .containsOnlyKeys("0__name__=m,n=a", "0__name__=m,n=b")
        .allSatisfy((labels, samples) -> assertThat(samples).isEmpty());

    byte[] body = read(types(SAMPLES), query).body();
    assertThat(Snappy.length(body)).isLessThan(100);
  }

  /** Prometheus adds a matcher for each of its external labels. */
  private Map<String, Map<Long, Double>> readOfReplica(String agent, String metric, String replica)
      throws Exception {
    return readOfReplica(agent, metric, "__replica__", replica);
  }

  private Map<String, Map<Long, Double>> readOfReplica(
      String agent, String metric, String label, String replica) throws Exception {
    byte[] query =
        message(out -> {
          out.writeRawBytes(query(metric, 0, ReadServer.NOW_MS, ""));
          out.writeByteArray(
              3,
              message(matcher -> {
                matcher.writeString(2, label);
                matcher.writeString(3, replica);
              }));
        });
    return decode(read(agent, types(CHUNKS), query).body());
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "prometheus-0.(é)|[x]{2}^$\\E.*+?"})
  void aServerOfAnHaPairGetsTheDeduplicatedSeriesJoinedWithItsOwnEarlierOnes(String replica)
      throws Exception {
    server.store(Labels.of("__name__", "m", "n", "c", "__replica__", replica), 3);
    server.store(Labels.of("__name__", "m", "n", "d", "__replica__", "b"), 4);
    server.store(Labels.of("__name__", "m", "n", "a", "__replica__", replica), 5, 6, 7, 8);
    String earlier = "0__name__=m,__replica__=" + replica;
    assertThat(readOfReplica(PROMETHEUS, "m", replica))
        .containsOnlyKeys(earlier + ",n=a", earlier + ",n=c");

    server.deduplicateHaPairs();
    Map<String, Map<Long, Double>> series = readOfReplica(PROMETHEUS, "m", replica);
    assertThat(series.keySet())
        .containsExactly("0__name__=m,n=a", "0__name__=m,n=b", "0__name__=m,n=c");
    List<Map<Long, Double>> samples = List.copyOf(series.values());
    assertThat(samples.getFirst().values()).containsExactly(5.0, 1.0, 2.0, Double.NaN);
    assertThat(samples.getLast().values()).containsExactly(3.0);
  }

  @ParameterizedTest
  @ValueSource(ints = {SAMPLES, CHUNKS})
  void bothSamplesAndLabelsCountAsAReadOfTheirMetric(int type) throws Exception {
    var _ = read(types(type), query("m", 0, 1, ""), query("other", 0, 1, "series"));
    assertThat(server.takeReads()).containsOnlyKeys("m", "other");
  }

  /** No stored series has the first label, and PromQL could not spell the second. */
  @ParameterizedTest
  @ValueSource(strings = {"__replica__", ""})
  void aMatcherThatCannotBeLookedUpHidesNoRead(String label) throws Exception {
    server.deduplicateHaPairs();
    byte[] query =
        message(out ->
            out.writeByteArray(
                3,
                message(matcher -> {
                  matcher.writeString(2, label);
                  matcher.writeString(3, label.isEmpty() ? "" : "a");
                })));
    var _ = read(types(SAMPLES), query);
    assertThat(server.takeReads()).containsOnlyKeys("m", "other");
  }

  @Test
  void aPodOfTheOperatorGetsItsPairsSeriesJoinedWithItsOwnEarlierOnes() throws Exception {
    String label = "prometheus_replica";
    server.store(Labels.of("__name__", "m", label, "prometheus-k8s-0"), 1, 2, 3);
    server.store(Labels.of("__name__", "m", label, "prometheus-k8s-1"), 4, 4, 4, 4);
    server.store(Labels.of("__name__", "m", label, "prometheus-k8s-N"), 5);
    server.store(Labels.of("__name__", "m", label, "prometheus-k8s-shard-1-N"), 6, 6, 6, 6);
    server.deduplicateHaPairs();
    Map<String, Map<Long, Double>> series =
        readOfReplica(PROMETHEUS, "m", label, "prometheus-k8s-0");
    assertThat(series).containsOnlyKeys("0__name__=m");
    assertThat(List.copyOf(series.values()).getFirst().values()).containsExactly(1.0, 2.0, 5.0);
    assertThat(readOfReplica(PROMETHEUS, "m", label, "prometheus-k8s-shard-1-1"))
        .containsOnlyKeys("0__name__=m,prometheus_replica=prometheus-k8s-shard-1-N");
  }

  @ParameterizedTest
  @ValueSource(strings = {"raft-tsdb-client", "curl/8.5.0"})
  void otherClientsGetOnlyWhatMatchesTheReplicaLabel(String agent) throws Exception {
    server.store(Labels.of("__name__", "other", "__replica__", "a"), 1);
    server.deduplicateHaPairs();
    assertThat(readOfReplica(agent, "other", "nobody")).isEmpty();
    assertThat(readOfReplica(agent, "other", "a"))
        .containsOnlyKeys("0__name__=other,__replica__=a");
  }

  @Test
  void regularExpressionsAreChargedBeforeTheyAreCompiled() throws Exception {
    byte[] query =
        message(out -> {
          for (int i = 0; i < 5_000; i++) {
            String regex = "[a-z]{1000}" + i;
            out.writeByteArray(
                3,
                message(matcher -> {
                  matcher.writeInt32(1, 2);
                  matcher.writeString(2, "n");
                  matcher.writeString(3, regex);
                }));
          }
        });
    HttpResponse<byte[]> refused = read(types(SAMPLES), query);
    assertThat(refused.statusCode()).isEqualTo(422);
    assertThat(new String(refused.body(), UTF_8))
        .contains("one request is currently limited to 56 MiB");
  }

  @Test
  void theFirstKnownTypeIsAccepted() throws Exception {
    byte[] query = query("m", 0, ReadServer.NOW_MS, "");
    for (byte[] first : List.of(types(), types(SAMPLES, CHUNKS), types(7, SAMPLES))) {
      assertThat(read(first, query).headers().firstValue("Content-Type"))
          .contains("application/x-protobuf");
    }
    assertThat(read(types(7, CHUNKS), query).headers().firstValue("Content-Type"))
        .contains(CHUNKED_TYPE);
    HttpResponse<byte[]> neither = read(types(7, 8), query);
    assertThat(neither.statusCode()).isEqualTo(400);
    assertThat(new String(neither.body(), UTF_8)).contains("response types [7, 8]");
  }
}
