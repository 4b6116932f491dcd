package io.rafttsdb.node;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.node.cluster.leaders.Resignation;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.Slow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Nodes restart in turn, while each running node gets writes that are never retried. */
@Slow
final class RollingRestartTest {

  private static final byte[] NO_BODY = {};
  private static final int SERIES = 8;

  @RegisterExtension final LoggedLines overdue = new LoggedLines(Resignation.class.getName());

  @TempDir Path directory;

  private final Queue<String> failures = new ConcurrentLinkedQueue<>();
  private final AtomicLong writes = new AtomicLong();
  private final long beginMs = System.currentTimeMillis() - Duration.ofMinutes(10).toMillis();

  @Test
  void noWriteFailsInTheDefaultCluster() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 3, "")) {
      nodes.startAll();
      for (int node = 0; node < 3; node++) {
        awaitReady(nodes, 3);
        var moved = nodes.post(node, "/api/v1/cluster/leader?to=n" + node, NO_BODY);
        assertThat(moved.statusCode()).as(moved.body()).isEqualTo(200);
        restartUnderLoad(nodes, 3, node);
      }
      assertAllAreStored(nodes);

      int leader = nodes.leader();
      nodes.stop((leader + 1) % 3);
      nodes.stop((leader + 2) % 3);
      nodes.handOverAndStop(leader);
      assertThat(overdue.all()).as("it does not wait for nodes that are gone").isEmpty();
    }
  }

  @Test
  @Nightly
  void noWriteFailsOnNodesThatLackAShard() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 4, "")) {
      nodes.startAll();
      nodes.startScaleOut("shards=2&replicas=3");
      nodes.awaitScaleOut();
      for (int shard : nodes.shards(0).routes().shards()) {
        await().atMost(LIMIT).until(() -> nodes.shards(0).holders(shard).size() == 3);
      }
      awaitReady(nodes, 4);
      for (int node = 0; node < 4; node++) {
        restartUnderLoad(nodes, 4, node);
      }
      assertAllAreStored(nodes);
    }
  }

  private void restartUnderLoad(NodesInProcess nodes, int size, int restarted) throws Exception {
    AtomicBoolean isOver = new AtomicBoolean();
    try (ExecutorService senders = Executors.newVirtualThreadPerTaskExecutor()) {
      try {
        IntStream.range(0, 2 * size)
            .filter(sender -> sender / 2 != restarted)
            .forEach(sender -> senders.execute(() -> send(nodes, sender, isOver)));
        awaitWrites();
        nodes.handOverAndStop(restarted);
        awaitWrites();
        nodes.start(restarted);
        awaitReady(nodes, size);
      } finally {
        isOver.set(true);
      }
    }
    assertThat(Set.copyOf(failures)).as("while n%d restarted", restarted).isEmpty();
  }

  private void send(NodesInProcess nodes, int sender, AtomicBoolean isOver) {
    while (!isOver.get()) {
      long timeMs = beginMs + writes.incrementAndGet();
      List<TimeSeries> series =
          IntStream.range(0, SERIES)
              .mapToObj(i -> Map.of("__name__", "m", "series", sender + "_" + i))
              .map(labels -> TimeSeries.of(labels, timeMs, 1))
              .toList();
      try {
        var reply = nodes.post(sender / 2, "/api/v1/write", RemoteWriteRequest.of(series).body());
        if (reply.statusCode() != 204) {
          failures.add("n" + sender / 2 + ": " + reply.body());
        }
      } catch (Exception e) {
        failures.add("n" + sender / 2 + ": " + e);
      }
    }
  }

  private void awaitWrites() {
    long before = writes.get();
    await().atMost(LIMIT).until(() -> writes.get() > before + 30);
  }

  private static void awaitReady(NodesInProcess nodes, int size) {
    IntStream.range(0, size)
        .forEach(node ->
            await().atMost(LIMIT).until(() -> nodes.get(node, "/-/ready").statusCode() == 200));
  }

  private void assertAllAreStored(NodesInProcess nodes) throws Exception {
    assertThat(nodes.get(0, "/api/v1/query?query=sum(count_over_time(m%5B1h%5D))").body())
        .contains(",\"" + SERIES * writes.get() + "\"]");
  }
}
