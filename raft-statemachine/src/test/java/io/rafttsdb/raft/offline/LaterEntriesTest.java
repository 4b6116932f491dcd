package io.rafttsdb.raft.offline;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.command.CommandCodec;
import io.rafttsdb.command.LogCommand;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.apply.CommandApplier;
import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.HardState;
import io.rafttsdb.raft.log.RaftPaths;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardSnapshot;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.model.HaSender;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.testing.SeededTest;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Writes a log as a leader does, damages entries in it, and looks at what is salvaged. */
final class LaterEntriesTest {
  private static final UUID GROUP = new UUID(1, 2);
  private static final Member SELF = new Member("a", "1", "127.0.0.1:1", "127.0.0.1:2");
  private static final Settings SETTINGS = new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0);
  private static final long START_MS = 1_700_000_000_000L;
  private static final long MINUTE_MS = 60_000;

  @TempDir private Path root;

  private final Shard leader = new Shard();
  private final CommandApplier applier = new CommandApplier();
  private final List<LogEntryProto> log = new ArrayList<>();
  private long term = 2;

  private record Point(String series, long timeMs, double value) {}

  @BeforeEach
  void begin() {
    for (int version = 1; version <= ClusterVersions.KNOWN; version++) {
      add(new LogCommand.ClusterVersion(version));
    }
    add(new LogCommand.Configure(SETTINGS));
  }

  @AfterEach
  void close() throws IOException {
    leader.close();
  }

  @SeededTest(120)
  void everySalvagedSampleWasWrittenAndEveryCertainOneIsSalvaged(long seed) throws IOException {
    RandomGenerator random = new SplittableRandom(seed);
    int first = log.size();
    int end = first + 60;
    Set<Integer> damaged = new HashSet<>();
    random.ints(1 + random.nextInt(2), first, end).forEach(damaged::add);
    int gap = damaged.stream().min(Integer::compare).orElseThrow();
    Set<Point> allowed = new HashSet<>();
    Set<Point> certain = new HashSet<>();
    long firstNewRef = Long.MAX_VALUE;
    for (int index = first; index < end; index++) {
      firstNewRef = index == gap ? nextRef() : firstNewRef;
      long nowMs = START_MS + index * 10L * MINUTE_MS;
      int choice = random.nextInt(10);
      if (choice == 0 && index >= gap) { // no block is built here, and the next cut waits for that
        long rangeMs = SETTINGS.blockRangeMs();
        add(new LogCommand.CutHead((nowMs / rangeMs - 1) * rangeMs, new Ulid(1, index)));
      } else if (choice == 1) {
        String series = "s" + random.nextInt(index - first + 2) / 2;
        long maxMs = nowMs - random.nextLong(60) * MINUTE_MS;
        delete(series, maxMs);
        if (!damaged.contains(index)) {
          allowed.removeIf(each -> each.series.equals(series) && each.timeMs <= maxMs);
          certain.retainAll(allowed);
        }
      } else {
        List<Point> points =
            random
                .ints(4, 0, (index - first) / 2 + 2)
                .distinct()
                .mapToObj(n -> new Point("s" + n, nowMs, n))
                .toList();
        SampleBatch batch = leader.forLog(batch(points), nextRef() - random.nextInt(3));
        add(new LogCommand.Append(List.of(batch)));
        for (int row = 0; row < points.size() && !damaged.contains(index); row++) {
          allowed.add(points.get(row));
          if (batch.ref(row) == SampleBatch.NO_REF || batch.ref(row) < firstNewRef) {
            certain.add(points.get(row));
          }
        }
      }
    }

    try (SalvagedShard salvaged = salvage(damaged)) {
      assertThat(points(salvaged)).containsAll(certain);
      assertThat(allowed).containsAll(points(salvaged));
      assertThat(salvaged.hasLosses()).isTrue();
    }
  }

  @Test
  void newSeriesAreKeptIfNoRefHasShifted() throws IOException {
    write(point("a", 0));
    int lost = write(point("a", 1));
    write(point("a", 2), point("b", 2));
    write(point("a", 3), point("b", 3));

    try (SalvagedShard salvaged = salvage(Set.of(lost))) {
      assertThat(points(salvaged))
          .containsExactlyInAnyOrder(
              point("a", 0), point("a", 2), point("a", 3), point("b", 2), point("b", 3));
      assertThat(report(salvaged))
          .contains("entries after entry " + (lost - 1) + " that can't be read (1)")
          .contains("the newest sample was then from 2023-11-14T22:13:20Z")
          .contains("kept from the readable entries after the damage: samples 4, deletes 0")
          .doesNotContain("unknown");
    }
  }

  @Test
  void aShiftedRefCostsOnlyItsRowAndIsReported() throws IOException {
    write(point("a", 0));
    int lost = write(point("b", 1));
    write(point("c", 2)); // it now gets the ref of b
    write(point("a", 3), point("b", 3));

    try (SalvagedShard salvaged = salvage(Set.of(lost))) {
      assertThat(points(salvaged))
          .containsExactlyInAnyOrder(point("a", 0), point("c", 2), point("a", 3));
      assertThat(report(salvaged)).contains("whose series is unknown (1)");
    }
  }

  @Test
  void aNewRefWithoutAChecksumIsNotTrusted() throws IOException {
    int lost = write(point("b", 1));
    write(point("c", 2));
    add(new LogCommand.Append(List.of(batch(List.of(point("b", 3))))));

    try (SalvagedShard salvaged = salvage(Set.of(lost))) {
      assertThat(points(salvaged)).containsExactly(point("c", 2));
    }
  }

  @Test
  void aSeriesThatOnlyALostSampleKeptAliveGoesOnAfterADelete() throws IOException {
    write(point("a", 0));
    int lost = write(point("a", 1));
    delete("a", START_MS);
    write(point("a", 2));

    try (SalvagedShard salvaged = salvage(Set.of(lost))) {
      assertThat(points(salvaged)).containsExactly(point("a", 2));
      assertThat(report(salvaged)).contains("deletes 1").doesNotContain("this delete may be");
    }
  }

  @Test
  void aLaterLimitHoldsFromItsEntryOnAndRefusalsAreReported() throws IOException {
    int lost = write(point("a", 0));
    write(point("b", 1), point("c", 1));
    add(new LogCommand.Configure(SETTINGS.with(Settings.SERIES_MAX, 1L)));
    write(point("d", 2));

    try (SalvagedShard salvaged = salvage(Set.of(lost))) {
      assertThat(points(salvaged)).containsExactlyInAnyOrder(point("b", 1), point("c", 1));
      assertThat(report(salvaged)).contains("as they may have been at first (1)");
    }
  }

  @Test
  void theOtherReplicaOfAPairStaysADuplicate() throws IOException {
    write(point("a", 0));
    add(scrape("one", 1));
    int lost = write(point("b", 1));
    add(scrape("one", 2));
    add(scrape("two", 2));

    try (SalvagedShard salvaged = salvage(Set.of(lost))) {
      assertThat(points(salvaged))
          .containsExactlyInAnyOrder(point("a", 0), point("a", 1), point("a", 2));
    }
  }

  private LogCommand scrape(String replica, int minute) {
    Point point = point("a", minute);
    return new LogCommand.Append(
        List.of(
            new SampleBatch.Builder()
                .series(leader.refOf(labels("a")))
                .sender(new SampleBatch.Sender(new HaSender("pair", replica), false))
                .sample(
                    point.timeMs + (replica.equals("one") ? 0 : 1),
                    Double.doubleToRawLongBits(point.value))
                .build()));
  }

  @Test
  void transactionsAreLeftOutAndSaidToBe() throws IOException {
    int lost = write(point("a", 0));
    SampleBatch results = batch(List.of(point("recorded", 1)));
    add(
        new LogCommand.Commit(
            new Transaction(List.of(), List.of(new Transaction.Change("k", "v")), results)));

    try (SalvagedShard salvaged = salvage(Set.of(lost))) {
      assertThat(points(salvaged)).isEmpty();
      assertThat(salvaged.storage.shard().keyValues("k")).isEmpty();
      assertThat(report(salvaged)).contains("later results of rules (1)", "changes of rules");
    }
  }

  /** All shards but 0 get them so, and the rules, whose progress is in shard 0, repeat none. */
  @Test
  void resultsOfRulesThatComeAloneAreKeptAndShiftNoRef() throws IOException {
    write(point("a", 0));
    int lost = write(point("a", 1));
    SampleBatch results = batch(List.of(point("recorded", 2)));
    add(new LogCommand.Commit(new Transaction(List.of(), List.of(), results)));
    write(point("b", 2));
    write(point("b", 3));

    try (SalvagedShard salvaged = salvage(Set.of(lost))) {
      assertThat(points(salvaged))
          .containsExactlyInAnyOrder(
              point("a", 0), point("recorded", 2), point("b", 2), point("b", 3));
      assertThat(report(salvaged)).doesNotContain("results of rules");
    }
  }

  @Test
  void resultsOfRulesThatWereOvertakenStayOut() throws IOException {
    int lost = write(point("a", 0));
    SampleBatch results = batch(List.of(point("recorded", 1)));
    add(
        new LogCommand.Commit(
            new Transaction(List.of(new Transaction.Condition("k", 7)), List.of(), results)));

    try (SalvagedShard salvaged = salvage(Set.of(lost))) {
      assertThat(points(salvaged)).isEmpty();
    }
  }

  /** An interrupted truncation can leave them behind a gap. */
  @Test
  void theEntriesOfADeposedLeaderAreLeftOut() throws IOException {
    write(point("a", 0));
    int lost = write(point("a", 1));
    term--;
    delete("a", START_MS);
    write(point("a", 2));

    try (SalvagedShard salvaged = salvage(Set.of(lost))) {
      assertThat(points(salvaged)).containsExactly(point("a", 0));
    }
  }

  /** The cut and the delete are both after the gap, so the block on disk has the deleted sample. */
  @Test
  void aDeleteIsStillReportedIfABlockThatTheLogDoesNotNameMayUndoIt() throws Exception {
    write(point("a", 0));
    int lost = write(point("a", 1));
    try (ShardSnapshot snapshot = leader.snapshot()) {
      Path blocks = Files.createDirectories(root.resolve("old/blocks"));
      assertThat(snapshot.writeBlocks(blocks, new Ulid(1, 1))).hasSize(1);
    }
    delete("a", START_MS);
    delete("b", 1);

    try (SalvagedShard salvaged = salvage(Set.of(lost))) {
      assertThat(report(salvaged))
          .contains("this delete may be undone: {__name__=\"a\"}")
          .doesNotContain("\"b\"");
    }
  }

  private static Point point(String series, int minute) {
    return new Point(series, START_MS + minute * MINUTE_MS, series.hashCode());
  }

  private static Labels labels(String series) {
    return Labels.of("__name__", series);
  }

  private long nextRef() {
    return requireNonNull(leader.decisions()).nextRef();
  }

  private SampleBatch batch(List<Point> points) {
    SampleBatch.Builder batch = new SampleBatch.Builder();
    for (Point point : points) {
      long ref = leader.refOf(labels(point.series));
      (ref == SampleBatch.NO_REF ? batch.series(labels(point.series)) : batch.series(ref))
          .sample(point.timeMs, Double.doubleToRawLongBits(point.value));
    }
    return batch.build();
  }

  /** Returns the index of the entry. */
  private int write(Point... points) {
    add(new LogCommand.Append(List.of(leader.forLog(batch(List.of(points)), nextRef()))));
    return log.size() - 1;
  }

  private void delete(String series, long maxMs) {
    Matcher name = new Matcher(Matcher.Type.EQUAL, "__name__", series);
    add(new LogCommand.Delete(List.of(name), 0, maxMs));
  }

  private void add(LogCommand command) {
    var _ = applier.apply(leader, log.size(), command);
    ByteString data = ByteString.copyFrom(CommandCodec.encode(command));
    log.add(
        LogEntryProto.newBuilder()
            .setTerm(term)
            .setIndex(log.size())
            .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder().setLogData(data))
            .build());
  }

  /** Also checks that the state can be written, and that a start would accept it. */
  private SalvagedShard salvage(Set<Integer> damaged) throws IOException {
    Path old = root.resolve("old");
    Path directory = RaftPaths.logDirectory(old, GROUP);
    HardState.begin(directory, 2);
    new CommitMark(2, log.size() - 1).write(old);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    bytes.writeBytes("RaftLog1".getBytes(US_ASCII));
    for (int index = 0; index < log.size(); index++) {
      ByteArrayOutputStream record = new ByteArrayOutputStream();
      log.get(index).writeDelimitedTo(record);
      byte[] stored = record.toByteArray();
      CRC32C crc = new CRC32C();
      crc.update(stored);
      if (damaged.contains(index)) {
        stored[index % stored.length] ^= 0x10;
      }
      bytes.writeBytes(stored);
      new DataOutputStream(bytes).writeInt((int) crc.getValue());
    }
    Files.write(directory.resolve("log_inprogress_0"), bytes.toByteArray());

    Path made = root.resolve("new");
    SalvagedShard salvaged = SalvagedShard.salvage(OfflineReplica.of(old, GROUP), made, _ -> {});
    salvaged.keepBlocks();
    salvaged.writeReplica(made, GROUP, SELF);
    assertThat(OfflineReplica.of(made, GROUP).damage()).isEmpty();
    return salvaged;
  }

  private static String report(SalvagedShard salvaged) {
    return String.join("\n", salvaged.report().lines());
  }

  private static Set<Point> points(SalvagedShard salvaged) {
    Set<Point> points = new HashSet<>();
    Selection all = new Selection(List.of(), Long.MIN_VALUE, Long.MAX_VALUE);
    try (SelectedSeries selected = salvaged.storage.shard().select(List.of(all), 1000)) {
      for (SeriesView view : selected.series().getFirst()) {
        SampleCursor cursor = view.samples();
        while (cursor.next()) {
          double value = Double.longBitsToDouble(cursor.valueBits());
          points.add(new Point(view.labels().metricName(), cursor.timestampMs(), value));
        }
      }
    }
    return points;
  }
}
