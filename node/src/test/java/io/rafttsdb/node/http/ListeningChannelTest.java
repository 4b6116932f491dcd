package io.rafttsdb.node.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class ListeningChannelTest {
  private static final int BATCH = ListeningChannel.BATCH;
  private static final int FEW = ListeningChannel.SMALL_BATCH;

  private final AtomicLong nanos = new AtomicLong();
  private final AtomicInteger dropped = new AtomicInteger();
  private final ListeningChannel listening =
      new ListeningChannel(nanos::get, dropped::incrementAndGet);
  private final EventLoopGroup loops =
      new MultiThreadIoEventLoopGroup(2, NioIoHandler.newFactory());
  private final EventLoop own = loops.next();
  private final EventLoop other = loops.next();
  private final CompletableFuture<Boolean> otherMayRun = new CompletableFuture<>();
  private final List<SocketChannel> clients = new CopyOnWriteArrayList<>();

  /** While shedding. */
  private final List<SocketAddress> admitted = new CopyOnWriteArrayList<>();

  private volatile Callable<Integer> afterAdmission = () -> 0;

  @BeforeEach
  void listen() throws InterruptedException {
    listening.config().setAutoRead(false);
    listening
        .pipeline()
        .addLast(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext ctx, Object accepted) throws Exception {
                admitted.add(clientOf(accepted));
                var _ = afterAdmission.call();
              }
            });
    var _ = own.register(listening).sync();
    var _ = listening.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)).sync();
  }

  @AfterEach
  void close() throws Exception {
    for (SocketChannel client : clients) {
      client.close();
    }
    otherMayRun.complete(true);
    var _ = loops.shutdownGracefully(0, 0, TimeUnit.SECONDS).sync();
  }

  @Test
  void aStuckQueueIsDroppedExceptForTheNewest() throws Exception {
    getStuck();
    assertThat(dropped).hasValue(2 * BATCH);
    assertThat(clients.get(2 * BATCH).read(ByteBuffer.allocate(1))).isNegative();
    await().until(() -> admitted.size() == BATCH);
    assertThat(admitted).isEqualTo(newestClients(BATCH));
  }

  @Test
  void nothingMoreIsAdmittedUntilEachLoopHasHadATurn() throws Exception {
    other.execute(otherMayRun::join);
    getStuck();
    connect(FEW + 1);
    assertThat(turn(Duration.ZERO)).isEmpty();
    assertThat(turn(Duration.ZERO)).isEmpty();
    assertThat(admitted).hasSize(FEW);
    assertThat(dropped).hasValue(2 * BATCH + 1);

    otherMayRun.complete(true);
    await().until(() -> admitted.size() == FEW + BATCH);
    assertThat(admitted.subList(FEW, 2 * FEW)).isEqualTo(newestClients(FEW));
  }

  @Test
  void sheddingEndsOnceNobodyWaits() throws Exception {
    getStuck();
    await().until(() -> admitted.size() == BATCH);
    connect(2 * BATCH);
    assertThat(turn(Duration.ZERO)).hasSize(BATCH);
    assertThat(dropped).hasValue(2 * BATCH);
  }

  @Test
  void sheddingEndsOnceEnoughHaveMovedAlthoughMoreKeepComing() throws Exception {
    List<Object> accepted = new CopyOnWriteArrayList<>();
    afterAdmission =
        () -> {
          connect(1);
          return listening.doReadMessages(accepted);
        };
    getStuck();
    await().until(() -> !accepted.isEmpty());
    var _ = own.submit(() -> accepted.forEach(ListeningChannelTest::clientOf)).sync();
    assertThat(admitted).hasSizeGreaterThanOrEqualTo(ListeningChannel.MOVED_MIN);
    assertThat(dropped).hasValue(2 * BATCH);
  }

  @Test
  void closingClosesTheHeldConnections() throws Exception {
    other.execute(otherMayRun::join);
    getStuck();
    var _ = listening.close().sync();
    assertThat(clients.get(4 * BATCH).read(ByteBuffer.allocate(1))).isNegative();
  }

  @Test
  void aQueueThatMovesIsKeptAlthoughItIsNeverEmpty() throws Exception {
    connect(2 * BATCH);
    int turns = ListeningChannel.MOVED_MIN / BATCH;
    for (int i = 0; i < 2 * turns; i++) {
      connect(BATCH);
      assertThat(turn(ListeningChannel.STUCK_AFTER.dividedBy(turns))).hasSize(BATCH);
    }
    assertThat(dropped).hasValue(0);
  }

  @Test
  void aQuietTimeBetweenBurstsIsNoWait() throws Exception {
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

  private void getStuck() throws Exception {
    connect(5 * BATCH);
    assertThat(turn(ListeningChannel.STUCK_AFTER))
        .hasSize(BATCH)
        .contains(clients.getFirst().getLocalAddress());
    assertThat(turn(ListeningChannel.STUCK_AFTER)).hasSize(BATCH);
    assertThat(dropped).as("after one pause").hasValue(0);
    assertThat(turn(Duration.ZERO)).isEmpty();
  }

  private List<SocketAddress> newestClients(int count) {
    return clients.reversed().stream()
        .limit(count)
        .map(each -> each.socket().getLocalSocketAddress())
        .toList();
  }

  /** Returns the clients that one turn of the event loop accepts at once. */
  private List<SocketAddress> turn(Duration length) throws Exception {
    List<Object> accepted = new ArrayList<>();
    var _ = own.submit(() -> listening.doReadMessages(accepted)).get();
    nanos.addAndGet(length.toNanos());
    return accepted.stream().map(ListeningChannelTest::clientOf).toList();
  }

  /** Also closes the connection. */
  private static SocketAddress clientOf(Object accepted) {
    NioSocketChannel channel = (NioSocketChannel) accepted;
    SocketAddress client = channel.remoteAddress();
    channel.unsafe().closeForcibly();
    return client;
  }
}
