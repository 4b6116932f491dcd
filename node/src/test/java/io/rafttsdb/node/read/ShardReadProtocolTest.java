package io.rafttsdb.node.read;

import static io.rafttsdb.node.read.ServedShard.SELECT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.admission.PooledBudget;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpServer;
import io.rafttsdb.node.http.PeerFilter;
import io.rafttsdb.node.http.PeerName;
import io.rafttsdb.node.http.PlainServer;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.SampleChanges.Mark;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.testing.Slow;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One node reads another's shard over HTTP. */
@Slow
final class ShardReadProtocolTest {

  private final PeerTransport transport = new PeerTransport(null);
  private final ShardReadClient client = new ShardReadClient(transport);
  private final List<HttpServer> servers = new ArrayList<>();

  @AfterEach
  void stop() {
    transport.close();
    servers.forEach(HttpServer::close);
  }

  private PeerAddress serve(Consumer<Router.Builder> routes) throws IOException {
    Router.Builder router = Router.builder();
    routes.accept(router);
    servers.add(
        PlainServer.start(
            router.build(), null, new PeerFilter(() -> PeerName.called("other"), _ -> {})));
    return new PeerAddress(
        "localhost:" + servers.getLast().address().getPort(), PeerName.called("other"));
  }

  private <T> ShardAnswer<T> ask(PeerAddress node, Question<T> question)
      throws ReplicaMiss, InterruptedException {
    return client.ask(node, ServedShard.target(ServedShard.NUMBER), question);
  }

  private ShardAnswer<SelectedSeries> select(PeerAddress node, RequestBudget budget)
      throws ReplicaMiss, InterruptedException {
    return ask(node, new Question<>(SELECT, null, null, budget));
  }

  private ShardSet only(PeerAddress node) {
    ShardSource source =
        new ShardSource() {
          @Override
          public int shard() {
            return ServedShard.NUMBER;
          }

          @Override
          public @Nullable ShardReader local() {
            return null;
          }

          @Override
          public boolean isExpectedHere() {
            return false;
          }

          @Override
          public <T> ShardAnswer<T> ask(Question<T> question)
              throws ApiError, InterruptedException {
            try {
              return ShardReadProtocolTest.this.ask(node, question);
            } catch (ReplicaMiss e) {
              throw ApiError.unavailable(e.getMessage());
            }
          }
        };
    return new ShardSet(new ShardSet.FixedHome(new Shard()), List.of(source));
  }

  /** No release knows one {@link ReadFrom} inside another, so it stands for a newer operation. */
  @Test
  void anUnknownOperationIsRefusedWithTheAdviceToUpgrade() throws Exception {
    PeerAddress node = serve(new ServedShard(1, 1).server::register);
    var newer = new ReadFrom<>(Long.MIN_VALUE, new ReadFrom<>(Long.MIN_VALUE, SELECT));

    assertThatThrownBy(() -> ask(node, new Question<>(newer, null, null, RequestBudget.UNLIMITED)))
        .isInstanceOf(ReplicaMiss.class)
        .hasMessageContaining("earlier release, and must be upgraded");
  }

  @Test
  void aStreamThatIsCutBetweenFramesIsAnError() throws Exception {
    var whole = new ReadFrom<>(Long.MIN_VALUE, SELECT);
    byte[] frames = new ServedShard(100, 100).frames(ServedShard.request(whole));
    AtomicInteger sent = new AtomicInteger();
    PeerAddress node =
        serve(router ->
            router.postData(
                ShardReadServer.PATH,
                Access.ANYONE,
                _ -> HttpReply.of(200, HttpReply.BINARY, Arrays.copyOf(frames, sent.get()))));
    try (PooledBudget budget = ServedShard.budget(8 << 20)) {
      var question = new Question<>(whole, null, null, budget);
      int cuts = 0;
      for (; sent.get() < frames.length; cuts++) {
        assertThatThrownBy(() -> ask(node, question)).isInstanceOf(ReplicaMiss.class);
        assertThatThrownBy(() -> streamedSeries(node, budget))
            .isInstanceOf(ApiError.Unchecked.class);
        assertThat(budget.memory().usedBytes()).isZero();
        sent.addAndGet(FrameOutput.HEADER_BYTES + ByteBuffer.wrap(frames).getShort(sent.get() + 1));
      }
      assertThat(cuts).isGreaterThan(4);
      assertThat(ask(node, question).result().value().series().getFirst()).hasSize(100);
      assertThat(streamedSeries(node, budget)).isEqualTo(100);
    }
  }

