package io.rafttsdb.node.ingest;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.rafttsdb.node.ingest.otlp.OtlpBodies;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

/**
 * Write requests whose labels are repeated, unsorted, empty, not UTF-8 or oddly encoded, and of
 * which some have damaged bytes. Each character of a text here stands for one byte.
 */
final class RandomWrites {

  enum Protocol {
    REMOTE_WRITE_1("/api/v1/write", "application/x-protobuf"),
    REMOTE_WRITE_2("/api/v1/write", "application/x-protobuf;proto=io.prometheus.write.v2.Request"),
    OTLP("/api/v1/otlp/v1/metrics", "application/x-protobuf"),
    TEXT("/api/v1/import/prometheus", "text/plain"),
    INFLUX("/api/v2/write", "text/plain");

    final String path;
    final String contentType;

    Protocol(String path, String contentType) {
      this.path = path;
      this.contentType = contentType;
    }
  }

  private static final int SERIES = 20;

  /** The field in which nodes pass on a replica label. */
  private static final int ASIDE = RawLabels.ASIDE >> 3;

  private static final List<String> NAMES =
      List.of("tenant", "tenant", "__replica__", "__replica__", "cluster", "secret");
  private static final List<String> BAD_NAMES = List.of("", "__name__", "tenant\u00ff", "ten.ant");
  private static final List<String> VALUES = List.of("x", "y", "a");
  private static final List<String> BAD_VALUES = List.of("", "\u00ff", "\u00c3", "y".repeat(200));

  private record Label(String name, String value) {}

  private final SplittableRandom random;
  private int requests;

  RandomWrites(long seed) {
    random = new SplittableRandom(seed);
  }

  /** A body whose series have the label {@code run}. Every fourth one is valid throughout. */
  byte[] body(Protocol protocol, String run, long nowMs) {
    int kind = requests++ % 4;
    List<List<Label>> series = new ArrayList<>();
    for (int i = 0; i < SERIES; i++) {
      List<Label> labels = kind == 0 ? new ArrayList<>(List.of(new Label("tenant", "y"))) : odd();
      labels.add(new Label("run", run));
      labels.add(new Label("series", Integer.toString(i)));
      Collections.shuffle(labels, random);
      series.add(labels);
    }
    byte[] message =
        switch (protocol) {
          case REMOTE_WRITE_1 -> version1(series, nowMs);
          case REMOTE_WRITE_2 -> version2(series, nowMs);
          case OTLP ->
              OtlpBodies.gauges("m", series.stream().map(RandomWrites::texts).toList(), nowMs);
          case TEXT -> lines(series, "m{", "%s=\"%s\"", "} 1\n");
          case INFLUX -> lines(series, "m,", "%s=%s", " value=1\n");
        };
    if (protocol == Protocol.REMOTE_WRITE_2 || protocol == Protocol.OTLP) {
      breakUtf8(message);
    }
    for (int damaged = kind == 3 ? random.nextInt(1, 4) : 0; damaged > 0; damaged--) {
      message[random.nextInt(message.length)] ^= (byte) (1 << random.nextInt(8));
    }
    return protocol.path.equals(WriteEndpoint.PATH) ? RawRequest.compress(message) : message;
  }

  /** Those builders encode texts as UTF-8. Swapping the two bytes of U+00FF makes them invalid. */
  private static void breakUtf8(byte[] message) {
    for (int i = 0; i + 1 < message.length; i++) {
      if (message[i] == (byte) 0xc3 && message[i + 1] == (byte) 0xbf) {
        message[i] = (byte) 0xbf;
        message[++i] = (byte) 0xc3;
      }
    }
  }

  private List<Label> odd() {
    List<Label> labels = new ArrayList<>();
    for (int count = random.nextInt(5); count > 0; count--) {
      labels.add(
          new Label(
              pick(random.nextInt(20) == 0 ? BAD_NAMES : NAMES),
              pick(random.nextInt(6) == 0 ? BAD_VALUES : VALUES)));
    }
    return labels;
  }

  private byte[] version1(List<List<Label>> series, long nowMs) {
    RawRequest request = new RawRequest();
    for (List<Label> labels : series) {
      List<byte[]> fields = new ArrayList<>();
      fields.add(RawRequest.labels("__name__", "m"));
      labels.forEach(label -> fields.add(field(label)));
      fields.add(new RawRequest().field(RawRequest.SAMPLE, RawRequest.sample(nowMs, 1)).bytes());
      if (random.nextInt(3) == 0) {
        Collections.shuffle(fields, random);
      }
      RawRequest all = new RawRequest();
      fields.forEach(all::raw);
      request.field(RawRequest.SERIES, all.bytes());
    }
    return request.bytes();
  }

  private byte[] field(Label label) {
    byte[] name = label.name.getBytes(ISO_8859_1);
    byte[] value = label.value.getBytes(ISO_8859_1);
    byte[] content =
        switch (random.nextInt(12)) {
          case 0 -> new RawRequest().field(2, value).field(1, name).bytes();
          case 1 ->
              new RawRequest()
                  .field(1, "__replica__".getBytes(ISO_8859_1))
                  .field(1, name)
                  .field(2, value)
                  .bytes();
          case 2 -> new RawRequest().field(1, name).varint(7, 1).field(2, value).bytes();
          default -> new RawRequest().field(1, name).field(2, value).bytes();
        };
    byte[] paddedTag = {(byte) 0x8a, 0};
    return switch (random.nextInt(16)) {
      case 0 -> new RawRequest().field(ASIDE, content).bytes();
      case 1 -> new RawRequest().raw(paddedTag).varint(content.length).raw(content).bytes();
      default -> new RawRequest().field(RawRequest.LABEL, content).bytes();
    };
  }

  private static byte[] version2(List<List<Label>> series, long nowMs) {
    RawRequest2 request = new RawRequest2();
    for (List<Label> labels : series) {
      List<Label> named = new ArrayList<>(labels);
      named.addFirst(new Label("__name__", "m"));
      request.series(
          request.labels(texts(named)).field(RawRequest2.SAMPLE, RawRequest.sample(nowMs, 1)));
    }
    return request.bytes();
  }

  private static byte[] lines(List<List<Label>> series, String start, String pair, String end) {
    StringBuilder text = new StringBuilder();
    for (List<Label> labels : series) {
      text.append(
          labels.stream()
              .map(label -> pair.formatted(label.name, label.value))
              .collect(Collectors.joining(",", start, end)));
    }
    return text.toString().getBytes(ISO_8859_1);
  }

  private static String[] texts(List<Label> labels) {
    return labels.stream()
        .flatMap(label -> List.of(label.name, label.value).stream())
        .toArray(String[]::new);
  }

  private String pick(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
