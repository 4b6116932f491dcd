package io.rafttsdb.node.peer;

import static java.net.URLEncoder.encode;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.http.HttpRequest;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.function.Predicate;

/**
 * What a request to another node says, before it has an addressee. It comes from a {@link
 * PeerRoute}, or from a client's request that is relayed.
 */
@SuppressWarnings("ArrayRecordComponent") // handed through, never compared
public record PeerMessage(
    String method,
    String path,
    Map<String, List<String>> parameters,
    Map<String, String> headers,
    byte[] body) {

  public static PeerMessage of(String method, String path) {
    return new PeerMessage(method, path, Map.of(), Map.of(), new byte[0]);
  }

  /** The method, path and parameters of a client's request, without its headers and credentials. */
  public static PeerMessage copyOf(HttpRequest request) {
    return new PeerMessage(
        request.method(), request.path(), request.parameters(), Map.of(), new byte[0]);
  }

  public PeerMessage with(String parameter, Object value) {
    return with(Map.of(parameter, value.toString()));
  }

  public PeerMessage with(Map<String, String> others) {
    Map<String, List<String>> all = new LinkedHashMap<>(parameters);
    others.forEach((name, value) -> all.put(name, List.of(value)));
    return new PeerMessage(method, path, all, headers, body);
  }

  /** Adds those of the parameters whose names are allowed. */
  public PeerMessage withAll(Map<String, List<String>> others, Predicate<String> isAllowed) {
    Map<String, List<String>> all = new LinkedHashMap<>(parameters);
    others.forEach((name, values) -> {
      if (isAllowed.test(name)) {
        all.put(name, values);
      }
    });
    return new PeerMessage(method, path, all, headers, body);
  }

  /** Fills in a named segment of the path. The value must need no percent-encoding. */
  public PeerMessage withSegment(String name, Object value) {
    String filled = path.replace("{" + name + "}", value.toString());
    return new PeerMessage(method, filled, parameters, headers, body);
  }

  public PeerMessage withHeader(String name, String value) {
    Map<String, String> all = new HashMap<>(headers);
    all.put(name, value);
    return new PeerMessage(method, path, parameters, all, body);
  }

  public PeerMessage withBody(byte[] bytes) {
    return new PeerMessage(method, path, parameters, headers, bytes);
  }

  public PeerRequest to(PeerAddress node, Duration timeout, PeerRequest.Watch watch) {
    return new PeerRequest(node, method, target(), headers, body, timeout, watch);
  }

  private String target() {
    StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
    parameters.forEach((name, values) ->
        values.forEach(value -> query.add(encode(name, UTF_8) + "=" + encode(value, UTF_8))));
    return path + query;
  }
}