  private int streamedSeries(PeerAddress node, RequestBudget budget) throws IOException {
    AtomicInteger count = new AtomicInteger();
    try (ShardSeriesMerge merge = ShardSeriesMerge.open(only(node), SELECT, null, budget)) {
      merge.forEach((_, _) -> count.incrementAndGet());
    }
    return count.get();
  }

  @Test
  void keptChunksAreChargedAndStreamedOnesAreNotKept() throws Exception {
    ServedShard served = new ServedShard(400, 1_000); // 3 MB of chunks
    PeerAddress node = serve(served.server::register);
    try (PooledBudget budget = ServedShard.budget(1 << 20)) {
      assertThatThrownBy(() -> select(node, budget))
          .isInstanceOfSatisfying(
              MemoryRefused.class,
              e -> assertThat(e.kind()).isEqualTo(MemoryRefused.Kind.TOO_LARGE));
      assertThat(streamedSeries(node, budget)).isEqualTo(400);
      assertThat(budget.memory().usedBytes()).isZero();
    }
    await().until(() -> served.pool.numbers().takenBytes() == 0);
  }

  @Test
  void twoNodesWithFullPoolsDoNotWaitForEachOther() throws Exception {
    List<ServedShard> both = List.of(new ServedShard(1, 1), new ServedShard(2, 1));
    List<PooledBudget> queries = new ArrayList<>();
    for (ServedShard each : both) {
      queries.add(
          new PooledBudget(
              each.pool.take(Long.MAX_VALUE, Duration.ZERO),
              Deadline.after(Duration.ofMinutes(1))));
    }
    for (int i = 0; i < 2; i++) {
      ServedShard other = both.get(1 - i);
      PooledBudget query = queries.get(i);
      PeerAddress node = serve(other.server::register);
      assertThat(select(node, query).result().series().getFirst())
          .as("small reads pass beside the largest query")
          .hasSize(2 - i);

      while (other.pool.numbers().takenBytes() < ServedShard.MEMORY_BYTES) {
        var _ = other.pool.take(1 << 20, Duration.ofMinutes(1));
      }
      assertThatThrownBy(() -> select(node, query))
          .hasMessageContaining("other requests are using")
          .isInstanceOfSatisfying(
              ReplicaMiss.class, e -> assertThat(e.kind()).isEqualTo(ReplicaMiss.Kind.BUSY));
    }
  }

  /** The first case is canceled before the response has begun, the second after a heartbeat. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void cancelingInterruptsTheServer(int frame) throws Exception {
    CountDownLatch working = new CountDownLatch(1);
    ServedShard served =
        new ServedShard(
            1,
            1,
            (_, _, _) -> {
              working.countDown();
              new CountDownLatch(1).await();
            });
    PeerAddress node = serve(served.server::register);
    CountDownLatch frames = new CountDownLatch(frame - 1);
    FutureTask<?> read = new FutureTask<>(() -> select(node, countingFrames(frames)));
    Thread asker = Thread.startVirtualThread(read);
    assertThat(working.await(1, TimeUnit.MINUTES) && frames.await(1, TimeUnit.MINUTES)).isTrue();
    assertThat(served.pool.numbers().takenBytes()).isPositive();

    asker.interrupt();

    assertThatThrownBy(read::get).hasCauseInstanceOf(InterruptedException.class);
    await().until(() -> served.pool.numbers().takenBytes() == 0);
  }

  /** The deadline is checked once before each frame. */
  private static RequestBudget countingFrames(CountDownLatch frames) {
    return new RequestBudget() {
      @Override
      public void charge(long bytes) {}

      @Override
      public void release(long bytes) {}

      @Override
      public void checkDeadline() {
        frames.countDown();
      }
    };
  }

