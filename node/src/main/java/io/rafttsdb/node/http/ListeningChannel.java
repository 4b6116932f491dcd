package io.rafttsdb.node.http;

import io.netty.channel.ChannelException;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts connections, and drops the queue of them when it hardly moves. On a node that is short of
 * CPU, clients and peers time out and connect again. The kernel's queue then fills with abandoned
 * requests, behind which every new one times out too.
 *
 * <p>For its event loop.
 */
final class ListeningChannel extends NioServerSocketChannel {
  /**
   * Accepted in one turn of the event loop. So many of the newest are kept when the queue is
   * dropped.
   */
  static final int BATCH = 16;

  /**
   * The queue is stuck if, for this long, it was never empty and moved by less than {@link
   * #MOVED_MIN}.
   */
  static final Duration STUCK_AFTER = Duration.ofSeconds(5);

  static final int MOVED_MIN = 256;

  static final int BACKLOG = 1024;

  private static final Logger LOG = LoggerFactory.getLogger(ListeningChannel.class);

  private final LongSupplier nanoTime;
  private final Runnable dropped;
  private final LogGate gate = new LogGate(Duration.ofMinutes(1));
  private long turnNanos;
  private long waitedNanos;
  private int moved;

  ListeningChannel(LongSupplier nanoTime, Runnable dropped) {
    this.nanoTime = nanoTime;
    this.dropped = dropped;
    config().setBacklog(BACKLOG);
  }

  /**
   * Returns 0, which ends the turn. Netty passes on what is in the list, also after an exception.
   */
  @Override
  protected int doReadMessages(List<Object> accepted) throws IOException {
    long now = nanoTime.getAsLong();
    int before = moved;
    moved = 0;
    // One pause of the process is not enough.
    waitedNanos =
        before == 0 ? 0 : waitedNanos + Math.min(now - turnNanos, STUCK_AFTER.toNanos() / 2);
    turnNanos = now;
    boolean isStuck = waitedNanos >= STUCK_AFTER.toNanos();
    int count = accept(isStuck ? BACKLOG : BATCH, accepted);
    if (count > BATCH && gate.pass()) {
      LOG.warn(
          "dropped {} connections that this node was too slow to accept; give it more CPU. At most one such line a minute is logged",
          count - BATCH);
    }
    if (!isStuck && count == BATCH && before + count < MOVED_MIN && hasMore()) {
      moved = before + count;
    }
    return 0;
  }

  /** Returns how many it took from the queue. */
  private int accept(int max, List<Object> accepted) throws IOException {
    Deque<SocketChannel> newest = new ArrayDeque<>();
    try {
      for (int count = 0; count < max; count++) {
        SocketChannel next = javaChannel().accept();
        if (next == null) {
          return count;
        }
        newest.add(next);
        if (newest.size() > BATCH) {
          dropped.run();
          newest.remove().close();
        }
      }
      return max;
    } finally {
      newest.forEach(each -> adopt(each, accepted));
    }
  }

  private void adopt(SocketChannel socket, List<Object> accepted) {
    try {
      accepted.add(new NioSocketChannel(this, socket));
    } catch (ChannelException e) {
      LOG.debug("setting up a connection failed", e); // Netty has closed it
    }
  }

  private boolean hasMore() {
    try (Selector selector = Selector.open()) {
      javaChannel().register(selector, SelectionKey.OP_ACCEPT);
      return selector.selectNow() > 0;
    } catch (IOException e) {
      return false; // no file is left for it
    }
  }
}
