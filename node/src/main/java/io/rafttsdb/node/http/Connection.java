package io.rafttsdb.node.http;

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
import io.rafttsdb.node.http.AccessCheck.Decision;
import io.rafttsdb.node.http.AccessCheck.Pass;
import io.rafttsdb.node.http.AccessCheck.Refusal;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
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

  private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

  /** A request that follows a reply this soon was probably waiting for it. */
  private static final long PROMPT_NANOS = Duration.ofMillis(5).toNanos();

  /** So many in a row are no accident, as a single one on a proxy's connection may be. */
  private static final int PROMPT_REQUESTS = 3;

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
  private @Nullable RequestTask reading;
  private @Nullable RequestTask running;
  private ChannelFuture refusalSent;
  private String lineStart = ""; // of the request that is arriving
  private long discardedBytes;
  private long promptRequests; // in a row

  /** Whether the client has a node's certificate; null before its first request. */
  private @Nullable Boolean hasCertificate;

  // Written by the event loop, read by any thread.
  private volatile boolean isNode;
  private volatile boolean isIdle = true;
  private volatile long idleSinceNanos;
  private volatile boolean isBackToBack;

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
    this.refusalSent = channel.newSucceededFuture();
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

  /** Any thread. */
  boolean isBackToBack() {
    return isBackToBack;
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

  /** The first bytes of a request have arrived. */
  void begins(ByteBuf bytes) {
    lineStart = QueryApiErrors.lineStart(bytes);
  }

  void refuseHead() {
    refuse(
        new Refusal(
            503, "too many requests with long URLs in flight, try again later, or use POST"));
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
      process(message);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    if (state != State.RUNNING) {
      ctx.read();
    }
  }

  private void process(Object message) {
    try {
      if (message instanceof HttpRequest request) {
        begin(request);
      }
      if (message instanceof HttpContent content) {
        take(content);
      }
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  private void begin(HttpRequest request) {
    if (state != State.IDLE) {
      return; // the connection closes after a refusal; what follows on it is dropped
    }
    if (request.decoderResult().isFailure()) {
      refuseMalformed(request.decoderResult().cause());
      return;
    }
    if (!hasPlainFraming(request)) {
      refuseMalformed(
          new IllegalArgumentException(
              "expected either a Content-Length or, in HTTP/1.1, Transfer-Encoding: chunked"));
      return;
    }
    state = State.READING;
    boolean isPrompt = idleNanos(server.node.limiter().nanoTime()) < PROMPT_NANOS;
    promptRequests = isPrompt ? promptRequests + 1 : 0;
    isBackToBack = promptRequests >= PROMPT_REQUESTS;
    isIdle = false;
    ForeignClients.translate(request); // before any check uses the path
    RequestTask task = new RequestTask(server, this, channel, request);
    reading = task;
    server.foreignClients.warn(request, task::address);
    recognize(request);
    Refusal refusal = admit(request, task);
    if (refusal != null) {
      refuse(refusal);
    } else if (HttpUtil.is100ContinueExpected(request)) {
      var _ = channel.writeAndFlush(response(100, Unpooled.EMPTY_BUFFER));
    }
  }

  /**
   * Netty accepts transfer codings that it does not decode, and then guesses where the body ends. A
   * proxy in front may guess otherwise (RFC 9112, section 6.3).
   */
  private static boolean hasPlainFraming(HttpRequest request) {
    if (!request.headers().contains(HttpHeaderNames.TRANSFER_ENCODING)) {
      return true;
    }
    List<String> codings = request.headers().getAll(HttpHeaderNames.TRANSFER_ENCODING);
    return codings.size() == 1 && codings.getFirst().equalsIgnoreCase("chunked");
  }

  /** The checks of a request's head; null if it passes them all. */
  private @Nullable Refusal admit(HttpRequest request, RequestTask task) {
    // A reader may open /query in a browser, although InfluxDB's route there is for writers.
    Access needed =
        server.router.access(request.method().name(), opensSignpost(request) ? "/" : path(request));
    task.needs(needed);
    if (hasLostTrust()) {
      return new Refusal(
          503, "the CA of this connection's certificate is no longer trusted; connect again");
    }
    Decision decision = check(request, needed, task);
    if (decision instanceof Pass pass) {
      task.comesFrom(pass);
      decision =
          server
              .node
              .tenants()
              .check(
                  pass, needed, request.headers().getAll(TenantCheck.HEADER_NAME), task::address);
    }
    if (decision instanceof Refusal refusal) {
      // A forwarding node relays this status, and its client did nothing wrong.
      return request.headers().contains(PeerFilter.TO)
          ? new Refusal(503, refusal.reason())
          : server.node.tenants().explained(refusal, path(request));
    }
    if (server.node.otherSites().refuses(request, needed, server.security != null)) {
      return OtherSites.REFUSAL;
    }
    if (server.security != null && !isNode) {
      if (needed == Access.NODES) {
        return new Refusal(403, "this path is only for nodes: it needs a node's certificate");
      }
      PeerFilter.removeNodeHeaders(request.headers());
    }
    PeerFilter filter = server.node.filter();
    if (filter != null) {
      var misdirected = filter.refusal(needed, request.headers());
      if (misdirected.isPresent()) {
        return new Refusal(503, misdirected.get().reason());
      }
    }
    if (isOnTrial && !isNode && URGENT.stream().noneMatch(request.uri()::startsWith)) {
      server.node.limiter().refuse();
      return new Refusal(503, "too many connections, try again later, or ask another node");
    }
    return task.admit((Pass) decision, needed);
  }

  /** The URI without its query. */
  static String path(HttpRequest request) {
    String uri = request.uri();
    int question = uri.indexOf('?');
    return question < 0 ? uri : uri.substring(0, question);
  }

  /** Detects a connection from another node, which is never evicted. */
  private void recognize(HttpRequest request) {
    if (server.security != null && hasCertificate == null) {
      SslHandler tls = channel.pipeline().get(SslHandler.class);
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
  private Decision check(HttpRequest request, Access needed, RequestTask task) {
    ServerSecurity security = server.security;
    if (security == null) {
      return Pass.TO_ALL;
    }
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    String authorization = tls == null ? null : authorization(request);
    Decision decision = security.access().check(needed, authorization, isNode, task.address());
    if (decision instanceof Refusal && authorization != null && needed == Access.SEND) {
      task.claims(security.access().claimedUser(authorization));
    }
    return tls == null && decision instanceof Refusal
        ? new Refusal(400, "expected HTTPS, got HTTP: use https://... instead")
        : decision;
  }

  private boolean hasLostTrust() {
    return isNode
        && server.security != null
        && !server
            .security
            .isTrusted()
            .test(channel.pipeline().get(SslHandler.class).engine().getSession());
  }

  /** Decides both the access check and the handler, which must agree. */
  boolean opensSignpost(HttpRequest request) {
    return Navigation.matches(request) && server.router.signpost(path(request)) != null;
  }

  /** The header wins, since a proxy may add it for a client that puts defaults into the URL. */
  private static @Nullable String authorization(HttpRequest request) {
    String header = request.headers().get(HttpHeaderNames.AUTHORIZATION);
    return header != null ? header : UrlCredentials.authorization(request.uri());
  }

  /** An untrusted one would have failed the handshake. */
  private static boolean showsCertificate(SslHandler tls) {
    try {
      return tls.engine().getSession().getPeerCertificates().length > 0;
    } catch (SSLPeerUnverifiedException e) {
      return false;
    }
  }

  private void take(HttpContent content) {
    if (state == State.DISCARDING) {
      discard(content);
      return;
    }
    RequestTask task = reading;
    if (task == null) {
      return;
    }
    if (content.decoderResult().isFailure()) {
      refuseMalformed(content.decoderResult().cause());
      return;
    }
    Refusal refusal = task.receive(content.content());
    if (refusal != null) {
      refuse(refusal);
      discard(content);
    } else if (content instanceof LastHttpContent) {
      state = State.RUNNING;
      reading = null;
      running = task;
      task.start();
      channel.read(); // once, to notice a disconnect; any data is queued in pipelined
    }
  }

  /** The task's answer is written; called on the event loop. */
  void answered(boolean keepAlive) {
    running = null;
    if (!keepAlive || inputEnded || !mayStay() || server.isDraining) {
      var _ = channel.close();
      return;
    }
    state = State.IDLE;
    idleSinceNanos = server.node.limiter().nanoTime();
    isIdle = true;
    while (state != State.RUNNING && !pipelined.isEmpty()) {
      process(pipelined.remove());
    }
    if (state != State.RUNNING) {
      channel.read();
    }
  }

  private void refuseMalformed(Throwable cause) {
    int status =
        switch (cause) {
          case TooLongHttpLineException e -> 414;
          case TooLongHttpHeaderException e -> 431;
          default -> 400;
        };
    refuse(new Refusal(status, "malformed request: " + cause.getMessage()));
    var _ = refusalSent.addListener(ChannelFutureListener.CLOSE);
  }

  private void refuse(Refusal refusal) {
    int status = refusal.status();
    String method = reading == null ? "" : reading.method();
    HttpReply answer = HttpReply.text(status, refusal.reason());
    if (reading != null) {
      reading.countWrite(answer);
    }
    if (reading == null
        ? QueryApiErrors.applyTo(server.router, lineStart)
        : reading.isOfQueryApi()) {
      answer = QueryApiErrors.wrap(answer);
    }
    stopReading();
    state = State.DISCARDING;
    ByteBuf bytes = Unpooled.wrappedBuffer(((HttpReply.Bytes) answer.body()).bytes());
    DefaultFullHttpResponse reply = response(status, bytes);
    reply.headers().set(HttpHeaderNames.CONTENT_TYPE, answer.contentType());
    reply.headers().set(HttpHeaderNames.CONTENT_LENGTH, bytes.readableBytes());
    reply.headers().set(HttpHeaderNames.CONNECTION, "close");
    if (status == 401) {
      reply.headers().set(HttpHeaderNames.WWW_AUTHENTICATE, "Basic realm=\"raft-tsdb\"");
    }
    if (status == 503) {
      reply.headers().set(HttpHeaderNames.RETRY_AFTER, "1");
    }
    refusalSent = channel.writeAndFlush(reply);
    server.listener.answered(
        new HttpServer.Listener.Exchange(Router.NO_ROUTE, method, status, 0, 0));
  }

  private static DefaultFullHttpResponse response(int status, ByteBuf body) {
    return new DefaultFullHttpResponse(
        HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status), body);
  }

  /**
   * Drains the request after a refusal: closing with unread bytes would reset the connection, and
   * the client might never see the reply.
   */
  private void discard(HttpContent content) {
    discardedBytes += content.content().readableBytes();
    if (content instanceof LastHttpContent || discardedBytes > DISCARDED_BYTES_MAX) {
      var _ = refusalSent.addListener(ChannelFutureListener.CLOSE);
    }
  }

  private void stopReading() {
    if (reading != null) {
      reading.releasePermits();
      reading = null;
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    stopReading();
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
      LOG.debug("connection from {} failed: {}", ctx.channel().remoteAddress(), cause.toString());
    } else {
      LOG.warn("connection from {} failed", ctx.channel().remoteAddress(), cause);
    }
    var _ = ctx.close();
  }
}
