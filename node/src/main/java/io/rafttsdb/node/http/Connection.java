package io.rafttsdb.node.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.util.ReferenceCountUtil;
import io.rafttsdb.node.http.ServerSecurity.AccessCheck.Decision;
import io.rafttsdb.node.http.ServerSecurity.AccessCheck.Pass;
import io.rafttsdb.node.http.ServerSecurity.AccessCheck.Refusal;
import io.rafttsdb.node.http.ServerSecurity.UserLabel;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection: reads one request at a time, hands it to a virtual thread, and reads nothing more
 * until it is answered, so that pipelined requests wait in the client's socket buffer. Owned by the
 * connection's event loop.
 *
 * <pre>
 *   IDLE       --head-->            READING
 *   READING    --last byte-->       RUNNING
 *   IDLE, READING --refused early--> DISCARDING (the answer is sent, the rest of the request is dropped)
 *   RUNNING    --answered-->        IDLE, or closed
 *   DISCARDING --last byte or too many--> closed
 * </pre>
 */
final class Connection extends ChannelInboundHandlerAdapter {

  enum Signal {
    /** An idle connection closes now, any other one after its answer. */
    DRAIN
  }

  /** How much of a refused request is drained before the connection is closed. */
  private static final long DISCARDED_BYTES_MAX = 64L << 20;

  private static final int BODY_BYTES_FIRST = 64 << 10;
  private static final byte[] NO_BODY = new byte[0];
  private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

  private static final String PREFIX = "/prometheus";

  private enum State {
    IDLE,
    READING,
    RUNNING,
    DISCARDING
  }

  /** Paths for monitoring and administration, served even when the connection limit is reached. */
  private static final List<String> URGENT = List.of("/-/", "/metrics", "/api/v1/cluster/");

  private final HttpServer server;
  private final Channel channel;
  // Messages from the last socket read while a request runs; nothing more is read until it ends.
  private final ArrayDeque<Object> pipelined = new ArrayDeque<>();
  private State state = State.IDLE;
  private @Nullable HttpRequest head;
  private @Nullable UserLabel userLabel; // of the request being read
  private boolean counted;
  private byte[] body = NO_BODY;
  private int bodyLength;
  private @Nullable RequestTask running;
  private @Nullable ChannelFuture refusal;
  private long discardedBytes;

  /** Whether the client has a node's certificate; null before its first request. */
  private @Nullable Boolean hasCertificate;

  // Written by the event loop, read by any thread.
  private volatile boolean isNode;
  private volatile boolean isIdle = true;
  private volatile long idleSinceNanos;

  /** Evicted for a newer connection: closes after the current reply. Written by any thread. */
  private volatile boolean isEvicted;

  /** It had a long request line, whose memory is freed only when the connection closes. */
  private volatile boolean endsAfterAnswer;

  /** Accepted over the limit: stays open only if it turns out to come from a node. */
  private volatile boolean isOnTrial;

  /** The client has closed its side, and may still read. */
  private boolean inputEnded;

  Connection(HttpServer server, Channel channel) {
    this.server = server;
    this.channel = channel;
    this.idleSinceNanos = server.node.limiter().nanoTime();
  }

  boolean enter(ConnectionLimiter limiter) {
    ConnectionLimiter.Place place = limiter.enter(this);
    if (place == ConnectionLimiter.Place.NONE) {
      return false;
    }
    isOnTrial = place == ConnectionLimiter.Place.ON_TRIAL;
    var _ = channel.closeFuture().addListener(closed -> limiter.leave(this));
    return true;
  }

  /** How long the connection has been idle; negative during a request. Any thread. */
  long idleNanos(long now) {
    return isIdle ? now - idleSinceNanos : -1;
  }

  /** Closes the connection, now or after the current reply. Any thread. */
  void evict() {
    isEvicted = true;
    channel.pipeline().fireUserEventTriggered(Signal.DRAIN);
  }

  /** On any thread. */
  boolean isNode() {
    return isNode;
  }

