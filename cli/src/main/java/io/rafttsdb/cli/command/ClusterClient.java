package io.rafttsdb.cli.command;

import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_OK;
import static java.net.http.HttpRequest.BodyPublishers.noBody;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.Credentials;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.node.cluster.messages.MembersReport;
import io.rafttsdb.node.cluster.messages.StatusReport;
import io.rafttsdb.node.http.TenantCheck;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.settings.SettingsReport;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.raft.Member;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Sends a command's requests to one of the cluster's addresses, and fails over to another. */
public final class ClusterClient {

  public static final String MEMBERS = "/api/v1/cluster/members";
  public static final String SETTINGS = "/api/v1/cluster/settings";
  public static final String STATUS = "/api/v1/cluster/status";
  private static final String HEALTHY = "/-/healthy";
  private static final Duration TENANT_CHECK_LIMIT = Duration.ofSeconds(30);
  private static final Duration CONNECT_LIMIT = Duration.ofSeconds(5);
  private static final Duration ANSWER_LIMIT = Duration.ofMinutes(2);
  private static final Duration PROBE_LIMIT = Duration.ofSeconds(3);
  private static final int ANSWER_BYTES_MAX = 64 << 20;
  private static final int TRIES = 4;
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

  private final ClusterAccess access;
  private @Nullable URI chosen;
  private @Nullable StatusReport transferNode;
  private volatile boolean hasTenants;

  ClusterClient(ClusterAccess access) {
    this.access = access;
  }

  public static String memberPath(String name) {
    return MEMBERS + "/" + escaped(name);
  }

  /** Encodes a path segment or a query parameter. */
  public static String escaped(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }

  /** The address in use: the first that is ready, or else the first that answers. */
  public synchronized URI url() {
    if (chosen == null) {
      chosen = choose(access.urls());
    }
    return chosen;
  }

  private URI choose(List<URI> all) {
    if (all.size() == 1) {
      return all.getFirst();
    }
    List<URI> unready = new ArrayList<>();
    List<URI> failing = new ArrayList<>();
    for (URI each : all) {
      try {
        if (request("GET", "/-/ready")
                .asTenant(null)
                .to(each)
                .within(PROBE_LIMIT)
                .send()
                .statusCode()
            == HTTP_OK) {
          return each;
        }
        unready.add(each);
      } catch (IOException e) {
        // A TLS failure goes first: it tells the user more than a node that is down.
        failing.add(e instanceof SSLException ? 0 : failing.size(), each);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return each;
      }
    }
    return (unready.isEmpty() ? failing : unready).getFirst();
  }

  private synchronized boolean chooseOtherThan(URI unreachable) {
    chosen = null;
    return !url().equals(unreachable);
  }

  /**
   * Opens the Java client, which the caller closes. The node is probed first, because that client
   * would keep retrying, and a mistyped port should fail at once.
   */
  public RaftTsdbClient connect() throws IOException, InterruptedException {
    return connect(ClientOptions.ATTEMPT_TIMEOUT_DEFAULT);
  }

  /** Opens a Java client that waits this long for an answer before it repeats a request. */
  public RaftTsdbClient connect(Duration attemptTimeout) throws IOException, InterruptedException {
    return connect(attemptTimeout, access.actingTenant());
  }

  private RaftTsdbClient connect(Duration attemptTimeout, Optional<String> asTenant)
      throws IOException, InterruptedException {
    var _ = request("GET", HEALTHY).asTenant(null).send();
    Credentials user = access.secret().map(Credentials::bearer).orElse(Credentials.NONE);
    ClientOptions options =
        new ClientOptions(
                Stream.concat(Stream.of(url()), access.urls().stream()).distinct().toList(),
                attemptTimeout,
                ClientOptions.BACKOFF_MIN_DEFAULT,
                ClientOptions.BACKOFF_MAX_DEFAULT)
            .with(asTenant.map(user::forTenant).orElse(user));
    RaftTsdbClient client = new RaftTsdbClient(access.tls().map(options::with).orElse(options));
    try {
      client.checkTenant(TENANT_CHECK_LIMIT);
      return client;
    } catch (IOException | InterruptedException | RuntimeException e) {
      client.close();
      throw e;
    }
  }

  /** The URL of a member, with the scheme of {@code --url}. */
  public URI member(String httpAddress) {
    return URI.create(access.urls().getFirst().getScheme() + "://" + httpAddress);
  }

  public MembersReport members() throws IOException, InterruptedException {
    return request("GET", MEMBERS).send().read(MembersReport.class);
  }

  public StatusReport status() throws IOException, InterruptedException {
    return request("GET", STATUS).send().read(StatusReport.class);
  }

  public Map<String, String> settings() throws IOException, InterruptedException {
    return request("GET", SETTINGS).send().read(SettingsReport.class).settings();
  }

  /** Returns the body of a GET. Throws with the status and the error message unless it is 200. */
  public String get(String path) throws IOException, InterruptedException {
    Answer answer = request("GET", path).send();
    if (answer.statusCode() != HTTP_OK) {
      throw answer.unexpected(answer.statusCode() + ": " + answer.problem());
    }
    return answer.body();
  }

  public Request request(String method, String path) {
    return new Request(method, path);
  }

  /**
   * A request about an upload or a backup. It names the {@link #transferNode}, so that all of them
   * reach the same node, even through a load balancer.
   */
  public Request transfer(String method, String path) throws IOException, InterruptedException {
    StatusReport node = transferNode();
    return request(method, path)
        .with("node", node.incarnation() == null ? null : node.node() + "-" + node.incarnation());
  }

  public StatusReport transferNode() throws IOException, InterruptedException {
    if (transferNode == null) {
      transferNode = status();
      // A load balancer without health checks also forwards to nodes that are not ready.
      for (int tries = 1; tries < TRIES && !transferNode.ready(); tries++) {
        transferNode = status();
      }
    }
    return transferNode;
  }

