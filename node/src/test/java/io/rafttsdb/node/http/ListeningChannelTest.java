package io.rafttsdb.node.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class ListeningChannelTest {
  private static final int BATCH = ListeningChannel.BATCH;

  private final AtomicLong nanos = new AtomicLong();
  private final AtomicInteger dropped = new AtomicInteger();
  private final ListeningChannel listening =
      new ListeningChannel(nanos::get, dropped::incrementAndGet);
  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final List<SocketChannel> clients = new ArrayList<>();

  @BeforeEach
  void listen() throws InterruptedException {
    listening.config().setAutoRead(false);
    var _ = loop.register(listening).sync();
    var _ = listening.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)).sync();
  }

  @AfterEach
  void close() throws Exception {
    for (SocketChannel client : clients) {
      client.close();
    }
    var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).sync();
  }

  @Test
  void aStuckQueueIsDroppedExceptForTheNewest() throws IOException {
    connect(5 * BATCH);
    assertThat(turn(ListeningChannel.STUCK_AFTER))
        .hasSize(BATCH)
        .contains(clients.getFirst().getLocalAddress());
    assertThat(turn(ListeningChannel.STUCK_AFTER)).hasSize(BATCH);
    assertThat(dropped).as("after one pause").hasValue(0);
    assertThat(turn(Duration.ZERO)).hasSize(BATCH).contains(clients.getLast().getLocalAddress());
    assertThat(dropped).hasValue(2 * BATCH);
  }

  @Test
  void aQueueThatMovesIsKeptAlthoughItIsNeverEmpty() throws IOException {
    connect(2 * BATCH);
    int turns = ListeningChannel.MOVED_MIN / BATCH;
    for (int i = 0; i < 2 * turns; i++) {
      connect(BATCH);
      assertThat(turn(ListeningChannel.STUCK_AFTER.dividedBy(turns))).hasSize(BATCH);
    }
    assertThat(dropped).hasValue(0);
  }

  @Test
  void aQuietTimeBetweenBurstsIsNoWait() throws IOException {
    for (int burst = 0; burst < 2; burst++) {
      connect(BATCH);
      assertThat(turn(Duration.ofHours(1))).hasSize(BATCH);
    }
    connect(3 * BATCH);
    assertThat(turn(Duration.ZERO)).hasSize(BATCH);
    assertThat(dropped).hasValue(0);
  }

  private void connect(int count) throws IOException {
    for (int i = 0; i < count; i++) {
      clients.add(SocketChannel.open(listening.localAddress()));
    }
  }

  /** Returns the clients that one turn of the event loop accepts. */
  private List<SocketAddress> turn(Duration length) throws IOException {
    List<Object> accepted = new ArrayList<>();
    int _ = listening.doReadMessages(accepted);
    nanos.addAndGet(length.toNanos());
    List<SocketAddress> addresses = new ArrayList<>();
    for (Object each : accepted) {
      NioSocketChannel channel = (NioSocketChannel) each;
      addresses.add(channel.remoteAddress());
      channel.unsafe().closeForcibly();
    }
    return addresses;
  }
}