  /** Whether the connection may stay open after a reply. Any thread. */
  boolean mayStay() {
    return !endsAfterAnswer && (isNode || (!isOnTrial && !isEvicted));
  }

  /** Whether the next bytes belong to a request line or headers. */
  boolean awaitsHead() {
    return state == State.IDLE;
  }

  void endAfterAnswer() {
    endsAfterAnswer = true;
  }

  void refuseHead() {
    ChannelHandlerContext ctx = channel.pipeline().context(this);
    refuse(ctx, 503, "too many requests with long URLs in flight, try again later, or by POST");
  }

  @Override
  public void channelActive(ChannelHandlerContext ctx) {
    ctx.read();
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    if (state == State.RUNNING) {
      pipelined.add(message);
    } else {
      process(ctx, message);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    if (state != State.RUNNING) {
      ctx.read();
    }
  }

  private void process(ChannelHandlerContext ctx, Object message) {
    try {
      if (message instanceof HttpRequest request) {
        begin(ctx, request);
      }
      if (message instanceof HttpContent content) {
        take(ctx, content);
      }
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  private void begin(ChannelHandlerContext ctx, HttpRequest request) {
    if (state != State.IDLE) {
      return; // the connection closes after a refusal; what follows on it is dropped
    }
    if (request.decoderResult().isFailure()) {
      refuseMalformed(ctx, request.decoderResult().cause());
      return;
    }
    state = State.READING;
    isIdle = false;
    head = request;
    var _ = request.setUri(withoutPrefix(request.uri())); // before any check uses the path
    recognize(ctx, request);
    switch (check(ctx, request)) {
      case Pass(UserLabel label) -> userLabel = label;
      case Refusal(int answer, String reason) -> {
        // A forwarding node relays this status, and its client did nothing wrong.
        int status = request.headers().contains(PeerFilter.TO) ? 503 : answer;
        refuse(ctx, status, reason);
        return;
      }
    }
    String stranger = notForThisNode(request);
    if (stranger != null) {
      refuse(ctx, 503, stranger);
      return;
    }
    if (isOnTrial && !isNode && URGENT.stream().noneMatch(request.uri()::startsWith)) {
      server.node.limiter().refuse();
      refuse(ctx, 503, "too many connections, try again later, or ask another node");
      return;
    }
    // Probes bypass the limit: a failed one would cause a restart and make an overload worse.
    counted = !request.uri().startsWith("/-/");
    if (counted && !server.requests.tryAcquire()) {
      counted = false;
      refuse(ctx, 503, "too many requests in flight, try again later");
      return;
    }
    long length = HttpUtil.getContentLength(request, 0L);
    if (length > server.limits.bodyBytes()) {
      refuseBody(ctx, length + " bytes");
      return;
    }
    body = length == 0 ? NO_BODY : new byte[(int) Math.min(length, BODY_BYTES_FIRST)];
    if (HttpUtil.is100ContinueExpected(request)) {
      var _ =
          ctx.writeAndFlush(
              new DefaultFullHttpResponse(
                  HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE, Unpooled.EMPTY_BUFFER));
    }
  }

  private @Nullable String notForThisNode(HttpRequest request) {
    PeerFilter filter = server.node.filter();
    return filter == null ? null : filter.refusal(path(request), request.headers());
  }

  /**
   * Mimir serves the Prometheus API under this prefix; accepting it lets clients set up for Mimir
   * work.
   */
  private static String withoutPrefix(String uri) {
    if (!uri.startsWith(PREFIX)) {
      return uri;
    }
    String rest = uri.substring(PREFIX.length());
    if (rest.isEmpty() || rest.startsWith("?")) {
      return "/" + rest;
    }
    return rest.startsWith("/") ? rest : uri;
  }

  /** The URI without its query. */
  static String path(HttpRequest request) {
    String uri = request.uri();
    int question = uri.indexOf('?');
    return question < 0 ? uri : uri.substring(0, question);
  }

  /** Detects a connection from another node, which is never evicted. */
  private void recognize(ChannelHandlerContext ctx, HttpRequest request) {
    if (server.access != null && hasCertificate == null) {
      SslHandler tls = ctx.pipeline().get(SslHandler.class);
      hasCertificate = tls != null && showsCertificate(tls);
    }
    boolean isOfNode =
        hasCertificate == null ? PeerFilter.isOfNode(request.headers()) : hasCertificate;
    if (isOfNode && !isNode && channel.isOpen()) {
      isNode = true;
      server.node.limiter().foundNode(this);
    }
  }

  /**
   * On a secured server, plain HTTP reaches only the public endpoints, such as container probes.
   */
  private Decision check(ChannelHandlerContext ctx, HttpRequest request) {
    ServerSecurity.AccessCheck access = server.access;
    if (access == null) {
      return Pass.TO_ALL;
    }
    SslHandler tls = ctx.pipeline().get(SslHandler.class);
    String authorization =
        tls == null ? null : request.headers().get(HttpHeaderNames.AUTHORIZATION);
    Decision decision = access.check(request.method().name(), path(request), authorization, isNode);
    return tls == null && decision instanceof Refusal
        ? new Refusal(400, "expected HTTPS, got HTTP: ask https://... instead")
        : decision;
  }

  /** Any certificate seen here is trusted: an untrusted one fails the handshake. */
  private static boolean showsCertificate(SslHandler tls) {
    try {
      return tls.engine().getSession().getPeerCertificates().length > 0;
    } catch (SSLPeerUnverifiedException e) {
      return false;
    }
  }

  private void take(ChannelHandlerContext ctx, HttpContent content) {
    if (state == State.DISCARDING) {
      discard(ctx, content);
      return;
    }
    if (state != State.READING) {
      return;
    }
    if (content.decoderResult().isFailure()) {
      refuseMalformed(ctx, content.decoderResult().cause());
      return;
    }
    ByteBuf bytes = content.content();
    int more = bytes.readableBytes();
    if (more > server.limits.bodyBytes() - bodyLength) {
      refuseBody(ctx, "more");
    } else if (!server.bodyBytes.tryAcquire(more)) {
      refuse(ctx, 503, "too many bytes of requests in flight, try again later");
    } else {
      if (bodyLength + more > body.length) {
        body = Arrays.copyOf(body, grown(bodyLength + more));
      }
      bytes.readBytes(body, bodyLength, more);
      bodyLength += more;
      if (content instanceof LastHttpContent) {
        run(ctx);
      }
      return;
    }
    discard(ctx, content);
  }

  /** Twice what is needed, but not beyond what the head announced or the limit allows. */
  private int grown(int needed) {
    HttpRequest request = head;
    long announced = request == null ? -1 : HttpUtil.getContentLength(request, -1L);
    long size = Math.min((long) needed * 2, server.limits.bodyBytes());
    return (int) Math.max(needed, announced < needed ? size : Math.min(size, announced));
  }

  private void run(ChannelHandlerContext ctx) {
    HttpRequest request = head;
    if (request == null) {
      throw new IllegalStateException("a request ended that had not begun");
    }
    byte[] whole = bodyLength == body.length ? body : Arrays.copyOf(body, bodyLength);
    RequestTask task =
        new RequestTask(server, this, ctx.channel(), request, whole, counted, userLabel);
    state = State.RUNNING;
    running = task;
    head = null;
    body = NO_BODY;
    bodyLength = 0;
    counted = false; // the task releases the permits
    (task.computes() ? server.computing : server.threads).execute(task);
    ctx.read(); // once, to notice a disconnect; any data is queued in pipelined
  }

  /** The task's answer is written; called on the event loop. */
  void answered(ChannelHandlerContext ctx, boolean keepAlive) {
    running = null;
    if (!keepAlive || inputEnded || !mayStay() || server.isDraining) {
      var _ = ctx.close();
      return;
    }
    state = State.IDLE;
    idleSinceNanos = server.node.limiter().nanoTime();
    isIdle = true;
    while (state != State.RUNNING && !pipelined.isEmpty()) {
      process(ctx, pipelined.remove());
    }
    if (state != State.RUNNING) {
      ctx.read();
    }
  }

  private void refuseBody(ChannelHandlerContext ctx, String found) {
    refuse(
        ctx,
        413,
        "request body too large: expected at most "
            + server.limits.bodyBytes()
            + " bytes, got "
            + found);
  }

  private void refuseMalformed(ChannelHandlerContext ctx, Throwable cause) {
    int status =
        switch (cause) {
          case TooLongHttpLineException e -> 414;
          case TooLongHttpHeaderException e -> 431;
          default -> 400;
        };
    refuse(ctx, status, "malformed request: " + cause.getMessage());
    close(refusal, ctx);
  }

  private void refuse(ChannelHandlerContext ctx, int status, String text) {
    HttpRequest request = head;
    String method = request == null ? "" : request.method().name();
    releaseRequest();
    state = State.DISCARDING;
    ByteBuf bytes = Unpooled.copiedBuffer(text + "\n", UTF_8);
    DefaultFullHttpResponse reply =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status), bytes);
    reply.headers().set(HttpHeaderNames.CONTENT_TYPE, HttpReply.TEXT);
    reply.headers().set(HttpHeaderNames.CONTENT_LENGTH, bytes.readableBytes());
    reply.headers().set(HttpHeaderNames.CONNECTION, "close");
    if (status == 401) {
      reply.headers().set(HttpHeaderNames.WWW_AUTHENTICATE, "Basic realm=\"raft-tsdb\"");
    }
    if (status == 503) {
      reply.headers().set(HttpHeaderNames.RETRY_AFTER, "1");
    }
    refusal = ctx.writeAndFlush(reply);
    server.listener.answered(
        new HttpServer.Listener.Exchange(Router.NO_ROUTE, method, status, 0, bodyLength));
  }

  /**
   * Drains the request after a refusal: closing with unread bytes would reset the connection, and
   * the client might never see the reply.
   */
  private void discard(ChannelHandlerContext ctx, HttpContent content) {
    discardedBytes += content.content().readableBytes();
    if (content instanceof LastHttpContent || discardedBytes > DISCARDED_BYTES_MAX) {
      close(refusal, ctx);
    }
  }

  private static void close(@Nullable ChannelFuture after, ChannelHandlerContext ctx) {
    if (after == null) {
      var _ = ctx.close();
    } else {
      var _ = after.addListener(ChannelFutureListener.CLOSE);
    }
  }

  private void releaseRequest() {
    if (counted) {
      server.requests.release();
      counted = false;
    }
    server.bodyBytes.release(bodyLength);
    head = null;
    body = NO_BODY;
    bodyLength = 0;
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    releaseRequest();
    peerGone();
    pipelined.forEach(ReferenceCountUtil::release);
    pipelined.clear();
    ctx.fireChannelInactive();
  }

  private void peerGone() {
    RequestTask task = running;
    if (task != null) {
      task.peerGone();
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event == Signal.DRAIN) {
      if (state == State.IDLE) {
        var _ = ctx.close();
      }
    } else if (event == ChannelInputShutdownEvent.INSTANCE) {
      inputEnded = true;
      if (state == State.RUNNING) {
        peerGone();
      } else {
        var _ = ctx.close();
      }
    } else if (event instanceof IdleStateEvent) {
      RequestTask task = running;
      if (task == null || task.isReplyingFor(server.limits.idle())) {
        var _ = ctx.close();
      }
    } else {
      ctx.fireUserEventTriggered(event);
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    if (cause instanceof IOException || cause.getCause() instanceof SSLException) {
      LOG.debug("connection of {} failed: {}", ctx.channel().remoteAddress(), cause.toString());
    } else {
      LOG.warn("connection of {} failed", ctx.channel().remoteAddress(), cause);
    }
    var _ = ctx.close();
  }
}
