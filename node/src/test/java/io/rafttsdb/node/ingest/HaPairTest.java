package io.rafttsdb.node.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.command.CommandCodec;
import io.rafttsdb.command.LogCommand;
import io.rafttsdb.node.HeadImages;
import io.rafttsdb.node.ha.HaActivity;
import io.rafttsdb.node.ha.HaFilter;
import io.rafttsdb.node.ingest.WriteReply.Written;
import io.rafttsdb.node.settings.SettingsTable;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardSnapshot;
import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.BucketLayout;
import io.rafttsdb.storage.model.BucketLayout.BucketSpans;
import io.rafttsdb.storage.model.HaSender;
import io.rafttsdb.storage.model.IntegerHistogram;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.NativeHistogram.CounterResetHint;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.shard.ShardState;
import io.rafttsdb.storage.shard.part.Blocks;
import io.rafttsdb.testing.SeededTest;
import io.rafttsdb.testing.Slow;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Two servers scrape one counter and write it here, as a leader takes it: decoded, filtered,
 * encoded and applied. One of them dies now and then, never both.
 */
final class HaPairTest {

  private static final long T0 = 1_700_000_000_000L;
  private static final long SCRAPE_MS = 15_000;
  private static final long LENGTH_MS = 2 * 60 * 60 * 1000L;

  private final ShardState state = ShardState.empty(Blocks.NONE);
  private final Shard storage = new Shard(state);
  private RequestDecoder decoder = newDecoder();
  private long index;
  private int duplicates;
  private long maxMs = Long.MAX_VALUE;

  private static RequestDecoder newDecoder() {
    return RequestDecoderTest.decoder(new SeriesCache());
  }

  private void begin() {
    begin(Map.of());
  }

