package io.rafttsdb.node.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2FrameLogger;
import io.netty.handler.logging.LogLevel;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** A server's streams of HTTP/2: the open ones, and totals since the start. Thread-safe. */
public final class StreamCounts {

  private final AtomicInteger open = new AtomicInteger();
  private final AtomicLong refused = new AtomicLong();
  private final AtomicLong reset = new AtomicLong();
  private final AtomicLong abortedConnections = new AtomicLong();

  StreamCounts() {}

  public int open() {
    return open.get();
  }

  public long refused() {
    return refused.get();
  }

  /** By clients. */
  public long reset() {
    return reset.get();
  }

  public long abortedConnections() {
    return abortedConnections.get();
  }

  void addAbortedConnection() {
    abortedConnections.incrementAndGet();
  }

  void addOpen(int count) {
    open.addAndGet(count);
  }

  /** Netty enforces the limits by itself, and shows the frames that result only to a logger. */
  Http2FrameLogger frameCounter() {
    return new Http2FrameLogger(LogLevel.TRACE) {
      @Override
      public boolean isEnabled() {
        return false; // headers have secrets
      }

      @Override
      public void logRstStream(
          Direction direction, ChannelHandlerContext ctx, int streamId, long errorCode) {
        if (direction == Direction.INBOUND) {
          reset.incrementAndGet();
        } else if (errorCode == Http2Error.REFUSED_STREAM.code()) {
          refused.incrementAndGet();
        }
      }

      @Override
      public void logGoAway(
          Direction direction,
          ChannelHandlerContext ctx,
          int lastStreamId,
          long errorCode,
          ByteBuf debugData) {
        // The codec also reports the writes that fail because the connection has closed.
        if (direction == Direction.OUTBOUND
            && errorCode != Http2Error.NO_ERROR.code()
            && ctx.channel().isActive()) {
          addAbortedConnection();
        }
      }
    };
  }
}
