package io.rafttsdb.node.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.admission.HeadGauge;
import io.rafttsdb.node.admission.HeapPlan;
import io.rafttsdb.node.admission.LateRoom;
import io.rafttsdb.node.ha.HaActivity;
import io.rafttsdb.node.ha.HaFilter;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.BlockImport;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.ShardSnapshot;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.LateStats;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.testing.Integration;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A backlog is larger than the Head's limit. */
@Integration
final class LateRoomTest {

  private static final long LIMIT_BYTES = 16 << 20;
  private static final int SERIES = 2_000;
  private static final Labels RECORDED = Labels.of("__name__", "recorded");

  private final long nowMs = System.currentTimeMillis() / 1000 * 1000;
  private final long lateMs = (nowMs - Duration.ofDays(1).toMillis()) / 1000 * 1000;

  @TempDir Path directory;
  private NodesInProcess nodes;
  private ShardReplica replica;

  @BeforeEach
  void start() throws Exception {
    nodes =
        new NodesInProcess(
            directory,
            1,
            "admin-api = true, storage.free-bytes-margin = 1MiB, storage.head-bytes-max = 16MiB");
    nodes.startAll();
    nodes.awaitReady(0);
    replica = nodes.replica(0).orElseThrow();
    await()
        .atMost(NodesInProcess.LIMIT)
        .until(() -> replica.storage().clusterVersion() >= ClusterVersions.LATE_SAMPLES);
    var _ = nodes.write(0, "current", nowMs, 1, NodesInProcess.LIMIT);
  }

  @AfterEach
  void stop() {
    nodes.close();
  }

  @Test
  void aBacklogOfEndedSeriesFlowsWithinItsShareBesideCurrentWrites() throws Exception {
    int requests = 30;
    for (int number = 0; number < requests; number++) {
      deliver(many("ended", number, lateMs));

      LateStats late = replica.storage().late();
      assertThat(late.bytes() + late.cutBytes()).isLessThan(LIMIT_BYTES / 3);
      assertThat(write(one("new_" + number, nowMs)).statusCode()).isEqualTo(204);
    }
    assertThat(query("count(ended)", lateMs)).contains("\"" + requests * SERIES + "\"]");

    // The first series have left memory by now, or the others would have had no room.
    RawRequest other = new RawRequest().raw(RawRequest.labels("__name__", "ended", "id", "0-7"));
    other.field(RawRequest.SAMPLE, RawRequest.sample(lateMs, 2));
    HttpResponse<String> answer = answer(new RawRequest().field(RawRequest.SERIES, other.bytes()));
    assertThat(answer.statusCode()).isEqualTo(400);
    assertThat(answer.body()).startsWith("duplicate sample for timestamp").contains("0-7");
    deliver(many("ended", 0, lateMs));
  }

  @Test
  void aRequestOfSeveralEntriesAndSeveralTimesTheShareIsStored() throws Exception {
    int samples = 1_000;
    RawRequest request = new RawRequest();
    for (int id = 0; id < 700; id++) {
      RawRequest series = new RawRequest().raw(RawRequest.labels("__name__", "m", "id", "" + id));
      for (int i = samples - 1; i >= 0; i--) {
        series.field(RawRequest.SAMPLE, RawRequest.sample(lateMs - i * 1000L, Math.sqrt(i + id)));
      }
      request.field(RawRequest.SERIES, series.bytes());
    }

    deliver(request);

    assertThat(query("sum(count_over_time(m[1h]))", lateMs)).contains("\"700000\"]");
  }

  @Test
  void aClosedHeadTakesLateSamplesOfNewSeriesButNotTheirCurrentOnes() throws Exception {
    int sent = 0;
    while (write(many("crowd", sent, nowMs)).statusCode() == 204) {
      sent++;
    }
    RawRequest refused = many("crowd", sent + 1, nowMs);
    assertThat(write(refused).statusCode()).isEqualTo(400);

    deliver(many("crowd", -1, lateMs));
    assertThat(write(many("crowd", -1, nowMs)).body()).startsWith("no new series: ");

    assertThat(write(many("crowd", -2, nowMs, lateMs, nowMs + 1)).body())
        .startsWith("no new series: ");
    assertThat(write(many("crowd", -3, lateMs, nowMs)).body()).startsWith("no new series: ");
    assertThat(query("count(crowd)", lateMs)).contains("\"" + 3 * SERIES + "\"]");
  }

