package io.rafttsdb.node.http;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelPromise;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.rafttsdb.node.http.HttpRequest.Parameters;
import io.rafttsdb.node.http.ServerSecurity.UserLabel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles one fully received request on its own thread. The thread does not wait for the reply's
 * last bytes; the connection continues as soon as they are written.
 */
final class RequestTask implements Runnable, HttpRequest.Client {
  private static final Logger LOG = LoggerFactory.getLogger(RequestTask.class);

  private static final byte[] NO_BYTES = new byte[0];

  private final HttpServer server;
  private final Connection connection;
  private final Channel channel;
  private final io.netty.handler.codec.http.HttpRequest head;
  private final byte[] body;
  private final boolean counted;
  private final @Nullable UserLabel userLabel;
  private final Router.@Nullable Route route;
  private volatile long replyingSinceNanos;
  private volatile boolean replying;
  private String pattern = Router.NO_ROUTE;

  // Guarded by this.
  private @Nullable Runnable whenGone;
  private boolean gone;

  RequestTask(
      HttpServer server,
      Connection connection,
      Channel channel,
      io.netty.handler.codec.http.HttpRequest head,
      byte[] body,
      boolean counted,
      @Nullable UserLabel userLabel) {
    this.server = server;
    this.connection = connection;
    this.channel = channel;
    this.head = head;
    this.body = body;
    this.counted = counted;
    this.userLabel = userLabel;
    this.route = server.router.find(Connection.path(head));
  }

  /** Whether the handler is CPU-bound and should get a platform thread. */
  boolean computes() {
    Router.Handler handler = route == null ? null : route.handler(head.method().name());
    return handler != null && handler.computes();
  }

  /**
   * Whether the handler returned at least this long ago, so that a stall is the client's fault.
   * Before that, an idle connection was only waiting for the handler.
   */
  boolean isReplyingFor(Duration time) {
    return replying && System.nanoTime() - replyingSinceNanos >= time.toNanos();
  }

  synchronized void peerGone() {
    gone = true;
    if (whenGone != null) {
      whenGone.run();
    }
  }

  @Override
  public synchronized void whenGone(Runnable action) {
    whenGone = action;
    if (gone) {
      action.run();
    }
  }

  @Override
  public String address() {
    return channel.remoteAddress() instanceof InetSocketAddress peer && !peer.isUnresolved()
        ? peer.getAddress().getHostAddress()
        : "";
  }

  @Override
  public void run() {
    long start = System.nanoTime();
    String method = head.method().name();
    ReplySender sender =
        new ReplySender(channel, head.protocolVersion(), acceptsGzip(), method.equals("HEAD"));
    Runnable afterwards = null;
    try {
      HttpReply reply = reply(method);
      afterwards = reply.afterwards();
      boolean keepAlive = HttpUtil.isKeepAlive(head) && mayStay(reply) && hasLength(reply);
      replyingSinceNanos = System.nanoTime();
      replying = true;
      Runnable release = afterwards;
      // The listener runs on the thread that completes the promise: the event loop, which saves
      // another wake-up, or this thread if the event loop has shut down.
      ChannelPromise sent = new DefaultChannelPromise(channel, ImmediateEventExecutor.INSTANCE);
      var _ =
          sent.addListener(
              _ -> end(release, sender.status(), start, keepAlive && sent.isSuccess()));
      sender.send(reply, keepAlive, sent);
      return;
    } catch (IOException e) {
      LOG.debug("answer to {} {} not sent: {}", method, head.uri(), e.toString());
    } catch (RuntimeException | Error e) {
      LOG.error("answer to {} {} not sent", method, head.uri(), e);
    } finally {
      forgetClient();
    }
    end(afterwards, sender.status(), start, false);
  }

  /** The thread moves on to other requests and must no longer be interrupted for this one. */
  private synchronized void forgetClient() {
    whenGone = null;
  }

  /** Releases the request's resources. Any thread. */
  private void end(@Nullable Runnable afterwards, int status, long startNanos, boolean keepAlive) {
    try {
      if (afterwards != null) {
        afterwards.run();
      }
      server.bodyBytes.release(body.length);
      if (counted) {
        server.requests.release();
      }
      notifyListener(head.method().name(), status, System.nanoTime() - startNanos);
    } finally {
      finish(keepAlive); // whatever happens, the connection goes on or ends
    }
  }

