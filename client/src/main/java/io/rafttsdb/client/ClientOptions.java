package io.rafttsdb.client;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;

/**
 * Addresses, retries and security of a client.
 *
 * @param nodes HTTP address of each node, such as {@code http://127.0.0.1:9090}; at least one. The
 *     client recognizes the leader only if its address here is the one that the cluster has for it.
 *     A path, as of a reverse proxy, is put before each route
 * @param attemptTimeout time limit for one attempt of a write or an administrative change at one
 *     node. A read may run until its deadline, but after at most twice this time another node is
 *     asked too
 * @param backoffMin pause before the first retry at a node
 * @param backoffMax longest pause; the pause doubles with each retry
 * @param credentials sent to every node
 * @param tls trusted certificates and client certificate for {@code https}; empty for the JVM's
 *     defaults
 */
public record ClientOptions(
    List<URI> nodes,
    Duration attemptTimeout,
    Duration backoffMin,
    Duration backoffMax,
    Credentials credentials,
    Optional<SSLContext> tls) {

  /** Longer than a node waits for a majority, shorter than a typical deadline. */
  public static final Duration ATTEMPT_TIMEOUT_DEFAULT = Duration.ofSeconds(15);

  /** A node that has just lost the leader is asked again soon. */
  public static final Duration BACKOFF_MIN_DEFAULT = Duration.ofMillis(50);

  /** Short enough to notice soon that a cluster is back. */
  public static final Duration BACKOFF_MAX_DEFAULT = Duration.ofSeconds(2);

  private static final List<String> SCHEMES = List.of("http", "https");

  /** The ends of addresses that people copy from a sender's configuration or from a browser. */
  private static final Pattern OWN_ROUTE =
      Pattern.compile("(/api/v1(/(write|read|query|query_range))?|/graph)?/?$");

  public ClientOptions {
    nodes = List.copyOf(nodes);
    if (nodes.isEmpty()) {
      throw new IllegalArgumentException("no node address, expected at least one");
    }
    for (URI node : nodes) {
      // With a slash or an at sign in the password, URI finds neither a user nor a host.
      if (node.getUserInfo() != null || (node.getHost() == null && node.toString().contains("@"))) {
        throw new IllegalArgumentException(
            "address of "
                + (node.getHost() == null ? "a node" : node.getHost())
                + " contains a user name or password: pass them as credentials instead");
      }
      if (node.getHost() == null || !SCHEMES.contains(node.getScheme())) {
        throw new IllegalArgumentException(
            "node address " + node + ", expected http://HOST:PORT or https://HOST:PORT");
      }
    }
    if (backoffMin.isNegative() || backoffMin.isZero() || backoffMax.compareTo(backoffMin) < 0) {
      throw new IllegalArgumentException(
          "pauses from "
              + Durations.text(backoffMin)
              + " to "
              + Durations.text(backoffMax)
              + ", expected 0 < min <= max");
    }
    if (attemptTimeout.isNegative() || attemptTimeout.isZero()) {
      throw new IllegalArgumentException(
          "attempt timeout of " + Durations.text(attemptTimeout) + ", expected a positive one");
    }
  }

  /** The defaults for these nodes. */
  public static ClientOptions of(List<URI> nodes) {
    return new ClientOptions(
        nodes, ATTEMPT_TIMEOUT_DEFAULT, BACKOFF_MIN_DEFAULT, BACKOFF_MAX_DEFAULT);
  }

  /** Without credentials, and with the JVM's own TLS. */
  public ClientOptions(
      List<URI> nodes, Duration attemptTimeout, Duration backoffMin, Duration backoffMax) {
    this(nodes, attemptTimeout, backoffMin, backoffMax, Credentials.NONE, Optional.empty());
  }

  /**
   * The address of a route, below the path of a node's address. If that address is one of a route
   * itself, such as a {@code remote_write} URL, only the path before the route counts.
   *
   * @param route an encoded path that starts with a slash, with or without a query
   */
  public static URI resolve(URI node, String route) {
    String path = Objects.requireNonNullElse(node.getRawPath(), "");
    String prefix = OWN_ROUTE.matcher(path.replaceAll("/+", "/")).replaceFirst("");
    return node.resolve(prefix + route);
  }

  /** A copy with these credentials. */
  public ClientOptions with(Credentials other) {
    return new ClientOptions(nodes, attemptTimeout, backoffMin, backoffMax, other, tls);
  }

  /** A copy with this TLS context. */
  public ClientOptions with(SSLContext other) {
    return new ClientOptions(
        nodes, attemptTimeout, backoffMin, backoffMax, credentials, Optional.of(other));
  }
}