  /**
   * Asks a member through the node of {@code --url}, since its own address, such as a pod's, may be
   * unreachable from here.
   *
   * @param route below the member's path, with its query. Its last segment is the member's own
   *     route
   */
  public String askMember(Member member, String method, String route)
      throws IOException, InterruptedException {
    try {
      return request(method, memberPath(member.name()) + route)
          .with("incarnation", member.incarnation())
          .send()
          .text();
    } catch (IOException e) { // the node has no cluster yet, or can't reach the member
      try {
        return request(method, "/api/v1/cluster" + route.substring(route.lastIndexOf('/')))
            .to(member(member.httpAddress()))
            .send()
            .text();
      } catch (IOException direct) {
        direct.addSuppressed(e);
        throw direct;
      }
    }
  }

  public StatusReport status(Member member) throws IOException, InterruptedException {
    return JsonRecords.read(askMember(member, "GET", "/status"), StatusReport.class);
  }

  /** An HTTP client that trusts the cluster's CAs, for many requests. The caller closes it. */
  public HttpClient newHttpClient() throws IOException {
    HttpClient.Builder client =
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(CONNECT_LIMIT);
    return access.tls().map(client::sslContext).orElse(client).build();
  }

  /**
   * The headers that say who makes a request. Throws if they name a tenant and the cluster has
   * none.
   */
  public Map<String, String> identity() throws IOException, InterruptedException {
    return identity(access.actingTenant());
  }

  private Map<String, String> identity(Optional<String> asTenant)
      throws IOException, InterruptedException {
    if (asTenant.isPresent() && !hasTenants) {
      connect(ClientOptions.ATTEMPT_TIMEOUT_DEFAULT, asTenant).close();
      hasTenants = true;
    }
    Map<String, String> headers = new HashMap<>();
    access.secret().ifPresent(secret -> headers.put("Authorization", "Bearer " + secret));
    asTenant.ifPresent(name -> headers.put(TenantCheck.HEADER, name));
    return headers;
  }

  /** A request to a node. It can be sent more than once. */
  public final class Request {

    private final String method;
    private String target;
    private @Nullable URI node;
    private BodyPublisher body = noBody();
    private String contentType = "application/octet-stream";
    private Duration limit = ANSWER_LIMIT;
    private boolean isOfNewRoute;
    private Optional<String> asTenant = access.actingTenant();

    private Request(String method, String path) {
      this.method = method;
      this.target = path;
    }

    public String method() {
      return method;
    }

    /** Addresses another node than that of {@code --url}, unless it is null. */
    public Request to(@Nullable URI other) {
      node = other;
      return this;
    }

    /** Makes the request as this tenant instead of the command's; for null, as none. */
    public Request asTenant(@Nullable String name) {
      asTenant = Optional.ofNullable(name);
      return this;
    }

    /** Appends a query parameter, unless its value is null. */
    public Request with(String name, @Nullable Object value) {
      if (value != null) {
        target += (target.contains("?") ? "&" : "?") + escaped(name) + "=" + escaped("" + value);
      }
      return this;
    }

    public Request body(BodyPublisher content) {
      body = content;
      return this;
    }

    public Request contentType(String type) {
      contentType = type;
      return this;
    }

    public Request within(Duration time) {
      limit = time;
      return this;
    }

    /** For a route that the last release lacks: a 404 then throws with advice. */
    public Request ofNewRoute() {
      isOfNewRoute = true;
      return this;
    }

    /** Returns the answer, whatever its status. */
    public Answer send() throws IOException, InterruptedException {
      try (HttpClient http = newHttpClient()) {
        return send(http);
      }
    }

    /**
     * Returns the body of an answer with status 200, and retries after a failure that may pass,
     * such as the restart of a load balancer. Use it only for a request that is safe to repeat.
     */
    public byte[] sendWithRetries(HttpClient http) throws IOException, InterruptedException {
      for (int tries = 1; ; tries++) {
        try {
          return send(http).bytes();
        } catch (Refused | TooLarge e) {
          throw e;
        } catch (IOException e) {
          if (tries == TRIES) {
            throw e;
          }
          Pause.of(RETRY_PAUSE);
        }
      }
    }

    HttpClient newHttpClient() throws IOException {
      return ClusterClient.this.newHttpClient();
    }

    /** Fails over only if it can't connect, since the node has then received nothing. */
    Answer send(HttpClient http) throws IOException, InterruptedException {
      URI asked = node == null ? url() : node;
      try {
        return exchange(http, asked);
      } catch (ConnectException | HttpConnectTimeoutException e) {
        if (node != null || !chooseOtherThan(asked)) {
          throw e;
        }
        return exchange(http, url());
      }
    }

    private Answer exchange(HttpClient http, URI asked) throws IOException, InterruptedException {
      HttpRequest.Builder request =
          HttpRequest.newBuilder(ClientOptions.resolve(asked, target))
              .timeout(limit)
              .method(method, body);
      identity(asTenant).forEach(request::header);
      if (body.contentLength() > 0) {
        request.header("Content-Type", contentType);
      }
      HttpResponse<byte[]> response =
          http.send(
              request.build(), BodyHandlers.limiting(BodyHandlers.ofByteArray(), ANSWER_BYTES_MAX));
      if (isOfNewRoute && response.statusCode() == HTTP_NOT_FOUND) {
        throw new Refused(
            "answered 404, as a node of release 0.4.0 does, which lacks this command: finish the"
                + " upgrade (docs/upgrading.md), or name an upgraded node with --url");
      }
      return new Answer(response.statusCode(), response.body());
    }
  }
}
