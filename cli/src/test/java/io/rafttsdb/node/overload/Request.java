package io.rafttsdb.node.overload;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLEncoder;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;

/** An HTTP request; {@code target} is its path with the parameters. */
record Request(String method, String target, Map<String, String> headers, BodyPublisher body)
    implements Row.Attempt {

  static final String FORM = "application/x-www-form-urlencoded";
  static final String PROTOBUF = "application/x-protobuf";

  static Request of(String method, String target) {
    return new Request(method, target, Map.of(), BodyPublishers.noBody());
  }

  static Request get(String target) {
    return of("GET", target);
  }

  static Request post(String target, String type, byte[] body) {
    return of("POST", target).withBody(type, body);
  }

  /** Sends the parameters in the URL of a GET request, and otherwise as a form. */
  static Request withParameters(String method, String path, String parameters) {
    return method.equals("GET")
        ? get(path + "?" + parameters)
        : of(method, path).withBody(FORM, parameters.getBytes(UTF_8));
  }

  static String parameter(String name, String value) {
    return URLEncoder.encode(name, UTF_8) + "=" + URLEncoder.encode(value, UTF_8);
  }

  /** A POST request whose body is the parts in a row, compressed. */
  static Request gzipped(String target, String type, Iterable<byte[]> parts) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new FastGzip(bytes)) {
      for (byte[] part : parts) {
        gzip.write(part);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return post(target, type, bytes.toByteArray()).withHeader("Content-Encoding", "gzip");
  }

  private static final class FastGzip extends GZIPOutputStream {
    FastGzip(ByteArrayOutputStream out) throws IOException {
      super(out, 1 << 16);
      def.setLevel(Deflater.BEST_SPEED);
    }
  }

  Request withBody(String type, byte[] bytes) {
    return new Request(method, target, headers, BodyPublishers.ofByteArray(bytes))
        .withHeader("Content-Type", type);
  }

  /** A body of zeros that takes no memory here. */
  Request withZeros(int mebibytes) {
    BodyPublisher zeros =
        BodyPublishers.ofByteArrays(Collections.nCopies(mebibytes, new byte[1 << 20]));
    return new Request(
        method, target, headers, BodyPublishers.fromPublisher(zeros, (long) mebibytes << 20));
  }

  Request withHeader(String name, String value) {
    Map<String, String> more = new HashMap<>(headers);
    more.put(name, value);
    return new Request(method, target, more, body);
  }

  @Override
  public Outcome run(NodeProcess node) throws IOException, InterruptedException {
    return Outcome.of(node.send(this));
  }
}
