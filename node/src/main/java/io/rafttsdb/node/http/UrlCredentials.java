package io.rafttsdb.node.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.http.HttpRequest.Parameters;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads {@code ?u=NAME&p=SECRET}, the only way in which some InfluxDB clients authenticate. */
final class UrlCredentials {

  /** Only InfluxDB's routes, because URLs end up in proxy logs and browser histories. */
  private static final List<String> PREFIXES = List.of("/write?", "/api/v2/write?", "/query?");

  private UrlCredentials() {}

  /** The equivalent {@code Authorization} header; null if the URI has no readable secret. */
  static @Nullable String authorization(String uri) {
    if (PREFIXES.stream().noneMatch(uri::startsWith)) {
      return null;
    }
    Map<String, List<String>> parameters;
    try {
      parameters = Parameters.of(uri.substring(uri.indexOf('?') + 1), new byte[0]);
    } catch (IllegalArgumentException e) {
      return null; // not reported, since the message may quote the secret
    }
    List<String> secrets = parameters.get("p");
    if (secrets == null) {
      return null;
    }
    String pair = parameters.getOrDefault("u", List.of("")).getFirst() + ":" + secrets.getFirst();
    return "Basic " + Base64.getEncoder().encodeToString(pair.getBytes(UTF_8));
  }
}
