package io.rafttsdb.node.peer;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.rafttsdb.node.http.EventLoops;
import io.rafttsdb.node.http.HttpServer;
import io.rafttsdb.node.http.PeerFilter;
import io.rafttsdb.node.http.PeerName;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpTimeoutException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP client between nodes, with pooled connections and no proxy. Each request names its
 * addressee, and a reply from anything else at that address throws {@link WrongNode}. Thread-safe.
 *
 * <p>{@link #call} is for replies of up to 4 MiB, and runs on the event loops of the node's server.
 * {@link #stream} is for longer ones, and {@link #download} for files.
 */
public final class PeerTransport implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(PeerTransport.class);

  static final Duration CONNECT_LIMIT = Duration.ofSeconds(2);

  /**
   * A call's timeout is extended by the time for which its event loop could not run, up to this
   * limit. A timeout closes connections, and making new ones would delay a loop that is short of
   * CPU even more.
   */
  public static final Duration OWN_DELAY_MAX = Duration.ofSeconds(5);

  private final @Nullable SSLContext tls;

  private final EventLoopGroup loops = HttpServer.newLoops();
  private final List<PeerConnections> connections = new ArrayList<>();

  /** Made on first use, since many nodes never stream. Guarded by this. */
  private @Nullable HttpClient streams;

  /** The last wrong-node message that was logged, to avoid repeating it. */
  private final AtomicReference<String> lastLogged = new AtomicReference<>("");

  /** Uses plain HTTP if {@code tls} is null. */
  public PeerTransport(@Nullable SSLContext tls) {
    this.tls = tls;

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
   * member's IP address must not be kept.
   */
  private static boolean mayKeepConnection(PeerAddress asked, PeerReply reply) {
    return impostor(asked, reply.header(PeerFilter.FROM), reply.status()).isEmpty();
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

  /** Whether a {@link #call} failed because the node did not answer in time. */
  public static boolean isTimeout(@Nullable Throwable failure) {
    return failure instanceof HttpTimeoutException;
  }

  private PeerConnections nearestConnections() {
    for (PeerConnections each : connections) {
      if (each.isOnThisThread()) {
        return each;
      }
    }
    return connections.get(Math.floorMod(Thread.currentThread().threadId(), connections.size()));
  }

  /**
   * Sends a request whose reply may be long, and returns once its headers have arrived. The reply
   * may take any time, as long as the peer is never silent for longer than the request's timeout.
   */
  public PeerStream stream(PeerRequest request) throws IOException, InterruptedException {
    HttpRequest.Builder builder =
        HttpRequest.newBuilder(uri(request.to(), request.target()))
            .header(PeerFilter.TO, request.to().name().toString())
            .timeout(request.timeout())
            .method(request.method(), HttpRequest.BodyPublishers.ofByteArray(request.body()));
    request.headers().forEach(builder::header);
    PeerStream stream = new PeerStream(request.timeout());
    try {
      var _ = streamClient().send(builder.build(), stream::subscriber);
      requireFrom(request.to(), stream.header(PeerFilter.FROM), stream.status());
      return stream;
    } catch (IOException | InterruptedException e) {
      stream.close();
      throw e;
    }
  }

  /**
   * Like {@link #stream}, for a request without a body. It takes a connection of its own with large
   * buffers, and so a fraction of the CPU time for each byte.
   */
  public PeerStream download(PeerRequest request) throws IOException, InterruptedException {
    Download download = new Download(request);
    try {
      nearestConnections().open(request.to().address(), download);
      PeerStream stream = download.await();
      requireFrom(request.to(), stream.header(PeerFilter.FROM), stream.status());
      return stream;
    } catch (IOException | InterruptedException e) {
      download.cancel();
      throw e;
    }
  }

  private synchronized HttpClient streamClient() throws IOException {
    if (loops.isShuttingDown()) {
      throw new IOException("this node is stopping");
    }
    if (streams == null) {
      streams =
          HttpClient.newBuilder()
              .version(HttpClient.Version.HTTP_1_1)
              .proxy(HttpClient.Builder.NO_PROXY)
              .connectTimeout(CONNECT_LIMIT)
              .followRedirects(HttpClient.Redirect.NEVER)
              .sslContext(tls == null ? trustingNobody() : tls)
              .build();
    }
    return streams;
  }

  private void requireFrom(PeerAddress asked, @Nullable String from, int status) throws WrongNode {
    Optional<String> found = impostor(asked, from, status);
    if (found.isPresent()) {
      String message = "expected " + asked + ", got " + found.get();
      // The polls report a node without a cluster. Two messages in turn would defeat the check for
      // repeats.
      boolean isReported = asked.name().member().isEmpty() && from != null && from.startsWith("- ");
      if (!isReported && !message.equals(lastLogged.getAndSet(message))) {
        // Callers only report that the node does not answer.
        if (PeerName.called(asked.name().member()).toString().equals(from)) {
          log.info("{} is running, but has not joined the cluster yet", asked);
        } else if (from != null
            && from.startsWith(asked.name().cluster() + " " + asked.name().member() + " ")) {
          log.info("{} has a new incarnation", asked);
        } else {
          log.warn("{}", message);
        }
      }
      throw new WrongNode(message, from != null && status == 503);
    }
  }

  /** Describes what answered in place of the expected node. */
  private static Optional<String> impostor(PeerAddress asked, @Nullable String from, int status) {
    if (from == null) {
      return Optional.of(status + " from a server that is not a raft-tsdb node");
    }
    try {
      PeerName answering = PeerName.parse(from);
      return asked.name().means(answering)
          ? Optional.empty()
          : Optional.of("a response from " + answering.shown());
    } catch (IllegalArgumentException e) {
      return Optional.of(FailureText.of(e));
    }
  }

  /** Later requests take new connections, and so show and check the present certificates. */
  public synchronized void reconnect() {
    connections.forEach(PeerConnections::retireAll);
    if (streams != null) {
      streams.shutdown();
      streams = null;
    }
  }

  public EventLoops loops() {
    return new EventLoops(loops);
  }

  /** Fails the requests in flight. */
  @Override
  public void close() {
    var stopped = loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    synchronized (this) {
      if (streams != null) {
        streams.shutdownNow();
      }
    }
    stopped.awaitUninterruptibly();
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
