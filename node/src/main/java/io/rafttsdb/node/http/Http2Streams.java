package io.rafttsdb.node.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.DefaultHttp2GoAwayFrame;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2FrameCodec;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2StreamFrameToHttpObjectCodec;
import io.netty.handler.codec.http2.Http2UnknownFrame;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.util.ReferenceCountUtil;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The streams of a connection that speaks HTTP/2. Each gets a {@link RequestReader}, and so passes
 * the checks and limits of any request. Where a connection of HTTP/1.1 would close after its
 * answer, this one sends GOAWAY, and closes after its last stream. Owned by the connection's event
 * loop.
 */
final class Http2Streams extends ChannelInboundHandlerAdapter {

  /** Clients learn this limit, and wait. The Collector has ten calls at a time by default. */
  static final int STREAMS_MAX = 100;

  /** In each direction; more close the connection. A reset stream no longer counts as open. */
  static final int RESETS_MAX = 200;

  private static final int RESETS_PERIOD_SECONDS = 30;

  /** Answers to pings and the like that wait for a client which does not read. */
  private static final int UNSENT_FRAMES_MAX = 1000;

  /** What a stream may have on its way. It takes no memory here, since streams never pause. */
  private static final int WINDOW_BYTES = 1 << 20;

  /** Closing while a client still sends resets the socket, and it might miss the last frames. */
  private static final Duration LINGER = Duration.ofSeconds(1);

  private final HttpServer server;
  private final Connection connection;
  private final Channel channel;
  private final StreamCounts counts;
  private int openStreams;
  private int unsentRefusals; // of closed streams
  private boolean isLeaving;

  private Http2Streams(HttpServer server, Connection connection, Channel channel) {
    this.server = server;
    this.connection = connection;
    this.channel = channel;
    this.counts = server.node.limiter().streams();
  }

  /**
   * Whether refused streams should end at once. They are not in flight, so nothing else limits how
   * many wait for the rest of their request.
   */
  static boolean areTooMany(HttpServer server) {
    return server.node.limiter().streams().open() > 2 * server.limits.requestsInFlight();
  }

  private void addHandlers() {
    channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
    ChannelInitializer<Channel> eachStream =
        new ChannelInitializer<>() {
          @Override
          protected void initChannel(Channel stream) {
            open(stream);
          }
        };
    channel
        .pipeline()
        .addLast(codec(), new UnknownFrames(), new Http2MultiplexHandler(eachStream), this);
  }

  private Http2FrameCodec codec() {
    return Http2FrameCodecBuilder.forServer()
        .initialSettings(
            new Http2Settings()
                .maxConcurrentStreams(STREAMS_MAX)
                .maxHeaderListSize(server.limits.headerBytes())
                .initialWindowSize(WINDOW_BYTES))
        .decoderEnforceMaxRstFramesPerWindow(RESETS_MAX, RESETS_PERIOD_SECONDS)
        .encoderEnforceMaxRstFramesPerWindow(RESETS_MAX, RESETS_PERIOD_SECONDS)
        .encoderEnforceMaxQueuedControlFrames(UNSENT_FRAMES_MAX)
        .validateRequiredPseudoHeaders(true)
        .decoupleCloseAndGoAway(true) // or closing the server would wait for stalled streams
        .frameLogger(counts.frameCounter())
        .build();
  }

  private void open(Channel stream) {
    openStreams++;
    counts.addOpen(1);
    RequestReader reader = new RequestReader(server, connection, stream);
    var _ = stream.closeFuture().addListener(_ -> closed(reader.refusalSent()));
    // A timer of its own, since pings and other streams restart that of the connection.
    stream.pipeline().addLast(server.idleTimer(), new Http2StreamFrameToHttpObjectCodec(true));
    server.addReader(stream, reader);
  }

  /** A stream holds its memory, and so counts, until its last frame is sent. */
  private void closed(ChannelFuture refusalSent) {
    openStreams--;
    unsentRefusals++;
    var _ =
        refusalSent.addListener(_ -> {
          unsentRefusals--;
          counts.addOpen(-1);
        });
    if (isLeaving || !connection.mayStay()) {
      leave();
    }
  }

  private void leave() {
    if (!channel.isActive()) {
      return;
    }
    if (!isLeaving) {
      isLeaving = true;
      var _ = channel.writeAndFlush(new DefaultHttp2GoAwayFrame(Http2Error.NO_ERROR));
    }
    if (openStreams == 0) {
      var _ = channel.eventLoop().schedule(this::close, LINGER.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  private void close() {
    var _ = channel.close();
  }

  /** The codec has dealt with the frames that belong to no stream. */
  @Override
  public void channelRead(ChannelHandlerContext ctx, Object frame) {
    ReferenceCountUtil.release(frame);
  }

  /** The codec always reads on, so a client that does not read could pile up refusals. */
  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    if (unsentRefusals > 0) {
      ctx.flush();
    }
    if (unsentRefusals > (areTooMany(server) ? 0 : STREAMS_MAX)) {
      connection.abort();
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event == Connection.Signal.DRAIN) {
      if (!connection.putsOffDrain()) {
        leave();
      }
    } else if (event instanceof IdleStateEvent) {
      leave();
    } else {
      ctx.fireUserEventTriggered(event);
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    Connection.fail(ctx, cause);
  }

  /**
   * Drops them. No window limits them, and a stream would queue them, and take them for progress.
   */
  private static final class UnknownFrames extends SimpleChannelInboundHandler<Http2UnknownFrame> {
    @Override
    protected void channelRead0(ChannelHandlerContext ctx, Http2UnknownFrame frame) {}
  }

  /**
   * Replaces the handlers after it, which are those of HTTP/1.1, if the first bytes of a connection
   * are the preface of HTTP/2. Either way it then leaves the pipeline.
   */
  static final class Preface extends ByteToMessageDecoder {
    private final HttpServer server;
    private final Connection connection;

    Preface(HttpServer server, Connection connection) {
      this.server = server;
      this.connection = connection;
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
      ByteBuf preface = Http2CodecUtil.connectionPrefaceBuf(); // a view that needs no release
      int length = Math.min(in.readableBytes(), preface.readableBytes());
      ChannelPipeline pipeline = ctx.pipeline();
      if (!ByteBufUtil.equals(in, in.readerIndex(), preface, preface.readerIndex(), length)) {
        pipeline.remove(this);
      } else if (length == preface.readableBytes()) {
        while (pipeline.last() != this) {
          pipeline.removeLast();
        }
        new Http2Streams(server, connection, ctx.channel()).addHandlers();
        pipeline.remove(this);
      }
    }
  }
}