  /**
   * Whether to keep the connection alive. If this node can't serve, a refused client is
   * disconnected, because a load balancer or DNS picks a node per connection. Other nodes pick
   * their peer themselves.
   */
  private boolean mayStay(HttpReply reply) {
    return !server.isDraining
        && connection.mayStay()
        && (reply.status() != 503
            || connection.isNode()
            || !server.node.isElsewhereBetter().getAsBoolean());
  }

  private boolean hasLength(HttpReply reply) {
    return !ReplySender.isOld(head.protocolVersion())
        || !(reply.body() instanceof HttpReply.Streamed);
  }

  private void notifyListener(String method, int status, long nanos) {
    server.listener.answered(
        new HttpServer.Listener.Exchange(pattern, method, status, nanos, body.length));
  }

  private void finish(boolean keepAlive) {
    ChannelHandlerContext context = channel.pipeline().context(connection);
    if (context == null) {
      return; // closed meanwhile
    }
    try {
      if (context.executor().inEventLoop()) {
        connection.answered(context, keepAlive);
      } else {
        context.executor().execute(() -> connection.answered(context, keepAlive));
      }
    } catch (RejectedExecutionException e) {
      LOG.debug("connection ended before the server did: {}", e.toString());
    }
  }

  private HttpReply reply(String method) {
    if (route == null) {
      return isPreflight(method)
          ? withCors(HttpReply.noContent())
          : HttpReply.text(404, "404 page not found");
    }
    try {
      Map<String, String> segments = route.named(Connection.path(head));
      pattern = route.pattern();
      Router.Handler handler = route.handler(method);
      return handler == null
          ? wrongMethod(method).withHeader("Allow", route.allow())
          : withCors(handle(handler, request(method, handler, segments)));
    } catch (IllegalArgumentException e) {
      return HttpReply.text(400, "malformed request: " + e.getMessage());
    }
  }

  private HttpReply wrongMethod(String method) {
    if (isPreflight(method)) {
      return withCors(HttpReply.noContent());
    }
    return method.equals("OPTIONS")
        ? HttpReply.of(200, "", NO_BYTES)
        : HttpReply.text(405, "Method Not Allowed");
  }

  private HttpRequest request(String method, Router.Handler handler, Map<String, String> segments) {
    Map<String, String> headers = new HashMap<>();
    for (Map.Entry<String, String> header : head.headers()) {
      headers.merge(
          header.getKey().toLowerCase(Locale.ROOT), header.getValue(), (a, b) -> a + ", " + b);
    }
    String path = Connection.path(head);
    String query = path.equals(head.uri()) ? "" : head.uri().substring(path.length() + 1);
    boolean isForm = handler.takesForms() && Parameters.isForm(head.headers());
    Map<String, List<String>> parameters = Parameters.of(query, isForm ? body : NO_BYTES);
    String handled = method.equals("HEAD") ? "GET" : method;
    return new HttpRequest(handled, path, parameters, headers, segments, body, this, userLabel);
  }

  private HttpReply handle(Router.Handler handler, HttpRequest request) {
    try {
      return handler.handle(request);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return HttpReply.unavailable("the server is closing");
    } catch (Exception | Error e) {
      LOG.error("{} {} failed", request.method(), request.path(), e);
      return HttpReply.text(500, e.toString());
    }
  }

  private boolean acceptsGzip() {
    String accepted = head.headers().get(HttpHeaderNames.ACCEPT_ENCODING);
    if (accepted == null) {
      return false;
    }
    for (String coding : accepted.toLowerCase(Locale.ROOT).split(",", -1)) {
      String[] parts = coding.trim().split(";", 2);
      if (parts[0].trim().equals("gzip")) {
        return parts.length < 2 || !parts[1].trim().matches("q=0(\\.0*)?");
      }
    }
    return false;
  }

  /** Whether this is a CORS preflight, which is answered for any API path. */
  private boolean isPreflight(String method) {
    return method.equals("OPTIONS") && isApiRequest();
  }

  private boolean isApiRequest() {
    return head.uri().startsWith("/api/");
  }

  /** Adds the same CORS headers as Prometheus. */
  private HttpReply withCors(HttpReply reply) {
    if (!isApiRequest()) {
      return reply;
    }
    HttpReply varied = reply.withHeader("Vary", "Origin");
    String origin = head.headers().get(HttpHeaderNames.ORIGIN);
    if (origin == null) {
      return varied;
    }
    return varied
        .withHeader("Access-Control-Allow-Headers", "Accept, Authorization, Content-Type, Origin")
        .withHeader("Access-Control-Allow-Methods", "GET, POST, OPTIONS")
        .withHeader("Access-Control-Allow-Origin", origin)
        .withHeader("Access-Control-Expose-Headers", "Date");
  }
}
