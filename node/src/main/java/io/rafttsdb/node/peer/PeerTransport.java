package io.rafttsdb.node.peer;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.rafttsdb.node.http.EventLoops;
import io.rafttsdb.node.http.HttpServer;
import io.rafttsdb.node.http.PeerFilter;
import io.rafttsdb.node.http.PeerName;
import java.io.IOException;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP client between nodes, with pooled connections and no proxy. Each request names its
 * addressee, and a reply from anything else at that address throws {@link WrongNode}. Thread-safe.
 *
 * <p>Frequent requests use {@link #call}, on the event loops that the node's server runs on too.
 * The JDK's clients, which wake more threads, serve rare and streamed ones.
 */
public final class PeerTransport implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(PeerTransport.class);

  static final Duration CONNECT_LIMIT = Duration.ofSeconds(2);

  /** For the reply to a request without a timeout. */
  private static final Duration BODY_LIMIT = Duration.ofSeconds(30);

  private final @Nullable SSLContext tls;
  private final BooleanSupplier areAllNamed;
  private final HttpClient client;
  private final EventLoopGroup loops = HttpServer.newLoops();
  private final List<PeerConnections> connections = new ArrayList<>();

  /** The last wrong-node message that was logged, to avoid repeating it. */
  private final AtomicReference<String> lastLogged = new AtomicReference<>("");

  /**
   * Uses plain HTTP if {@code tls} is null. Once {@code areAllNamed}, a reply without a node's name
   * is rejected.
   */
  public PeerTransport(@Nullable SSLContext tls, BooleanSupplier areAllNamed) {
    this.tls = tls;
    this.areAllNamed = areAllNamed;
    HttpClient.Builder builder =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY)
            .connectTimeout(CONNECT_LIMIT)
            .followRedirects(HttpClient.Redirect.NEVER);
    this.client = builder.sslContext(tls == null ? trustingNobody() : tls).build();
    HostLookups lookups = new HostLookups();
    loops.forEach(loop -> connections.add(new PeerConnections((EventLoop) loop, tls, lookups)));
  }

  /** For plain HTTP: without a context the client would load Java's whole trust store. */
  private static SSLContext trustingNobody() {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[0], null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JVM does not support TLS", e);
    }
  }

  private URI uri(PeerAddress to, String path) {
    return URI.create((tls == null ? "http://" : "https://") + to.address() + path);
  }

  /**
   * Sends a request over a kept connection, and waits for the reply. It is never sent twice; after
   * a {@link ConnectException} it was not sent at all.
   */
  public PeerReply call(PeerRequest request) throws IOException, InterruptedException {
    return await(startCall(request));
  }

  /** Like {@link #call}, without blocking. The result completes on an event loop. */
  public CompletableFuture<PeerReply> startCall(PeerRequest request) {
    return nearestConnections()
        .call(request, reply -> mayKeepConnection(request.to(), reply))
        .thenApply(reply -> {
          try {
            requireFrom(request.to(), reply.header(PeerFilter.FROM), reply.status());
            return reply;
          } catch (WrongNode e) {
            throw new CompletionException(e);
          }
        });
  }

  /**
   * Only a new connection resolves the host name again, so one to a server that has taken over the
   * member's IP address must not be kept. Old nodes don't name themselves, but rarely fail.
   */
  private boolean mayKeepConnection(PeerAddress asked, PeerReply reply) {
    String from = reply.header(PeerFilter.FROM);
    return found(asked, from, reply.status()).isEmpty()
        && (from != null || reply.status() / 100 == 2);
  }

  /** Waits for the result of {@link #startCall}, which has its own timeout. */
  public static PeerReply await(Future<PeerReply> call) throws IOException, InterruptedException {
    try {
      return call.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
    }
  }

  /** Whether a {@link #call} that failed so has not reached the node that it was for. */
  public static boolean isUndelivered(IOException failure) {
    return failure instanceof ConnectException
        || (failure instanceof WrongNode wrong && wrong.isRefusal);
  }

  private PeerConnections nearestConnections() {
    for (PeerConnections each : connections) {
      if (each.isOnThisThread()) {
        return each;
      }
    }
    return connections.get(Math.floorMod(Thread.currentThread().threadId(), connections.size()));
  }

  /** Begins a request for {@link #send}. */
  public HttpRequest.Builder request(PeerAddress to, String path) {
    return HttpRequest.newBuilder(uri(to, path)).header(PeerFilter.TO, to.name().toString());
  }

  /**
   * Like {@link HttpClient#send}, for a request built with {@link #request}. Its timeout holds for
   * the reply's headers, and once more for the body; the connection is dropped after either.
   */
  public <T> HttpResponse<T> send(HttpRequest request, BodyHandler<T> body)
      throws IOException, InterruptedException {
    String to =
        request
            .headers()
            .firstValue(PeerFilter.TO)
            .orElseThrow(
                () -> new IllegalArgumentException(request + " does not name its target node"));
    PeerAddress asked = new PeerAddress(request.uri().getRawAuthority(), PeerName.parse(to));
    Duration limit = request.timeout().orElse(BODY_LIMIT);
    HttpResponse<T> response =
        client.send(request, headers -> new TimedBody<>(body.apply(headers), limit));
    requireFrom(
        asked, response.headers().firstValue(PeerFilter.FROM).orElse(null), response.statusCode());
    return response;
  }

  /**
   * Sends a GET on a dedicated connection, whose read timeout can tell a stalled peer from a long
   * reply. {@code settings} is applied before connecting. Returns once the reply's headers have
   * arrived.
   */
  public HttpURLConnection open(PeerAddress to, String path, Consumer<HttpURLConnection> settings)
      throws IOException {
    URI uri = uri(to, path);
    if (!(uri.toURL().openConnection(Proxy.NO_PROXY) instanceof HttpURLConnection connection)) {
      throw new IOException(uri + " is not an HTTP address");
    }
    if (tls != null && connection instanceof HttpsURLConnection secured) {
      secured.setSSLSocketFactory(tls.getSocketFactory());
    }
    connection.setInstanceFollowRedirects(false);
    connection.setRequestProperty(PeerFilter.TO, to.name().toString());
    settings.accept(connection);
    try {
      int status = connection.getResponseCode();
      requireFrom(to, connection.getHeaderField(PeerFilter.FROM), status);
      return connection;
    } catch (IOException e) {
      connection.disconnect();
      throw e;
    }
  }

  /**
   * Sends a POST and returns once the reply's headers have arrived. The reply may take any time, as
   * long as the peer is never silent for longer than {@code silenceMax}.
   */
  public PeerStream post(PeerAddress to, String path, byte[] body, Duration silenceMax)
      throws IOException, InterruptedException {
    HttpRequest request =
        request(to, path)
            .timeout(silenceMax)
            .POST(HttpRequest.BodyPublishers.ofByteArray(body))
            .build();
    PeerStream stream = new PeerStream(silenceMax);
    try {
      HttpResponse<PeerStream> response = client.send(request, stream::subscriber);
      requireFrom(to, response.headers().firstValue(PeerFilter.FROM).orElse(null), stream.status());
      return stream;
    } catch (IOException | InterruptedException e) {
      stream.close();
      throw e;
    }
  }

  private void requireFrom(PeerAddress asked, @Nullable String from, int status) throws WrongNode {
    String found = found(asked, from, status);
    if (!found.isEmpty()) {
      String message = "expected " + asked + ", got " + found;
      if (!message.equals(lastLogged.getAndSet(message))) {
        // Callers only report that the node does not answer.
        if (PeerName.called(asked.name().member()).toString().equals(from)) {
          log.info("{} is running, but has not joined the cluster yet", asked);
        } else {
          log.warn("{}", message);
        }
      }
      throw new WrongNode(message, from != null && status == 503);
    }
  }

  /** Describes what answered in place of the expected node; empty if it was that node. */
  private String found(PeerAddress asked, @Nullable String from, int status) {
    if (from == null) {
      return areAllNamed.getAsBoolean()
          ? status + " from a server that is not a raft-tsdb node"
          : "";
    }
    try {
      PeerName answering = PeerName.parse(from);
      return asked.name().means(answering) ? "" : "a response from " + answering.shown();
    } catch (IllegalArgumentException e) {
      return String.valueOf(e.getMessage());
    }
  }

  public EventLoops loops() {
    return new EventLoops(loops);
  }

  /** Fails the requests in flight. */
  @Override
  public void close() {
    client.shutdownNow();
    loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
  }

  /** The reply came from another node than expected, or from something else, such as a proxy. */
  public static final class WrongNode extends IOException {
    private static final long serialVersionUID = 1L;

    /** Whether another node has refused the request. A proxy may have delivered it. */
    private final boolean isRefusal;

    WrongNode(String message, boolean isRefusal) {
      super(message);
      this.isRefusal = isRefusal;
    }
  }
}