  @Test
  void theLateSamplesOfARuleWaitForRoomAndItsCurrentOnesDoNot() throws Exception {
    HeadGauge head = new HeadGauge(() -> List.of(replica), LIMIT_BYTES, System::nanoTime);
    TransactionAppender rules = new TransactionAppender(head, InstantSource.system());
    LateRoom.Held all = head.late().reserve(replica, LIMIT_BYTES).orElseThrow();

    assertThatThrownBy(() -> rules.propose(replica, recorded(lateMs)))
        .isInstanceOf(TimeoutException.class)
        .hasMessage(LateRoom.NO_ROOM);
    assertThat(rules.propose(replica, recorded(nowMs)).withoutRoom()).isZero();

    all.close();
    var _ = rules.propose(replica, recorded(lateMs)).outcome().get();
    assertThat(query("recorded", lateMs)).contains("\"recorded\"");
  }

  @Test
  void aCommittedBacklogIsAnsweredWhileOtherWritesHoldAllMemoryForDecoding() throws Exception {
    for (int number = 0; replica.storage().manifest().parts().isEmpty(); number++) {
      assertThat(number).as("requests until a cut").isLessThan(1000);
      deliver(many("ended", number, lateMs));
    }

    assertThat(storeInAFullPool(many("ended", 0, lateMs)).http().status()).isEqualTo(204);
  }

  @Test
  void aConflictWithAnImportIsAnsweredWhileOtherWritesHoldAllMemoryForDecoding() throws Exception {
    importValueAtPresent(Labels.of("__name__", "m", "id", "0"));
    RawRequest request = new RawRequest();
    for (int id = 0; id < 20; id++) {
      request.field(RawRequest.SERIES, series("m", "" + id, nowMs));
    }

    assertThat(storeInAFullPool(request).http().status()).isEqualTo(400);
  }

  @Test
  void aRuleDoesNotReplaceAnImportedValue() throws Exception {
    importValueAtPresent(RECORDED);
    HeadGauge head = new HeadGauge(() -> List.of(replica), LIMIT_BYTES, System::nanoTime);
    TransactionAppender rules = new TransactionAppender(head, InstantSource.system());

    var _ = rules.propose(replica, recorded(nowMs)).outcome().get();
    var _ = rules.propose(replica, recorded(nowMs + 1000)).outcome().get();

    assertThat(query("recorded%5B1m%5D", nowMs + 1000)).contains("\"7\"]", "\"0\"]");
  }

