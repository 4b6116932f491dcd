package io.rafttsdb.node.http;

import io.netty.channel.ChannelException;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.EventExecutor;
import java.io.IOException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts connections, and sheds them when their queue hardly moves. On a node that is short of
 * CPU, clients and peers time out and connect again. The kernel's queue then fills with abandoned
 * requests, behind which every new one times out too.
 *
 * <p>While it sheds, it admits a few connections for each turn of all event loops, the newest
 * first. A request takes several turns, and with a whole batch in each they would outlast its
 * timeout.
 *
 * <p>For its event loop.
 */
final class ListeningChannel extends NioServerSocketChannel {
  /** Accepted in one turn of the event loop. So many of the newest are held while shedding. */
  static final int BATCH = 16;

  /** Admitted at a time while shedding. */
  static final int SMALL_BATCH = 4;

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
  private final Deque<SocketChannel> held = new ArrayDeque<>(); // the newest first
  private boolean isShedding;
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
    if (!isShedding && isStuck()) {
      isShedding = true;
      moved = 0;
      eventLoop().execute(this::admitNewest);
    }
    if (isShedding) {
      int _ = accept(BACKLOG, this::hold);
      return 0;
    }
    int before = moved;
    moved = 0;
    int count = accept(BATCH, socket -> adopt(socket, accepted::add));
    if (count == BATCH && before + count < MOVED_MIN && hasMore()) {
      moved = before + count;
    }
    return 0;
  }

  /** Call it once in a turn. */
  private boolean isStuck() {
    long now = nanoTime.getAsLong();
    // One pause of the process is not enough.
    waitedNanos =
        moved == 0 ? 0 : waitedNanos + Math.min(now - turnNanos, STUCK_AFTER.toNanos() / 2);
    turnNanos = now;
    return waitedNanos >= STUCK_AFTER.toNanos();
  }

  /** Returns how many it took from the queue. */
  private int accept(int max, Consumer<SocketChannel> taker) throws IOException {
    for (int count = 0; count < max; count++) {
      SocketChannel next = javaChannel().accept();
      if (next == null) {
        return count;
      }
      taker.accept(next);
    }
    return max;
  }

  private void hold(SocketChannel socket) {
    held.push(socket);
    if (held.size() > BATCH) {
      discard(held.removeLast());
      dropped.run();
      if (gate.pass()) {
        LOG.warn(
            "dropping connections that this node was too slow to accept; give it more CPU. At most one such line a minute is logged");
      }
    }
  }

  /** After {@link #MOVED_MIN} the queue is judged anew, since this pace may be what fills it. */
  private void admitNewest() {
    moved += SMALL_BATCH;
    isShedding = held.size() > SMALL_BATCH && moved < MOVED_MIN;
    if (isShedding) {
      afterTurnOfEach(eventLoop().parent().iterator());
    } else {
      moved = 0;
    }
    for (int left = isShedding ? SMALL_BATCH : held.size(); left > 0; left--) {
      adopt(held.pop(), pipeline()::fireChannelRead);
    }
  }

  /** A plain task for the loop that runs this could come before its sockets. */
  private void afterTurnOfEach(Iterator<EventExecutor> loops) {
    if (loops.hasNext()) {
      var _ = loops.next().schedule(() -> afterTurnOfEach(loops), 0, TimeUnit.NANOSECONDS);
    } else {
      eventLoop().execute(this::admitNewest);
    }
  }

  private void adopt(SocketChannel socket, Consumer<NioSocketChannel> taker) {
    try {
      taker.accept(new NioSocketChannel(this, socket));
    } catch (ChannelException e) {
      LOG.debug("setting up a connection failed", e); // Netty has closed it
    }
  }

  @Override
  protected void doClose() throws Exception {
    held.forEach(ListeningChannel::discard);
    held.clear();
    super.doClose();
  }

  private static void discard(SocketChannel socket) {
    try {
      socket.close();
    } catch (IOException e) {
      LOG.debug("closing a connection failed", e);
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