  private void begin(Map<String, String> changed) {
    for (int version = 1; version <= ClusterVersions.KNOWN; version++) {
      assertThat(storage.raiseClusterVersion(version)).isTrue();
    }
    assertThat(
            storage.configure(
                new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0)
                    .with(Settings.REPLICA_LABEL, "__replica__")
                    .with(changed)))
        .isTrue();
    storage.publish(++index);
  }

  private void write(String replica, long timestampMs, double value) throws Exception {
    write("c", replica, "requests_total", timestampMs, Double.doubleToRawLongBits(value));
  }

  private void write(String cluster, String replica, String name, long timestampMs, long bits)
      throws Exception {
    Refusals refusals = new Refusals();
    SampleBatch batch =
        filtered(add(new RawRequest(), cluster, replica, name, timestampMs, bits), refusals);
    Written written = refusals.leftOut();
    if (!batch.isEmpty()) {
      AppendResult.Applied judged = (AppendResult.Applied) append(batch);
      refusals.addAll(judged, batch, storage);
      written = written.plus(Written.of(judged, batch, refusals.recalled()));
    }
    // Whatever a takeover adds to the batch, the answer is about the one sample that was sent.
    assertThat(written.samples()).isEqualTo(1 - refusals.count());
    assertThat(refusals.duplicates()).isLessThanOrEqualTo(1);
  }

  private static RawRequest add(
      RawRequest request,
      String cluster,
      String replica,
      String name,
      long timestampMs,
      long bits) {
    byte[] labels =
        RawRequest.labels("__name__", name, "__replica__", replica, "cluster", cluster, "job", "a");
    byte[] series =
        new RawRequest()
            .raw(labels)
            .field(RawRequest.SAMPLE, RawRequest.sample(timestampMs, Double.longBitsToDouble(bits)))
            .bytes();
    return request.field(RawRequest.SERIES, series);
  }

  private void write(RawRequest request) throws Exception {
    SampleBatch batch = filtered(request);
    if (!batch.isEmpty()) {
      append(batch);
    }
  }

  private SampleBatch filtered(RawRequest request) throws Exception {
    return filtered(request, new Refusals());
  }

  private SampleBatch filtered(RawRequest request, Refusals refusals) throws Exception {
    SampleBatch batch = decoded(request, refusals);
    assertThat(refusals.count()).isZero();
    return batch;
  }

  private SampleBatch decoded(RawRequest request, Refusals refusals) throws Exception {
    RequestBody body = RequestBody.plain(request.bytes());
    RequestBody.Slice part =
        decoder.decode(
            body,
            RequestBody.Place.START,
            storage,
            maxMs,
            RequestDecoder.Naming.BY_REF,
            RequestDecoderTest.ONLY_SHARD,
            refusals,
            RequestDecoder.Allowance.UNLIMITED);
    duplicates += (int) refusals.duplicates();
    return part.batch();
  }

  private AppendResult append(SampleBatch batch) throws Exception {
    byte[] entry = CommandCodec.encode(new LogCommand.Append(List.of(batch)));
    LogCommand.Append decoded = (LogCommand.Append) CommandCodec.decode(entry);
    assertThat(decoded.batches()).containsExactly(batch);
    AppendResult result = storage.append(decoded.batches().getFirst());
    storage.publish(++index);
    return result;
  }

  private record Stored(long timestampMs, double value) {}

  private List<Stored> stored(String name) {
    List<Stored> stored = new ArrayList<>();
    Selection all =
        new Selection(
            List.of(new Matcher(Matcher.Type.EQUAL, "__name__", name)), T0 - LENGTH_MS, T0 * 2);
    try (SelectedSeries selected = storage.select(List.of(all), 10)) {
      assertThat(selected.series().getFirst()).hasSize(1);
      assertThat(selected.series().getFirst().getFirst().labels().has("__replica__")).isFalse();
      SampleCursor samples = selected.series().getFirst().getFirst().samples();
      while (samples.next()) {
        stored.add(new Stored(samples.timestampMs(), Double.longBitsToDouble(samples.valueBits())));
      }
    }
    return stored;
  }

  /** How many scrapes lie between two samples, at the most and at the least. */
  private record Distances(double longest, double shortest) {}

  private Distances distances() {
    double longest = 0;
    double shortest = Double.MAX_VALUE;
    Stored before = null;
    for (Stored each : stored("requests_total")) {
      if (before != null) {
        double scrapes = (double) (each.timestampMs - before.timestampMs) / SCRAPE_MS;
        longest = Math.max(longest, scrapes);
        shortest = Math.min(shortest, scrapes);
        assertThat(each.value).as("no reset at %s", each).isGreaterThanOrEqualTo(before.value);
      }
      before = each;
    }
    return new Distances(longest, shortest);
  }

  /** A scrape on its way: when it comes, whose it is, when it was made. */
  private record Delivery(long comesMs, int replica, long scrapedMs) {}

  private static List<Delivery> deliveries(SplittableRandom random, long delayMaxMs) {
    return deliveries(random, delayMaxMs, random.nextLong(100_000, 400_000));
  }

  private static List<Delivery> deliveries(
      SplittableRandom random, long delayMaxMs, long firstAbsenceMs) {
    long shiftMs = random.nextLong(SCRAPE_MS);
    List<long[]> absences = new ArrayList<>();
    for (long at = firstAbsenceMs; at < LENGTH_MS; ) {
      absences.add(new long[] {random.nextInt(2), at, at + 60_000});
      at += 60_000 + 3 * SCRAPE_MS + random.nextLong(60_000, 400_000);
    }
    List<Delivery> all = new ArrayList<>();
    for (int replica = 0; replica < 2; replica++) {
      long last = 0;
      for (long at = replica * shiftMs; at < LENGTH_MS; at += SCRAPE_MS) {
        long comes = Math.max(last + 1, at + random.nextLong(50, delayMaxMs));
        if (!isAbsent(absences, replica, at, at) && !isAbsent(absences, replica, at, comes)) {
          last = comes;
          all.add(new Delivery(comes, replica, at));
        }
      }
    }
    all.sort(Comparator.comparingLong(Delivery::comesMs).thenComparingInt(Delivery::replica));
    return all;
  }

  private static boolean isAbsent(List<long[]> absences, int replica, long fromMs, long toMs) {
    return absences.stream()
        .anyMatch(each -> each[0] == replica && fromMs < each[2] && toMs >= each[1]);
  }

  @SeededTest(13)
  void noScrapeIsMissedAndNoneIsDoubledWhoeverDies(long seed) throws Exception {
    begin();
    SplittableRandom random = new SplittableRandom(seed);
    // For every other seed, a server dies after its first scrape, before the interval is known.
    long firstAbsenceMs = seed % 2 == 0 ? SCRAPE_MS : random.nextLong(100_000, 400_000);
    for (Delivery each : deliveries(random, 6_000, firstAbsenceMs)) {
      write(each.replica == 0 ? "a" : "b", T0 + each.scrapedMs, each.scrapedMs / 1000.0);
    }
    Distances distances = distances();
    assertThat(distances.longest).isLessThan(2);
    assertThat(distances.shortest).isGreaterThan(0.85);
    assertThat(duplicates).isGreaterThan((int) (LENGTH_MS / SCRAPE_MS / 2));
  }

  /** What it turned away is then lost; and what comes late by more than a scrape. */
  @SeededTest(7)
  void aLeaderThatDiesAsWellCostsAScrapeAtMost(long seed) throws Exception {
    begin();
    SplittableRandom random = new SplittableRandom(seed);
    for (Delivery each : deliveries(random, 12_000)) {
      if (random.nextInt(20) == 0) {
        decoder = newDecoder();
      }
      write(each.replica == 0 ? "a" : "b", T0 + each.scrapedMs, each.scrapedMs / 1000.0);
    }
    Distances distances = distances();
    assertThat(distances.longest).isLessThan(2.6);
    assertThat(distances.shortest).isGreaterThan(0.85);
  }

  /** Some of many series share a place in it, and push each other out at every request. */
  @SeededTest(7)
  void aSeriesThatTheCacheHasLostMissesNoScrape(long seed) throws Exception {
    begin();
    HaFilter replicas = new HaFilter(new HaActivity(System::nanoTime));
    for (Delivery each : deliveries(new SplittableRandom(seed), 6_000)) {
      decoder = new RequestDecoder(new SeriesCache(), replicas, new SeriesClaims());
      write(each.replica == 0 ? "a" : "b", T0 + each.scrapedMs, each.scrapedMs / 1000.0);
    }
    assertThat(distances().longest).isLessThan(2);
  }

  /** One server restarted and goes on with now; the other still has what nobody took. */
  @Test
  void theBacklogOfOneFillsTheHoleOfTheOther() throws Exception {
    begin();
    for (int i = 0; i < 20; i++) {
      write("a", T0 + i * SCRAPE_MS, i);
      write("b", T0 + i * SCRAPE_MS + 7_000, i + 0.5);
    }
    for (int i = 200; i < 210; i++) {
      write("a", T0 + i * SCRAPE_MS, i);
    }
    for (int i = 20; i < 210; i++) {
      write("b", T0 + i * SCRAPE_MS + 7_000, i + 0.5);
      write("a", T0 + (190 + i) * SCRAPE_MS, 190 + i);
    }
    Distances distances = distances();
    assertThat(distances.longest).isLessThan(2);
    assertThat(distances.shortest).isGreaterThan(0.85);
  }

  @Test
  void aTargetThatOneServerHasLostContinuesByTheOther() throws Exception {
    begin();
    for (int i = 0; i < 10; i++) {
      write("a", T0 + i * SCRAPE_MS, i);
      write("b", T0 + i * SCRAPE_MS + 7_000, i + 0.5);
    }
    write("c", "a", "requests_total", T0 + 10 * SCRAPE_MS, Samples.STALE);
    for (int i = 10; i < 20; i++) {
      write("b", T0 + i * SCRAPE_MS + 7_000, i + 0.5);
    }
    assertThat(stored("requests_total")).noneMatch(each -> Double.isNaN(each.value));
    assertThat(distances().longest).isLessThan(2);
    write("c", "b", "requests_total", T0 + 20 * SCRAPE_MS + 7_000, Samples.STALE);
    assertThat(stored("requests_total").getLast().value).isNaN();
  }

  /** Each server sends some values and then a marker; the arrivals interleave in every order. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void aSeriesEndsStaleOnceBothServersHaveSentAMarker(int values) throws Exception {
    begin();
    int each = values + 1;
    for (long offsetMs = -2 * SCRAPE_MS; offsetMs <= 2 * SCRAPE_MS; offsetMs += 1_500) {
      for (int order = 0; order < 1 << (2 * each); order++) {
        if (Integer.bitCount(order) != each) {
          continue;
        }
        String name = "offset_" + offsetMs + "_order_" + Integer.toBinaryString(order);
        int[] sent = new int[2];
        for (int i = 0; i < 2 * each; i++) {
          int server = (order >> i) & 1;
          int scrape = sent[server]++;
          long timeMs = T0 + scrape * SCRAPE_MS + server * offsetMs;
          write("c", server == 0 ? "a" : "b", name, timeMs, scrape < values ? 0 : Samples.STALE);
        }
        assertThat(stored(name).getLast().value).as(name).isNaN();
      }
    }
  }

  /** Both scrape every 15 seconds: "a" up to second 75, and "b" up to second 72. */
  private void writePairUpTo75(String name) throws Exception {
    long one = Double.doubleToRawLongBits(1);
    write("c", "a", name, T0, one);
    for (int i = 1; i <= 5; i++) {
      write("c", "b", name, T0 + i * SCRAPE_MS - 3_000, one);
      write("c", "a", name, T0 + i * SCRAPE_MS, one);
    }
  }

  @Test
  void aMarkerIsStoredWhileTheTakeoverIsStillInFlight() throws Exception {
    begin();
    writePairUpTo75("m");
    SampleBatch first = filtered(add(new RawRequest(), "c", "a", "m", T0 + 90_000, Samples.STALE));
    SampleBatch second = filtered(add(new RawRequest(), "c", "b", "m", T0 + 87_000, Samples.STALE));
    append(first);
    append(second);
    assertThat(stored("m").getLast().value).isNaN();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void upIsZeroWhereNeitherServerReachesTheTarget(boolean isOwnerFirst) throws Exception {
    begin();
    writePairUpTo75("up");
    for (String replica : isOwnerFirst ? List.of("a", "b") : List.of("b", "a")) {
      write("c", replica, "up", T0 + (replica.equals("a") ? 90_000 : 87_000), 0);
    }
    write("c", "b", "up", T0 + 102_000, Double.doubleToRawLongBits(1));
    write("c", "a", "up", T0 + 105_000, Double.doubleToRawLongBits(1));
    assertThat(stored("up")).extracting(Stored::value).endsWith(1.0, 0.0, 1.0);
  }

  @Test
  void upIsOneWhereOneServerReachesTheTarget() throws Exception {
    begin();
    long up = Double.doubleToRawLongBits(1);
    for (int i = 0; i < 10; i++) {
      write("c", "a", "up", T0 + i * SCRAPE_MS, i < 5 ? up : 0);
      write("c", "b", "up", T0 + i * SCRAPE_MS + 7_000, up);
    }
    assertThat(stored("up")).allMatch(each -> each.value == 1);
  }

  /**
   * "b" owns the series by then, but its last sample was too close to the one before to be stored.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aServerThatAloneHasLostTheTargetTakesUpBackOnlyIfTheOtherIsSilent(boolean isOtherAlive)
      throws Exception {
    begin();
    long one = Double.doubleToRawLongBits(1);
    writePairUpTo75("up");
    write("c", "b", "up", T0 + 87_000, one);
    write("c", "a", "up", T0 + 90_000, 0);
    write("c", "a", "up", T0 + 105_000, 0);
    if (isOtherAlive) {
      write("c", "b", "up", T0 + 102_000, one);
      write("c", "b", "up", T0 + 117_000, one);
    }
    write("c", "a", "up", T0 + 120_000, 0);
    assertThat(stored("up"))
        .filteredOn(each -> each.timestampMs > T0 + 90_000)
        .extracting(Stored::value)
        .containsExactlyElementsOf(isOtherAlive ? List.of(1.0, 1.0) : List.of(0.0, 0.0));
  }

  private static IntegerHistogram emptyHistogram(long sumBits) {
    BucketLayout layout = BucketLayout.exponential(0, 0, BucketSpans.NONE, BucketSpans.NONE);
    return new IntegerHistogram(
        layout, CounterResetHint.UNKNOWN, 0, 0, sumBits, new long[0], new long[0]);
  }

  /** The silence after a marker says nothing about the scrape interval. */
  @Test
  void aHistogramThatWasStaleForLongIsTakenOverAsSoonAsAFloat() throws Exception {
    begin();
    for (boolean isHistogram : List.of(false, true)) {
      Labels labels = Labels.of("__name__", isHistogram ? "histogram" : "float");
      for (int second : new int[] {0, 15, 30, 45, 600}) {
        long bits = second == 45 ? Samples.STALE : 0;
        SampleBatch.Builder batch = new SampleBatch.Builder();
        batch.series(labels).sender(new SampleBatch.Sender(new HaSender("c", "a"), false));
        if (isHistogram) {
          batch.histogram(T0 + second * 1000L, emptyHistogram(bits));
        } else {
          batch.sample(T0 + second * 1000L, bits);
        }
        append(batch.build());
      }
      assertThat(storage.lateMsOf(storage.refOf(labels)))
          .as("%s", labels)
          .isBetween(22_000L, 22_500L);
    }
  }

  @Test
  void anOperatorsChoiceWritesAlthoughTheOtherIsNotLate() throws Exception {
    begin();
    for (int i = 0; i < 10; i++) {
      write("a", T0 + i * SCRAPE_MS, i);
      write("b", T0 + i * SCRAPE_MS + 7_000, i + 0.5);
    }
    String preferred = "c&b&" + (T0 + LENGTH_MS);
    Settings present = Objects.requireNonNull(storage.settings());
    storage.configure(present.with(Map.of(Settings.PREFERENCES.name(), preferred)));
    storage.publish(++index);
    for (int i = 10; i < 20; i++) {
      write("a", T0 + i * SCRAPE_MS, i);
      write("b", T0 + i * SCRAPE_MS + 7_000, i + 0.5);
    }
    assertThat(stored("requests_total").getLast().value).isEqualTo(19.5);
    assertThat(distances().shortest).isGreaterThan(0.85);
  }

  /** When one server scrapes a series. */
  private record Scrapes(String replica, List<Long> timesMs) {}

  /** Writes the scrapes of all servers in the order of their times. */
  private void write(String name, Scrapes... servers) throws Exception {
    List<Map.Entry<Long, String>> all = new ArrayList<>();
    for (Scrapes server : servers) {
      server.timesMs.forEach(timeMs -> all.add(Map.entry(timeMs, server.replica)));
    }
    all.sort(Map.Entry.comparingByKey());
    for (Map.Entry<Long, String> each : all) {
      write("c", each.getValue(), name, each.getKey(), Double.doubleToRawLongBits(each.getKey()));
    }
  }

  /** Each scrape is up to a tenth of the interval late, unless {@code jitter} is null. */
  private static Scrapes scrapes(
      String replica, long fromMs, long intervalMs, int count, @Nullable SplittableRandom jitter) {
    List<Long> timesMs = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      timesMs.add(
          fromMs + i * intervalMs + (jitter == null ? 0 : jitter.nextLong(intervalMs / 10)));
    }
    return new Scrapes(replica, timesMs);
  }

  private List<Long> storedTimes(String name, long fromMs, long upToMs) {
    return stored(name).stream()
        .map(Stored::timestampMs)
        .filter(timeMs -> timeMs >= fromMs && timeMs < upToMs)
        .toList();
  }

  /**
   * Both servers scrape 20 times; then the owner dies and the other goes on. Returns the time after
   * that, since the Head accepts no series that is hours behind the others.
   */
  private long assertOneSamplePerScrape(
      String name, long fromMs, long intervalMs, long offsetMs, @Nullable SplittableRandom jitter)
      throws Exception {
    Scrapes a = scrapes("a", fromMs, intervalMs, 20, jitter);
    write(name, a, scrapes("b", fromMs + offsetMs, intervalMs, 20, jitter));
    long endMs = fromMs + 20 * intervalMs;
    List<Long> times = storedTimes(name, fromMs, Long.MAX_VALUE);
    assertThat(times).as(name).hasSizeBetween(19, 23);
    assertThat(storedTimes(name, fromMs + 4 * intervalMs, Long.MAX_VALUE))
        .as("%s, once the interval is known", name)
        .hasSizeBetween(15, 17);

    boolean isOwnedByA = a.timesMs.contains(times.getLast());
    long nextMs = isOwnedByA ? endMs + offsetMs : endMs;
    write(name, scrapes(isOwnedByA ? "b" : "a", nextMs, intervalMs, 4, jitter));
    List<Long> settled = storedTimes(name, fromMs + 4 * intervalMs, Long.MAX_VALUE);
    assertThat(settled.getLast()).as(name).isGreaterThanOrEqualTo(nextMs + 3 * intervalMs);
    for (int i = 1; i < settled.size(); i++) {
      assertThat((double) (settled.get(i) - settled.get(i - 1)) / intervalMs)
          .as("%s, scrapes before sample %s of %s", name, i, settled)
          .isBetween(0.75, 2.2);
    }
    return endMs + 6 * intervalMs;
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 5, 15, 30, 45, 60, 120, 300, 900, 3600})
  @Slow
  void oneSamplePerScrapeAtAnyIntervalAndOffset(long seconds) throws Exception {
    begin();
    long intervalMs = seconds * 1000;
    SplittableRandom jitter = new SplittableRandom(seconds);
    long nowMs = T0;
    for (int percent = 0; percent < 100; percent++) {
      long offsetMs = intervalMs * percent / 100;
      nowMs = assertOneSamplePerScrape("exact_" + percent, nowMs, intervalMs, offsetMs, null);
      nowMs = assertOneSamplePerScrape("jitter_" + percent, nowMs, intervalMs, offsetMs, jitter);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 15, 60, 300, 3600})
  @Slow
  void oneSamplePerScrapeAfterTheIntervalChanges(long secondsBefore) throws Exception {
    begin();
    SplittableRandom random = new SplittableRandom(secondsBefore);
    long beforeMs = secondsBefore * 1000;
    long nowMs = T0;
    for (long seconds : new long[] {1, 10, 15, 30, 60, 120, 300, 3600}) {
      for (int percent = 0; percent < 100; percent += 5) {
        String name = "then_" + seconds + "s_" + percent;
        write(
            name,
            scrapes("a", nowMs, beforeMs, 12, null),
            scrapes("b", nowMs + random.nextLong(beforeMs), beforeMs, 12, null));
        nowMs =
            assertOneSamplePerScrape(
                name,
                nowMs + 12 * beforeMs,
                seconds * 1000,
                seconds * 10 * percent,
                random.nextBoolean() ? random : null);
      }
    }
  }

  /** Outages in a row look like a longer interval. Returns the time of the last lone sample. */
  private long writeLoneSamples(String name, int count, long silentMs) throws Exception {
    writePairUpTo75(name);
    long atMs = T0 + 75_000;
    for (int i = 0; i < count; i++) {
      atMs += silentMs;
      write("c", i % 2 == 0 ? "b" : "a", name, atMs, 0);
    }
    return atMs;
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void aBacklogFillsTheGapBetweenTwoOutages(int ownersScrapesSince) throws Exception {
    begin();
    for (long silentMs = 48_000; silentMs < 600_000; silentMs += SCRAPE_MS) {
      String name = "silent_" + silentMs;
      long endMs = writeLoneSamples(name, 2, silentMs);
      write(name, scrapes("a", endMs + SCRAPE_MS, SCRAPE_MS, ownersScrapesSince, null));
      long fromMs = endMs - silentMs + SCRAPE_MS;
      Scrapes backlog = scrapes("b", fromMs, SCRAPE_MS, (int) (silentMs / SCRAPE_MS) - 1, null);
      write(name, backlog);
      assertThat(storedTimes(name, fromMs, endMs)).as(name).isEqualTo(backlog.timesMs);
    }
  }

  /**
   * Both servers buffer through outages, and lose that when they restart. Requests that time out
   * may be stored all the same, and their samples are sent again.
   */
  @Test
  @Slow
  void retriesAfterOutagesDoubleNoScrape() throws Exception {
    begin();
    for (int seed = 0; seed < 300; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      String name = "retried_" + seed;
      List<List<Long>> unsent = List.of(new ArrayList<>(), new ArrayList<>());
      int[] deadUntil = new int[2];
      int outageUntil = 0;
      for (int scrape = 0; scrape < 200; scrape++) {
        if (scrape > 5 && random.nextInt(25) == 0) {
          outageUntil = scrape + random.nextInt(40);
        }
        for (int server = 0; server < 2; server++) {
          List<Long> own = unsent.get(server);
          if (scrape > 5 && random.nextInt(40) == 0) {
            deadUntil[server] = scrape + random.nextInt(16);
            own.clear();
          }
          if (scrape < deadUntil[server]) {
            continue;
          }
          own.add(T0 + scrape * SCRAPE_MS + server * SCRAPE_MS / 2);
          if (scrape >= outageUntil || random.nextInt(12) == 0) {
            writeAtOnce(name, new Scrapes(server == 0 ? "a" : "b", own));
            if (scrape >= outageUntil) {
              own.clear();
            }
          }
        }
      }
      List<Long> times = storedTimes(name, 0, Long.MAX_VALUE);
      for (int i = 1; i < times.size(); i++) {
        assertThat(times.get(i) - times.get(i - 1))
            .as("seed %d, at scrape %d", seed, (times.get(i) - T0) / SCRAPE_MS)
            .isGreaterThanOrEqualTo(SCRAPE_MS);
      }
    }
  }

  @Test
  void theAnswerToATakeoverCountsItsOwnDuplicates() throws Exception {
    loseTheOwner();
    WriteReply reply = answer(T0 + 97_000, T0 + 52_000);
    assertThat(storedTimes("m", T0 + 50_000, Long.MAX_VALUE))
        .containsExactly(T0 + 60_000, T0 + 82_000, T0 + 97_000);
    assertThat(reply.http().headers()).containsEntry(Refusals.DUPLICATES_HEADER, "1");
    assertThat(reply.written().samples()).isEqualTo(2);
  }

  @Test
  void theAnswerToATakeoverDoesNotCountRecalledSamples() throws Exception {
    loseTheOwner();
    long laterMs = T0 + 3 * LENGTH_MS;
    write("a", laterMs, 1); // another series
    WriteReply reply = answer(laterMs);
    assertThat(storedTimes("m", T0 + 61_000, Long.MAX_VALUE)).containsExactly(T0 + 82_000, laterMs);
    assertThat(reply.written().samples()).isEqualTo(1);
    assertThat(reply.http().status()).isEqualTo(204);
  }

  @Test
  void aFailedScrapeInABacklogIsKeptAlthoughTheOtherReachesTheTargetNow() throws Exception {
    begin();
    long up = Double.doubleToRawLongBits(1);
    for (int i = 0; i < 3; i++) {
      write("c", "a", "up", T0 + 3 * LENGTH_MS + i * SCRAPE_MS, up);
      write("c", "b", "up", T0 + 3 * LENGTH_MS + i * SCRAPE_MS + 7_000, up);
    }

    write("c", "a", "up", T0, up);
    write("c", "a", "up", T0 + SCRAPE_MS, 0);

    assertThat(storedTimes("up", T0, T0 + LENGTH_MS)).containsExactly(T0, T0 + SCRAPE_MS);
  }

  /** The owner's last sample is at 60 s. Those of b at 67 s and 82 s are dropped. */
  private void loseTheOwner() throws Exception {
    begin();
    write("m", scrapes("a", T0, SCRAPE_MS, 5, null), scrapes("b", T0 + 7_000, SCRAPE_MS, 6, null));
    assertThat(stored("m")).hasSize(5);
  }

  private WriteReply answer(Long... timesMs) throws Exception {
    Refusals refusals = new Refusals();
    SampleBatch batch = filtered(request("m", new Scrapes("b", List.of(timesMs))), refusals);
    AppendResult.Applied judged = (AppendResult.Applied) append(batch);
    refusals.addAll(judged, batch, storage);
    return WriteReply.stored(refusals, Written.of(judged, batch, refusals.recalled()));
  }

  private void writeAtOnce(String name, Scrapes scrapes) throws Exception {
    write(request(name, scrapes));
  }

  private static RawRequest request(String name, Scrapes scrapes) {
    RawRequest series =
        new RawRequest()
            .raw(
                RawRequest.labels(
                    "__name__", name, "__replica__", scrapes.replica, "cluster", "c", "job", "a"));
    scrapes.timesMs.forEach(each -> series.field(RawRequest.SAMPLE, RawRequest.sample(each, 0)));
    return new RawRequest().field(RawRequest.SERIES, series.bytes());
  }

  /** One request both takes the series back and brings the samples that fill the gap. */
  @ParameterizedTest
  @ValueSource(ints = {2, 3, 8})
  void aBacklogThatPassesALoneSampleFillsTheGapBeforeIt(int scrapesBeyond) throws Exception {
    begin();
    for (int missed = 3; missed < 20; missed++) {
      String name = "missed_" + missed;
      long loneMs = writeLoneSamples(name, 1, missed * SCRAPE_MS + SCRAPE_MS / 2);
      long fromMs = T0 + 75_000 + SCRAPE_MS;
      Scrapes backlog = scrapes("a", fromMs, SCRAPE_MS, missed + 1 + scrapesBeyond, null);
      writeAtOnce(name, backlog);
      List<Long> expected = new ArrayList<>(backlog.timesMs);
      expected.set(missed, loneMs); // it stands for the scrapes on both of its sides
      expected.remove(missed - 1);
      assertThat(storedTimes(name, fromMs, Long.MAX_VALUE)).as(name).isEqualTo(expected);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3, 4})
  void aServerTakesOverInTimeAfterOutagesInARow(int outages) throws Exception {
    begin();
    for (long silentMs = 33_000; silentMs < 600_000; silentMs += SCRAPE_MS) {
      for (long offsetMs = 1_000; offsetMs < SCRAPE_MS; offsetMs += 1_000) {
        String name = "silent_" + silentMs + "_offset_" + offsetMs;
        long endMs = writeLoneSamples(name, outages, silentMs);
        Scrapes other = scrapes(outages % 2 == 0 ? "b" : "a", endMs + offsetMs, SCRAPE_MS, 8, null);
        write(name, other);
        assertThat(storedTimes(name, endMs + SCRAPE_MS, Long.MAX_VALUE))
            .as(name)
            .isEqualTo(other.timesMs.subList(1, 8));
      }
    }
  }

  @Test
  void aLateScrapeDoesNotMakeBothServersWrite() throws Exception {
    begin();
    for (long lateMs = 1_000; lateMs < SCRAPE_MS; lateMs += 1_000) {
      for (long offsetMs = 0; offsetMs < SCRAPE_MS; offsetMs += 500) {
        String name = "late_" + lateMs + "_offset_" + offsetMs;
        Scrapes a = scrapes("a", T0, SCRAPE_MS, 20, null);
        a.timesMs.set(5, a.timesMs.get(5) + lateMs);
        write(name, a, scrapes("b", T0 + offsetMs, SCRAPE_MS, 20, null));
        assertThat(stored(name)).as(name).hasSizeBetween(19, 21);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"0, 15, 7", "0, 120, 55", "0, 300, 100", "10, 60, 26"})
  void slowScrapesCostThreeExtraSamplesAtMost(int fastScrapes, long seconds, long offsetSeconds)
      throws Exception {
    begin();
    long offsetMs = offsetSeconds * 1000;
    write(
        "m",
        scrapes("a", T0, SCRAPE_MS, fastScrapes, null),
        scrapes("b", T0 + offsetMs % SCRAPE_MS, SCRAPE_MS, fastScrapes, null));
    assertOneSamplePerScrape("m", T0 + fastScrapes * SCRAPE_MS, seconds * 1000, offsetMs, null);
  }

  private void beginAsANewCluster() {
    begin();
    assertThat(storage.configure(SettingsTable.defaults())).isTrue();
    storage.publish(++index);
  }

  @ParameterizedTest
  @ValueSource(longs = {5, 15, 30, 60, 90})
  void aNewSeriesGetsNoSampleTooManyWithoutASetting(long seconds) throws Exception {
    beginAsANewCluster();
    long intervalMs = seconds * 1000;
    for (int percent = 0; percent < 100; percent += 3) {
      String name = "offset_" + percent;
      Scrapes a = scrapes("a", T0, intervalMs, 6, null);
      write(name, a, scrapes("b", T0 + intervalMs * percent / 100, intervalMs, 6, null));
      assertThat(storedTimes(name, T0, Long.MAX_VALUE)).as(name).isEqualTo(a.timesMs);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 5, 15, 30, 60})
  void anOwnerThatFailsAfterTheFirstSampleLeavesTheUsualGap(long seconds) throws Exception {
    beginAsANewCluster();
    long intervalMs = seconds * 1000;
    for (int percent = 0; percent < 100; percent += 3) {
      String name = "offset_" + percent;
      Scrapes b = scrapes("b", T0 + intervalMs * percent / 100, intervalMs, 4, null);
      write(name, scrapes("a", T0, intervalMs, 1, null), b);
      List<Long> times = storedTimes(name, T0, Long.MAX_VALUE);
      assertThat(times).as(name).startsWith(T0).containsAll(b.timesMs.subList(1, 4));
      assertThat((double) (times.get(1) - T0) / intervalMs).as(name).isBetween(0.85, 2.0);
    }
  }

  /** Writes 14 scrapes of each server, apart from those that "a" misses after its first. */
  private void writeNewSeries(
      String name, boolean sendsMarker, long intervalMs, long lagMs, SplittableRandom random)
      throws Exception {
    long offsetMs = random.nextLong(1, intervalMs);
    int missed = random.nextInt(1, 10);
    List<Delivery> all = new ArrayList<>();
    for (int scrape = 0; scrape < 14; scrape++) {
      long atMs = scrape * intervalMs;
      if (scrape == 0 || scrape > missed || (scrape == 1 && sendsMarker)) {
        all.add(new Delivery(atMs, 0, atMs));
      }
      all.add(new Delivery(atMs + offsetMs + lagMs, 1, atMs + offsetMs));
    }
    all.sort(Comparator.comparingLong(Delivery::comesMs));
    for (Delivery each : all) {
      long bits = sendsMarker && each.scrapedMs == intervalMs ? Samples.STALE : 0;
      write("c", each.replica == 0 ? "a" : "b", name, T0 + each.scrapedMs, bits);
    }
  }

  @SeededTest(value = 12, regressions = 40)
  void aNewSeriesHasTheUsualGapUnlessTheOtherLagsAndNoScrapeTwice(long seed) throws Exception {
    beginAsANewCluster();
    SplittableRandom random = new SplittableRandom(seed);
    for (int series = 0; series < 60; series++) {
      boolean sendsMarker = random.nextBoolean();
      long intervalMs = 1000L * List.of(1, 5, 10, 15, 30, 60).get(random.nextInt(6));
      long lagMs = random.nextBoolean() ? 0 : random.nextLong(15 * intervalMs);
      String name = "m" + series;
      writeNewSeries(name, sendsMarker, intervalMs, lagMs, random);

      // These are the limits that docs/ha-pairs.md states. After a marker, 54 s are lost at each
      // end of a longer gap, and the rest of it may be too short to hold a scrape.
      long unfilledMs = 108_000 + (sendsMarker ? intervalMs : 0);
      long gapMaxMs = lagMs == 0 ? 2 * intervalMs : Math.max(unfilledMs, 4 * intervalMs);
      List<Long> times = storedTimes(name, T0, Long.MAX_VALUE);
      assertThat(times.getLast()).as(name).isGreaterThanOrEqualTo(T0 + 12 * intervalMs);
      for (int i = 1; i < times.size(); i++) {
        assertThat(times.get(i) - times.get(i - 1))
            .as("marker %s, every %d ms, lag %d ms: %s", sendsMarker, intervalMs, lagMs, times)
            .isBetween(intervalMs * 85 / 100, gapMaxMs);
      }
    }
  }

  /** Writes samples such as "b4.5", of "b" at 4.5 s, or "a15!" for a marker, in this order. */
  private List<Double> storedSecondsAfter(String arrivals) throws Exception {
    for (String each : arrivals.split(" ", -1)) {
      long atMs = Math.round(1000 * Double.parseDouble(each.substring(1).replace("!", "")));
      write("c", each.substring(0, 1), "m", T0 + atMs, each.endsWith("!") ? Samples.STALE : 0);
    }
    return stored("m").stream().map(each -> (each.timestampMs - T0) / 1000.0).toList();
  }

  /** The other's first scrape, on time or nine seconds late, duplicates the owner's first. */
  @ParameterizedTest
  @ValueSource(strings = {"b1", "b10"})
  void theOtherGoesOnAtOnceIfTheOwnersSecondScrapeFails(String first) throws Exception {
    beginAsANewCluster();
    assertThat(storedSecondsAfter("a0 " + first + " a15! b16 b31 b46 b61"))
        .containsExactly(0.0, 16.0, 31.0, 46.0, 61.0);
  }

  @Test
  void theOtherGoesOnAtOnceAlsoIfTheirSamplesComeInTurns() throws Exception {
    beginAsANewCluster();
    assertThat(storedSecondsAfter("a0 b14 a15! a30 b29 a45 b44 a60 b59"))
        .containsExactly(0.0, 29.0, 44.0, 59.0);
  }

  @Test
  void aSampleThatWasRefusedAsTooNewDoesNotHideItsSendersLaterOnes() throws Exception {
    beginAsANewCluster();
    maxMs = T0 + LogAppender.FUTURE_MAX.toMillis();
    assertThat(storedSecondsAfter("a0")).containsExactly(0.0);
    Refusals refusals = new Refusals();
    RawRequest ahead = add(new RawRequest(), "c", "b", "m", maxMs + 1, 0);
    SampleBatch batch = decoded(ahead, refusals);
    assertThat(refusals.count()).isOne();

    assertThat(storedSecondsAfter("b1 a15! b16 b31")).containsExactly(0.0, 16.0, 31.0);
    assertThat(batch.isEmpty()).isTrue();
  }

  @Test
  void aThirdSenderGoesOnIfTwoStopAfterTheirFirstScrape() throws Exception {
    beginAsANewCluster();
    assertThat(storedSecondsAfter("a0 b1 c2 c17 c32 c47")).containsExactly(0.0, 17.0, 32.0, 47.0);
  }

  @SeededTest(12)
  void aPreferredSenderDoesNotWaitForTheAssumedIntervalInANewSeries(long seed) throws Exception {
    begin(
        Map.of(
            Settings.PREFERENCES.name(),
            "c&b&" + 2 * T0,
            Settings.FAILOVER_TIMEOUT.name(),
            "60000"));
    SplittableRandom random = new SplittableRandom(seed);
    for (int series = 0; series < 30; series++) {
      long intervalMs = 1000L * List.of(5, 10, 15, 30, 60).get(random.nextInt(5));
      long offsetMs = random.nextLong(1, intervalMs);
      List<Delivery> all = new ArrayList<>();
      for (long atMs = 0; atMs < 14 * intervalMs; atMs += intervalMs) {
        all.add(new Delivery(atMs + random.nextLong(5_000), 0, atMs));
        all.add(new Delivery(atMs + offsetMs + random.nextLong(5_000), 1, atMs + offsetMs));
      }
      all.sort(Comparator.comparingLong(Delivery::comesMs));
      for (Delivery each : all) {
        write("c", each.replica == 0 ? "a" : "b", "m" + series, T0 + each.scrapedMs, 0);
      }

      List<Long> times = storedTimes("m" + series, T0, Long.MAX_VALUE);
      assertThat(times.getLast()).isGreaterThanOrEqualTo(T0 + 13 * intervalMs);
      for (int i = 1; i < times.size(); i++) {
        assertThat(times.get(i) - times.get(i - 1))
            .as("every %d ms: %s", intervalMs, times)
            .isBetween(intervalMs * 85 / 100, 2 * intervalMs);
      }
    }
  }

  /** A limit that docs/ha-pairs.md states: only a takeover recalls the sample at 64 s. */
  @Test
  void anOwnerThatReturnsBeforeTheTakeoverCostsOneScrape() throws Exception {
    beginAsANewCluster();
    assertThat(storedSecondsAfter("a0 a15 a30 a45 b64 a90 b79 a105"))
        .containsExactly(0.0, 15.0, 30.0, 45.0, 90.0, 105.0);
  }

  /**
   * Both scrape every 15 seconds, and one scrape is late. Each order begins as it would with a
   * shorter interval and missed scrapes, so filling that supposed gap would store a scrape twice.
   */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "a0 a15 b18 b19.5 a30 b34.5 a45",
        "a0 a20.25 a30 b10.5 a45 b25.5",
        "a0 b4.5 a15 b19.5 b34.5 a43.5 a45 b49.5"
      })
  void aLateScrapeInANewSeriesIsNotTakenForItsInterval(String arrivals) throws Exception {
    beginAsANewCluster();
    assertThat(storedSecondsAfter(arrivals)).hasSize(4).startsWith(0.0).endsWith(45.0);
  }

  @Test
  void aPreferredSenderBecomesTheOnlyWriterAtALongInterval() throws Exception {
    begin(Map.of(Settings.PREFERENCES.name(), "c&b&" + 2 * T0));
    for (long offsetMs = 0; offsetMs < 300_000; offsetMs += 10_000) {
      String name = "offset_" + offsetMs;
      Scrapes b = scrapes("b", T0 + offsetMs, 300_000, 20, null);
      write(name, scrapes("a", T0, 300_000, 20, null), b);
      assertThat(storedTimes(name, T0 + 5 * 300_000, Long.MAX_VALUE))
          .as(name)
          .isEqualTo(b.timesMs.subList(5, 20));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {64, 300})
  void longNamesThatDifferOnlyAtTheirEndsAreTwoReplicas(int length) throws Exception {
    begin();
    for (int i = 0; i < 3; i++) {
      write("x".repeat(length) + "a", T0 + i * SCRAPE_MS, i);
      write("x".repeat(length) + "b", T0 + i * SCRAPE_MS + 1_000, i);
    }
    assertThat(stored("requests_total")).hasSize(3);
  }

  @Test
  void theDeltasOfAnotherReplicaAreRefusedAndNotDropped() throws Exception {
    begin();
    SampleBatch first = filtered(delta("a", T0));
    SampleBatch together = filtered(delta("b", T0 + 1));
    append(first);
    AppendResult.Applied judged =
        ReplicaDeltas.refuse((AppendResult.Applied) append(together), together, storage);
    assertThat(judged.refused()).hasSize(1);
    assertThat(judged.duplicates()).isZero();

    Refusals refusals = new Refusals();
    assertThat(decoded(delta("b", T0 + 2), refusals).isEmpty()).isTrue();
    assertThat(refusals.text()).startsWith(ReplicaDeltas.REASON);
    assertThat(refusals.duplicates()).isZero();

    write(delta("a", T0 + SCRAPE_MS));
    assertThat(stored("m")).hasSize(2);
  }

  @Test
  void aRefusedDeltaIsNotStoredAtTheTakeover() throws Exception {
    begin();
    for (int i = 0; i < 3; i++) {
      write(delta("a", T0 + i * SCRAPE_MS));
    }
    Refusals refusals = new Refusals();
    assertThat(decoded(delta("b", T0 + 3 * SCRAPE_MS), refusals).isEmpty()).isTrue();
    assertThat(refusals.count()).isOne();

    write(delta("b", T0 + 4 * SCRAPE_MS));
    assertThat(stored("m")).hasSize(4);
  }

  private static RawRequest delta(String replica, long timestampMs) {
    RawRequest series =
        new RawRequest()
            .raw(
                RawRequest.labels(
                    "__name__", "m", "__replica__", replica, "__temporality__", "delta"));
    series.field(RawRequest.SAMPLE, RawRequest.sample(timestampMs, 1));
    return new RawRequest().field(RawRequest.SERIES, series.bytes());
  }

  /** The name is cut inside an emoji. */
  @Test
  void aLongNameIsTheSameInTheLogAsOnTheLeader() throws Exception {
    begin();
    String name = "😀".repeat(70);
    for (int i = 0; i < 3; i++) {
      write(name, name, "m", T0 + i * SCRAPE_MS, 0);
    }
    assertThat(stored("m")).hasSize(3);
  }

  @Test
  void aRequestWithTooManySendersIsRejected() throws Exception {
    begin();
    RawRequest request = new RawRequest();
    for (int i = 0; i < 2 * SenderReader.REPLICAS_MAX; i++) {
      add(request, "c", "r" + i % SenderReader.REPLICAS_MAX, "m" + i, T0, 0);
    }
    write(request);
    assertThat(storage.haSenderStats()).hasSize(SenderReader.REPLICAS_MAX);

    add(request, "c", "one more", "m", T0, 0);
    assertThatThrownBy(() -> write(request))
        .isInstanceOfSatisfying(BadRequest.class, e -> assertThat(e.status()).isEqualTo(413))
        .hasMessageContaining("more than 1000 HA senders");
  }

  @Test
  void aSnapshotKnowsTheOwners(@TempDir Path directory) throws Exception {
    begin();
    for (Delivery each : deliveries(new SplittableRandom(7), 6_000)) {
      write(each.replica == 0 ? "a" : "b", T0 + each.scrapedMs, each.scrapedMs / 1000.0);
    }
    Path image = directory.resolve("head");
    byte[] hash;
    try (ShardSnapshot snapshot = storage.snapshot()) {
      hash = snapshot.stateHash();
    }
    try (Shard loaded = new Shard(HeadImages.reloaded(state, image, Blocks.NONE));
        ShardSnapshot again = loaded.snapshot()) {
      assertThat(again.stateHash()).isEqualTo(hash);
      assertThat(loaded.settings()).isEqualTo(storage.settings());
      assertThat(loaded.haSenderStats().stream().mapToLong(each -> each.ownedSeries()).sum())
          .isEqualTo(1);
    }
  }

  @Test
  void seriesWithoutTheReplicaLabelAreStoredNormally() throws Exception {
    begin(Map.of(Settings.REPLICA_LABEL.name(), ""));
    write("a", T0, 1);
    write("b", T0 + 1, 2);
    assertThat(
            storage.refOf(
                Labels.of(
                    "__name__", "requests_total", "__replica__", "a", "cluster", "c", "job", "a")))
        .isPositive();
    assertThat(storage.stats().seriesCount()).isEqualTo(2);
  }
}