  @Test
  void anUnreadableImportHoldsUpNoRuleAndYieldsToNone() throws Exception {
    importValueAtPresent(RECORDED);
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(each -> each.endsWith("chunks/000001")).toList()) {
        Files.write(file, new byte[(int) Files.size(file)], StandardOpenOption.WRITE);
      }
    }
    HeadGauge head = new HeadGauge(() -> List.of(replica), LIMIT_BYTES, System::nanoTime);
    TransactionAppender rules = new TransactionAppender(head, InstantSource.system());
    Transaction withAlerts =
        new Transaction(
            List.of(), List.of(new Transaction.Change("alerts", "1")), recorded(nowMs).samples());

    try (PeerTransport peers = new PeerTransport(null)) {
      ClusterStore store = new ClusterStore(table(), peers, rules);
      ClusterStore.Committed covered = store.commit(withAlerts);

      assertThat(store.applied("alerts")).hasSize(1);
      assertThat(replica.storage().refOf(RECORDED)).isEqualTo(SampleBatch.NO_REF);
      assertThat(covered.refusedSamples()).isOne();
      assertThat(covered.reasons()).singleElement().asString().contains("imported block");
      assertThat(store.commit(recorded(nowMs - 1000)).refusedSamples()).isZero();
      assertThat(store.commit(recorded(nowMs + 1000)).refusedSamples()).isZero();
    }
  }

  @Test
  void aWriteUnderWayPrecedesAnImportOrIsRefused() throws Exception {
    HeadGauge head = new HeadGauge(() -> List.of(replica), 100 * LIMIT_BYTES, System::nanoTime);
    // The entry is proposed at one look of the appender at the clock after the other.
    for (int look = 1; ; look++) {
      String metric = "raced_" + look;
      try (RacingImport racing = new RacingImport(Labels.of("__name__", metric, "id", "0-0"))) {
        AtomicInteger looksLeft = new AtomicInteger(look);
        InstantSource clock =
            () -> {
              if (looksLeft.decrementAndGet() == 0) {
                racing.propose();
              }
              return Instant.ofEpochMilli(nowMs);
            };
        LogAppender appender =
            new LogAppender(
                table(),
                clock,
                head,
                new WriteMemory(new HeapPlan(256 << 20, LIMIT_BYTES)),
                decoders());
        RequestBody body = RequestBody.snappy(many(metric, 0, nowMs).body());
        long deadlineNanos = System.nanoTime() + NodesInProcess.LIMIT.toNanos();
        WriteReply reply;
        try {
          reply = appender.store(replica, body, deadlineNanos);
        } catch (TimeoutException _) {
          reply = appender.store(replica, body, deadlineNanos);
        }
        if (looksLeft.get() > 0) {
          assertThat(look).isGreaterThan(2);
          return;
        }
        assertThat(reply.http().status()).as(metric).isEqualTo(racing.hasEntered ? 400 : 204);
        racing.assertFirstValueStays(metric + "%7Bid=%220-0%22%7D", 1);
      }
    }
  }

  @Test
  void aRuleUnderWayPrecedesAnImport() throws Exception {
    try (RacingImport racing = new RacingImport(RECORDED)) {
      AtomicInteger looksLeft = new AtomicInteger(-1);
      // The room for a new series is looked up after the comparison with the blocks.
      Supplier<List<ShardReplica>> replicas =
          () -> {
            if (looksLeft.decrementAndGet() == 0) {
              racing.propose();
            }
            return List.of(replica);
          };
      HeadGauge head = new HeadGauge(replicas, LIMIT_BYTES, System::nanoTime);
      TransactionAppender rules = new TransactionAppender(head, InstantSource.system());
      looksLeft.set(1);

      var _ = rules.propose(replica, recorded(nowMs)).outcome().get();

      assertThat(looksLeft.get()).isNotPositive();
      racing.assertFirstValueStays("recorded", 0);
    }
  }

  /** An import of the value 7 at present that lacks only its entry. */
  private final class RacingImport implements AutoCloseable {
    private final BlockImport begun;
    private final BlockImport.Staged staged;
    private boolean hasEntered;

    RacingImport(Labels labels) throws Exception {
      begun =
          ShardFiles.beginImport(
              blockAtPresent(labels), BlockLabels.NONE, List.of(replica.files()));
      staged = begun.stage(0, replica::newUlid);
    }

    void propose() {
      hasEntered =
          replica
              .proposals()
              .importBlock(staged.pieces().getFirst())
              .handle((result, _) -> result instanceof CommandResult.Done)
              .join();
    }

    /** If the entry had to give way, it is repeated, and the import reports the conflict. */
    void assertFirstValueStays(String selector, int written) throws Exception {
      boolean wasFirst = hasEntered;
      propose();
      assertThat(hasEntered).isTrue();
      assertThat(query(selector, nowMs)).contains("\"" + (wasFirst ? 7 : written) + "\"]");
      assertThat(wasFirst || begun.isOvertaken(0, staged)).isTrue();
      assertThat(begun.recount(0, staged).conflicts()).isEqualTo(wasFirst ? 0 : 1);
    }

    @Override
    public void close() {
      begun.close();
    }
  }

  private void importValueAtPresent(Labels labels) throws Exception {
    var answer =
        nodes.post(0, "/api/v1/admin/tsdb/import?dir=" + blockAtPresent(labels), new byte[0]);
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
  }

  /** The value is 7. */
  private Path blockAtPresent(Labels labels) throws Exception {
    Ulid name = replica.newUlid();
    Path source = Files.createDirectories(directory.resolve("source"));
    try (Shard other = new Shard()) {
      other.configure(new Settings(Duration.ofHours(2).toMillis(), 0));
      SampleBatch.Builder batch = new SampleBatch.Builder();
      var _ = other.append(batch.series(labels).sample(nowMs, Double.doubleToLongBits(7)).build());
      other.publish(0);
      try (ShardSnapshot snapshot = other.snapshot()) {
        var _ = snapshot.writeBlocks(source, name);
      }
    }
    return source.resolve(name.toString());
  }

  private ShardTable table() {
    ShardTable table = new ShardTable();
    table.running(List.of(replica));
    return table;
  }

  private static BlockingQueue<RequestDecoder> decoders() {
    BlockingQueue<RequestDecoder> decoders = new ArrayBlockingQueue<>(1);
    HaFilter filter = new HaFilter(new HaActivity(System::nanoTime));
    decoders.add(new RequestDecoder(new SeriesCache(), filter, new SeriesClaims()));
    return decoders;
  }

  /** Other writes take all memory for decoding once the request is decoded. */
  private WriteReply storeInAFullPool(RawRequest request) throws Exception {
    long deadlineNanos = System.nanoTime() + NodesInProcess.LIMIT.toNanos();
    WriteMemory memory = new WriteMemory(new HeapPlan(64 << 20, LIMIT_BYTES));
    BlockingQueue<RequestDecoder> decoders = decoders();
    WriteBudget others = memory.forSlice(deadlineNanos);
    // The appender looks at the clock between decoding and appending.
    InstantSource clock =
        () -> {
          if (!decoders.isEmpty() && others.used() == 0) {
            assertThatThrownBy(() -> IntStream.range(0, 1 << 16).forEach(_ -> others.charge(1024)))
                .isInstanceOf(WriteBudget.Exceeded.class);
          }
          return Instant.ofEpochMilli(nowMs);
        };
    HeadGauge head = new HeadGauge(() -> List.of(replica), 100 * LIMIT_BYTES, System::nanoTime);

    WriteReply reply =
        new LogAppender(table(), clock, head, memory, decoders)
            .store(replica, RequestBody.snappy(request.body()), deadlineNanos);

    assertThat(others.used()).isPositive();
    return reply;
  }

  private static Transaction recorded(long timestampMs) {
    SampleBatch.Builder batch = new SampleBatch.Builder();
    batch.series(RECORDED).sample(timestampMs, 0);
    return new Transaction(List.of(), List.of(), batch.build());
  }

  /** Retries as a sender does, which gives up on anything but 503. */
  private HttpResponse<String> answer(RawRequest request) {
    return await()
        .atMost(NodesInProcess.LIMIT)
        .until(() -> write(request), each -> each.statusCode() != 503);
  }

  private void deliver(RawRequest request) {
    HttpResponse<String> answer = answer(request);
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(204);
  }

  private HttpResponse<String> write(RawRequest request) throws Exception {
    return nodes.post(0, "/api/v1/write", request.body());
  }

  private String query(String query, long timeMs) throws Exception {
    return nodes.get(0, "/api/v1/query?query=" + query + "&time=" + timeMs / 1000).body();
  }

  private static RawRequest one(String metric, long timestampMs) {
    return new RawRequest().field(RawRequest.SERIES, series(metric, "1", timestampMs));
  }

  private static RawRequest many(String metric, int number, long... timestampsMs) {
    RawRequest request = new RawRequest();
    for (int i = 0; i < SERIES; i++) {
      request.field(RawRequest.SERIES, series(metric, number + "-" + i, timestampsMs));
    }
    return request;
  }

  private static byte[] series(String metric, String id, long... timestampsMs) {
    RawRequest series = new RawRequest().raw(RawRequest.labels("__name__", metric, "id", id));
    for (long timestampMs : timestampsMs) {
      series.field(RawRequest.SAMPLE, RawRequest.sample(timestampMs, 1));
    }
    return series.bytes();
  }
}