  @Test
  void heartbeatsKeepASlowReadAliveButASilentNodeIsGivenUp() throws Exception {
    CountDownLatch longerThanTheSilence = new CountDownLatch(7);
    ServedShard slow =
        new ServedShard(
            1,
            1,
            (_, _, work) -> {
              longerThanTheSilence.await();
              work.run();
            });
    assertThat(
            select(serve(slow.server::register), countingFrames(longerThanTheSilence))
                .result()
                .series()
                .getFirst())
        .hasSize(1);

    CompletableFuture<Boolean> gone = new CompletableFuture<>();
    PeerAddress silent =
        serve(router ->
            router.postData(
                ShardReadServer.PATH,
                Access.ANYONE,
                request -> {
                  request.client().whenGone(() -> gone.complete(true));
                  return HttpReply.streamed(
                      200,
                      HttpReply.BINARY,
                      out -> {
                        out.flush();
                        gone.join();
                      });
                }));
    assertThatThrownBy(() -> select(silent, RequestBudget.UNLIMITED))
        .isInstanceOf(ReplicaMiss.class)
        .hasMessageContaining("sent nothing");
    await().until(gone::isDone);
  }

  @Test
  void aMarkIsUnderstoodOnlyByTheReplicaThatGaveIt() throws Exception {
    ServedShard served = new ServedShard(1, 1);
    PeerAddress node = serve(served.server::register);
    Mark mark = select(node, RequestBudget.UNLIMITED).moment().mark();
    Question<Boolean> changes = new Question<>(new Probe(), null, mark, RequestBudget.UNLIMITED);
    assertThat(ask(node, changes).moment().changedFromMs()).isEqualTo(Long.MAX_VALUE);

    served.shard.append(new SampleBatch.Builder().series(1).sample(5_000, 0).build());
    served.shard.publish(2);

    assertThat(ask(node, changes).moment().changedFromMs()).isEqualTo(5_000);
    assertThat(ask(serve(new ServedShard(2, 1).server::register), changes).moment().changedFromMs())
        .isEqualTo(Long.MIN_VALUE);
  }

  @Test
  void aNodeWithoutTheShardSaysSo() throws Exception {
    PeerAddress node = serve(new ServedShard(1, 1).server::register);
    assertThatThrownBy(() ->
            client.ask(
                node,
                ServedShard.target(8),
                new Question<>(SELECT, null, null, RequestBudget.UNLIMITED)))
        .isInstanceOfSatisfying(
            ReplicaMiss.class, e -> assertThat(e.kind()).isEqualTo(ReplicaMiss.Kind.ABSENT));
  }

  @Test
  void theShardsOfAJoinedReadSucceedAndFailEachByItself() throws Exception {
    ServedShard served = new ServedShard(200, 300);
    PeerAddress node = serve(served.server::register);
    JoinedRead request = client.join(node, 5, _ -> {});
    List<FutureTask<Integer>> reads = new ArrayList<>();
    for (int part = 0; part < 4; part++) {
      ReadTarget target = ServedShard.target(part == 1 ? 0 : ServedShard.NUMBER);
      var question =
          new Question<>(SELECT, null, null, ServedShard.budget(part == 2 ? 256 << 10 : 32 << 20));
      JoinedRead.Part own = request.part(part);
      reads.add(
          new FutureTask<>(() -> {
            try (var answer = client.ask(node, target, question, own, _ -> {})) {
              return answer.result().series().getFirst().size();
            }
          }));
      Thread.startVirtualThread(reads.getLast());
    }
    request.part(4).close();
    assertThat(reads.get(0).get()).isEqualTo(200);
    assertThatThrownBy(reads.get(1)::get).hasMessageContaining(ShardReadServer.absent(0));
    assertThatThrownBy(reads.get(2)::get).hasCauseInstanceOf(MemoryRefused.class);
    assertThat(reads.get(3).get()).isEqualTo(200);
    await().until(() -> served.pool.numbers().takenBytes() == 0);
  }

  @Test
  void aJoinedAnswerThatBreaksOffFailsItsUnfinishedParts() throws IOException {
    JoinedRead request =
        new JoinedRead(
            2,
            body -> {
              assertThat(body).containsExactly(0, 1, 5, 0, 1, 6);
              return new ByteArrayInputStream(new byte[] {0, 0, 1, 42, 0, 0, 0, 1, 0, 1, 43});
            });
    assertThat(request.part(0).offer(new byte[] {5})).isTrue();
    assertThat(request.part(1).offer(new byte[] {6})).isTrue();
    assertThat(request.part(0).readAllBytes()).containsExactly(42);
    assertThatThrownBy(request.part(1)::readAllBytes).isInstanceOf(EOFException.class);
  }
}
