package io.rafttsdb.node.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.admission.HeadGauge;
import io.rafttsdb.node.admission.HeapPlan;
import io.rafttsdb.node.admission.LateRoom;
import io.rafttsdb.node.ha.HaActivity;
import io.rafttsdb.node.ha.HaFilter;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardSnapshot;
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
    importValueAtPresent(Labels.of("__name__", "recorded"));
    HeadGauge head = new HeadGauge(() -> List.of(replica), LIMIT_BYTES, System::nanoTime);
    TransactionAppender rules = new TransactionAppender(head, InstantSource.system());

    var _ = rules.propose(replica, recorded(nowMs)).outcome().get();
    var _ = rules.propose(replica, recorded(nowMs + 1000)).outcome().get();

    assertThat(query("recorded%5B1m%5D", nowMs + 1000)).contains("\"7\"]", "\"0\"]");
  }

  @Test
  void anUnreadableImportHoldsUpNoRule() throws Exception {
    importValueAtPresent(Labels.of("__name__", "recorded"));
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(each -> each.endsWith("chunks/000001")).toList()) {
        Files.write(file, new byte[(int) Files.size(file)], StandardOpenOption.WRITE);
      }
    }
    HeadGauge head = new HeadGauge(() -> List.of(replica), LIMIT_BYTES, System::nanoTime);
    TransactionAppender rules = new TransactionAppender(head, InstantSource.system());

    assertThat(rules.propose(replica, recorded(nowMs)).outcome())
        .succeedsWithin(NodesInProcess.LIMIT);
  }

  /** The value is 7. */
  private void importValueAtPresent(Labels labels) throws Exception {
    Ulid name = replica.newUlid();
    Path source = Files.createDirectory(directory.resolve("source"));
    try (Shard other = new Shard()) {
      other.configure(new Settings(Duration.ofHours(2).toMillis(), 0));
      SampleBatch.Builder batch = new SampleBatch.Builder();
      var _ = other.append(batch.series(labels).sample(nowMs, Double.doubleToLongBits(7)).build());
      other.publish(0);
      try (ShardSnapshot snapshot = other.snapshot()) {
        var _ = snapshot.writeBlocks(source, name);
      }
    }
    var answer = nodes.post(0, "/api/v1/admin/tsdb/import?dir=" + source, new byte[0]);
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
  }

  /** Other writes take all memory for decoding once the request is decoded. */
  private WriteReply storeInAFullPool(RawRequest request) throws Exception {
    long deadlineNanos = System.nanoTime() + NodesInProcess.LIMIT.toNanos();
    WriteMemory memory = new WriteMemory(new HeapPlan(64 << 20, LIMIT_BYTES));
    BlockingQueue<RequestDecoder> decoders = new ArrayBlockingQueue<>(1);
    HaFilter filter = new HaFilter(new HaActivity(System::nanoTime));
    decoders.add(new RequestDecoder(new SeriesCache(), filter, new SeriesClaims()));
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
    ShardTable table = new ShardTable();
    table.running(List.of(replica));
    HeadGauge head = new HeadGauge(() -> List.of(replica), 100 * LIMIT_BYTES, System::nanoTime);

    WriteReply reply =
        new LogAppender(table, clock, head, memory, decoders)
            .store(replica, RequestBody.snappy(request.body()), deadlineNanos);

    assertThat(others.used()).isPositive();
    return reply;
  }

  private static Transaction recorded(long timestampMs) {
    SampleBatch.Builder batch = new SampleBatch.Builder();
    batch.series(Labels.of("__name__", "recorded")).sample(timestampMs, 0);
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
