package io.rafttsdb.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.cli.DataFiles.Damage;
import io.rafttsdb.cli.DataFiles.Kind;
import io.rafttsdb.cli.KnownHistory.Point;
import io.rafttsdb.cli.Program.Run;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.node.NodeEnd;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.activity.ActivityTracker;
import io.rafttsdb.node.cluster.identity.StartRefused;
import io.rafttsdb.node.diagnosis.ReadsFile;
import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.DurableFiles;
import io.rafttsdb.testing.LiveFiles;
import io.rafttsdb.testing.Scope;
import io.rafttsdb.testing.Seeds;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Damages one file of a stopped node, and then does what the node's message and docs/recovery.md
 * say. The node must end up serving every sample, except in the ranges that a command has named
 * beforehand, and no deleted one.
 *
 * <p>By default a few cases are drawn; the nightly run does every damage to every kind of file.
 * {@code -Drafttsdb.damage.cases} is a regular expression that selects cases by name.
 */
@Slow
final class DamageTest {

  private static final long SEED = Seeds.first();
  private static final int QUICK_CASES = 4;

  /** Damage to any other kind of file costs a single node no sample. */
  private static final Set<Kind> WITHOUT_A_COPY =
      EnumSet.of(Kind.HEAD_CHUNKS, Kind.BLOCK_META, Kind.BLOCK_INDEX, Kind.BLOCK_CHUNKS);

  /** What the others make of a member whose file {@code starts} is gone. */
  private static final String OLDER_COPY = "an older copy of this node's disk";

  private static final Pattern RANGE = Pattern.compile("from (\\S+Z) (?:to (\\S+Z)|on)");
  private static final Pattern LOST_BLOCK = Pattern.compile("lost: block (\\w{26})");

  @TempDir static Path root;
  private static NodesInProcess single;
  private static KnownHistory history;

  /** The ranges that commands have named as lost before they changed anything. */
  private final List<Range> named = new ArrayList<>();

  private enum Stop {
    CLEAN,
    KILLED
  }

  private record Range(long minMs, long maxMs) {}

  record Case(Kind kind, Damage damage, Stop stop) {
    @Override
    public String toString() {
      return kind + " " + damage + " " + stop;
    }

    void inflict(Path data) throws IOException {
      Random random = new Random(new Random(SEED).nextLong() ^ toString().hashCode());
      List<Path> files = kind.filesIn(data);
      String done = damage.inflict(files.get(random.nextInt(files.size())), random);
      System.out.println("seed " + SEED + ", " + this + ": " + done);
    }
  }

  private static List<Case> cases(int quickCount, Stop... stops) {
    List<Case> cases = new ArrayList<>();
    for (Kind kind : Kind.values()) {
      for (Damage damage : Damage.values()) {
        Stream.of(stops).forEach(stop -> cases.add(new Case(kind, damage, stop)));
      }
    }
    String selected = System.getProperty("rafttsdb.damage.cases");
    if (selected != null) {
      return cases.stream().filter(each -> each.toString().matches(selected)).toList();
    }
    if (Scope.ALL.isIncluded()) {
      return List.copyOf(cases);
    }
    Collections.shuffle(cases, new Random(SEED));
    return List.copyOf(cases.subList(0, quickCount));
  }

  static List<Case> casesOfASingleNode() {
    return cases(QUICK_CASES, Stop.values());
  }

  /** Two copies of a node with two snapshots and a purged log: one killed, one stopped cleanly. */
  @BeforeAll
  static void writeHistory() throws Exception {
    single = new NodesInProcess(root, 1, KnownHistory.CONFIGURATION);
    history = new KnownHistory(single, root);
    Path data = single.dataOf(0);
    single.startAll();
    history.begin();
    eventually(() -> hasFlushedChunks(data));
    for (int restart = 0; restart < 2; restart++) {
      single.stop(0);
      single.startAll();
      for (int entry = 0; entry < 5; entry++) {
        history.write(0, 10);
      }
    }
    history.importBlock(40);
    history.write(0, 10);
    eventually(() -> copyWhenIdle(data, copyOf(Stop.KILLED)));
    single.stop(0);
    DataFiles.copy(data, copyOf(Stop.CLEAN));
    for (Stop stop : Stop.values()) {
      // As a purge does, for which this log is too short. The older snapshot covers the segment.
      for (Path segment : Kind.CLOSED_SEGMENT.filesIn(copyOf(stop))) {
        if (segment.getFileName().toString().startsWith("log_0-")) {
          Files.delete(segment);
        }
      }
    }
  }

  private static Path copyOf(Stop stop) {
    return root.resolve(stop.name());
  }

  private static boolean hasFlushedChunks(Path data) throws IOException {
    List<Path> files = Kind.HEAD_CHUNKS.filesIn(data);
    return !files.isEmpty() && Files.size(files.getFirst()) > 200;
  }

  /**
   * Copies a running node once its commit mark has caught up; false if a file changed meanwhile.
   */
  private static boolean copyWhenIdle(Path data, Path copy) throws Exception {
    long markIndex = CommitMark.read(data.resolve("shard-0")).orElseThrow().index();
    String status = single.get(0, "/api/v1/cluster/status").body();
    if (!Pattern.compile("\"commitIndex\" : " + markIndex + "\\b").matcher(status).find()) {
      return false;
    }
    try {
      DurableFiles.delete(copy);
      DataFiles.copy(data, copy);
      return DataFiles.contents(copy).equals(DataFiles.contents(data));
    } catch (NoSuchFileException | UncheckedIOException changed) {
      return false;
    }
  }

  @AfterEach
  void stop() {
    single.stop(0);
  }

  @AfterAll
  static void close() {
    single.close();
  }

  @Test
  void everyFileHasAKind() throws IOException {
    for (Stop stop : Stop.values()) {
      Set<Path> known = new HashSet<>(Set.of(copyOf(stop).resolve("ballast")));
      known.add(copyOf(stop).resolve(ActivityTracker.FILE_NAME)); // see ActivityTrackerTest
      known.add(copyOf(stop).resolve(ReadsFile.NAME)); // see ReadsHistoryTest
      known.add(copyOf(stop).resolve("rule-digests")); // see RuleFileRecordTest
      known.add(copyOf(stop).resolve("shard-0/scrub")); // see ScrubRoundsTest
      for (Kind kind : Kind.values()) {
        assertThat(kind.filesIn(copyOf(stop))).as("%s", kind).isNotEmpty();
        known.addAll(kind.filesIn(copyOf(stop)));
      }
      assertThat(LiveFiles.below(copyOf(stop))).isSubsetOf(known);
    }
  }

  @ParameterizedTest
  @MethodSource("casesOfASingleNode")
  void aSingleNode(Case damaged) throws Exception {
    damaged.inflict(fresh(damaged.stop));

    Set<Point> missing = missingAfterTheSteps();

    boolean isLogNeeded = damaged.kind == Kind.OPEN_SEGMENT && damaged.stop == Stop.KILLED;
    if (!WITHOUT_A_COPY.contains(damaged.kind) && !isLogNeeded) {
      assertThat(missing).isEmpty();
    }
    if (isLogNeeded || damaged.kind == Kind.HEAD_CHUNKS) {
      assertThat(missing).allMatch(point -> point.timestampMs() >= history.liveFromMs);
    } else {
      assertThat(missing).hasSizeLessThanOrEqualTo(5 * KnownHistory.BLOCK_SERIES); // one block
    }
    if (!isLogNeeded) {
      history.assertRuleAndSettingsKept(0);
    }
  }

  @Test
  void aFlippedBitInADenseSegmentCostsAtMostItsBlock() throws Exception {
    List<Path> dense = new ArrayList<>();
    for (Path segment : Kind.BLOCK_CHUNKS.filesIn(fresh(Stop.CLEAN))) {
      if (Files.readAllBytes(segment)[Integer.BYTES] == 2) { // the version follows the magic number
        dense.add(segment);
      }
    }
    String _ = Damage.FLIPPED_BIT.inflict(dense.getFirst(), new Random(SEED));

    assertThat(missingAfterTheSteps()).hasSizeLessThanOrEqualTo(5 * KnownHistory.BLOCK_SERIES);
  }

  /** Both snapshots link the file. */
  @Test
  void aFlippedBitInTheHeadsChunksCostsOneChunk() throws Exception {
    Path file = Kind.HEAD_CHUNKS.filesIn(fresh(Stop.CLEAN)).getFirst();
    byte[] bytes = Files.readAllBytes(file);
    bytes[50] ^= 1;
    Files.write(file, bytes);

    Set<Point> missing = missingAfterTheSteps();

    assertThat(missing).isNotEmpty().hasSizeLessThanOrEqualTo(240);
    assertThat(missing.stream().map(Point::value).distinct()).hasSize(1);
    history.assertRuleAndSettingsKept(0);
  }

  @Test
  void aBlockThatOnlyALostEntryNamedIsKept() throws Exception {
    Files.delete(Kind.OPEN_SEGMENT.filesIn(fresh(Stop.KILLED)).getFirst());

    assertThat(missingAfterTheSteps())
        .isNotEmpty()
        .allMatch(point -> point.timestampMs() >= history.liveFromMs);
    assertThat(history.succeed(0, "settings")).containsPattern("retention_time +none");
  }

  @Test
  void theSettingsOutliveAllImages() throws Exception {
    Path data = fresh(Stop.CLEAN);
    for (Path image : Kind.HEAD_IMAGE.filesIn(data)) {
      Files.delete(image);
    }

    assertThat(repair(data)).doesNotContain("the settings are lost");

    assertThat(refusalOf(single, 0, data, NodesInProcess.ALONE)).isEmpty();
    assertThat(history.succeed(0, "settings"))
        .containsPattern("distinct_sources +true")
        .containsPattern("influx_bucket_label +bucket")
        .containsPattern("retention_time +none");
  }

  @Test
  void aChangeOfSettingsOutlivesItsLogEntry() throws Exception {
    Path data = fresh(Stop.CLEAN);
    Path killed = root.resolve("changed");
    single.startAll();
    String _ = history.succeed(0, "settings", "tenant_label=team");
    eventually(() -> {
      Path copy = Kind.SETTINGS.filesIn(data).getFirst();
      return new String(Files.readAllBytes(copy), UTF_8).contains("team")
          && copyWhenIdle(data, killed);
    });
    single.stop(0);
    DurableFiles.delete(data);
    DataFiles.copy(killed, data);
    Files.delete(Kind.OPEN_SEGMENT.filesIn(data).getFirst());

    String _ = repair(data);

    assertThat(refusalOf(single, 0, data, NodesInProcess.ALONE)).isEmpty();
    assertThat(history.succeed(0, "settings")).containsPattern("tenant_label +team");
  }

  @Test
  void withoutAnyImageRecoverAndRepairKeepEveryBlockAndSayWhatTheyCannotKnow() throws Exception {
    Path data = fresh(Stop.CLEAN);
    String _ = Damage.FLIPPED_BIT.inflict(Kind.SETTINGS.filesIn(data).getFirst(), new Random(SEED));
    for (Path image : Kind.HEAD_IMAGE.filesIn(data)) {
      String _ = Damage.FLIPPED_BIT.inflict(image, new Random(SEED));
    }
    Set<Point> inBlocks = new HashSet<>(history.samples);
    inBlocks.removeIf(point -> point.timestampMs() >= history.liveFromMs);
    inBlocks.addAll(history.deleted);
    Path recovered = root.resolve("from-blocks");

    for (Path directory : List.of(recovered, data)) {
      String said = directory.equals(data) ? repair(data) : recover(data, recovered);
      assertThat(said).contains("deleted samples", "retention turned off", "all rules");
      assertThat(said).contains("block_encoding is prometheus", "distinct_sources=true");
      assertThat(refusalOf(single, 0, directory, NodesInProcess.ALONE)).isEmpty();
      assertThat(history.query(0)).contains(inBlocks);
      assertThat(history.succeed(0, "settings")).containsPattern("retention_time +none");
      single.stop(0);
    }
  }

  @Test
  void recoverKeepsARetentionThatTheConfigurationContradicts() throws Exception {
    Path recovered = root.resolve("same-retention");
    String conf = single.configuration(0, recovered, NodesInProcess.ALONE).toString();

    Run run = Program.run("recover", "--from", fresh(Stop.CLEAN).toString(), "--config", conf);

    assertThat(run.out()).as(run.err()).contains("retention_time=100d", "not applied");
    assertThat(refusalOf(single, 0, recovered, NodesInProcess.ALONE)).isEmpty();
    await()
        .atMost(NodesInProcess.LIMIT)
        .during(Duration.ofSeconds(1)) // a node compares them five times a second
        .untilAsserted(() -> history.assertRuleAndSettingsKept(0));
    assertThat(history.query(0)).contains(history.samples);
  }

  private static Path fresh(Stop stop) throws IOException {
    DurableFiles.delete(single.dataOf(0));
    DataFiles.copy(copyOf(stop), single.dataOf(0));
    return single.dataOf(0);
  }

  /** Brings the single node back, checks its samples, and returns those that it has lost. */
  private Set<Point> missingAfterTheSteps() throws Exception {
    Path data = single.dataOf(0);
    Optional<String> refusal = refusalOf(single, 0, data, NodesInProcess.ALONE);
    if (refusal.isPresent()) {
      assertThat(refusalOf(single, 0, follow(refusal.get(), data), NodesInProcess.ALONE)).isEmpty();
    }
    eventually(() -> {
      boolean answers = history.query(0).isPresent();
      if (!answers) {
        dropLostBlocks();
      }
      return answers;
    });
    Set<Point> found = history.query(0).orElseThrow();
    assertThat(history.samples).as("nothing deleted or made up").containsAll(found);
    Set<Point> missing = new HashSet<>(history.samples);
    missing.removeAll(found);
    assertThat(missing).as("lost outside of %s", named).allMatch(this::isNamed);
    assertThat(single.write(0, "after", System.currentTimeMillis(), 1, NodesInProcess.LIMIT))
        .isEqualTo(new WriteOutcome.Acknowledged());
    return missing;
  }

  private boolean isNamed(Point point) {
    return named.stream()
        .anyMatch(
            range -> range.minMs <= point.timestampMs() && point.timestampMs() <= range.maxMs);
  }

  /** Does what a single node's refusal says, and returns the directory to start from. */
  private Path follow(String refusal, Path data) throws Exception {
    if (refusal.contains("raft-tsdb repair")) {
      String _ = repair(data);
    } else if (refusal.contains("raft-tsdb recover")) {
      Path recovered = root.resolve("recovered");
      DurableFiles.delete(recovered);
      String _ = recover(data, recovered);
      return recovered;
    } else {
      Path replicas = data.resolve("replicas");
      Path file = refusal.contains(replicas.toString()) ? replicas : data.resolve("starts");
      assertThat(refusal).contains(file.toString(), "delete the file");
      Files.delete(file);
    }
    return data;
  }

  /** Returns what the command said beforehand. */
  private String repair(Path data) throws Exception {
    String conf = single.configuration(0, data, NodesInProcess.ALONE).toString();
    Map<Path, Integer> before = DataFiles.contents(data);
    Run shown = Program.run("repair", "--config", conf);
    assertThat(shown.exitCode()).as(shown.out() + shown.err()).isEqualTo(ExitCode.START_REFUSED);
    assertThat(DataFiles.contents(data)).isEqualTo(before);
    Run done = Program.run("repair", "--config", conf, "--accept-loss");
    assertThat(done.exitCode()).as(done.out() + done.err()).isZero();
    assertThat(DataFiles.contents(data).values())
        .as("no file of a block is deleted")
        .containsAll(
            before.entrySet().stream()
                .filter(file -> file.getKey().toString().contains("blocks/"))
                .map(Map.Entry::getValue)
                .toList());
    return noted(shown.out());
  }

  private String recover(Path from, Path to) throws Exception {
    String conf = single.configuration(0, to, NodesInProcess.ALONE).toString();
    Run first = Program.run("recover", "--from", from.toString(), "--config", conf);
    if (first.exitCode() != 0) {
      Run done =
          Program.run("recover", "--from", from.toString(), "--config", conf, "--accept-loss");
      assertThat(done.exitCode()).as(done.out() + done.err()).isZero();
    }
    return noted(first.err());
  }

  /** The steps of "A block is lost". */
  private void dropLostBlocks() {
    String listed = history.run(0, "drop-block").out();
    for (MatchResult lost : LOST_BLOCK.matcher(noted(listed)).results().toList()) {
      var _ = history.run(0, "drop-block", lost.group(1), "--accept-loss"); // may find a copy
    }
  }

  private String noted(String output) {
    System.out.print(output);
    for (String line : output.lines().filter(each -> each.contains("samples ")).toList()) {
      RANGE
          .matcher(line)
          .results()
          .limit(1)
          .forEach(range ->
              named.add(
                  new Range(
                      millis(range.group(1)),
                      range.group(2) == null ? Long.MAX_VALUE : millis(range.group(2)))));
    }
    return output;
  }

  private static long millis(String time) {
    return Instant.parse(time).toEpochMilli();
  }

  /** With two others, nothing may be lost. The cluster lives on from one case to the next. */
  @Test
  void oneOfThree(@TempDir Path directory) throws Exception {
    String byHand = KnownHistory.CONFIGURATION + "\nself-healing.enabled = false";
    try (NodesInProcess nodes = new NodesInProcess(directory, 3, byHand)) {
      KnownHistory known = new KnownHistory(nodes, directory);
      nodes.startAll();
      known.begin();
      for (Case damaged : cases(1, Stop.CLEAN)) {
        int victim = (nodes.leader() + 1) % 3;
        Path data = nodes.dataOf(victim);
        stopWithAFileOf(damaged.kind, nodes, victim, known);
        damaged.inflict(data);

        Optional<String> refusal = refusalOf(nodes, victim, data, "join = true");
        if (refusal.isPresent()) {
          assertThat(refusal.get()).contains("raft-tsdb replace-node");
          DurableFiles.delete(data);
          nodes.start(victim, data, "join = true");
          String _ = known.succeed((victim + 1) % 3, "replace-node", "n" + victim);
        }

        known.write(victim, 1);
        eventually(() -> known.query(victim).isPresent());
        assertThat(known.query(victim)).as("%s", damaged).contains(known.samples);
        known.assertRuleAndSettingsKept(victim);
        // So that no damage is left for the next case to find.
        var _ = known.run(victim, "verify");
        eventually(() -> known.query(victim).isPresent() && nodes.leader() >= 0);
      }
    }
  }

  /** A node that was just replaced does not have every kind of file yet. */
  private static void stopWithAFileOf(Kind kind, NodesInProcess nodes, int node, KnownHistory known)
      throws Exception {
    Path data = nodes.dataOf(node);
    if (kind == Kind.HEAD_CHUNKS) {
      eventually(() -> hasFlushedChunks(data));
    }
    nodes.stop(node);
    for (int tries = 0; tries < 3 && kind.filesIn(data).isEmpty(); tries++) {
      assertThat(refusalOf(nodes, node, data, "join = true")).isEmpty();
      String _ = known.succeed(node, "move-leader"); // a new term begins a new segment
      known.write(node, 1);
      eventually(() -> known.query(node).isPresent());
      nodes.stop(node);
    }
  }

  /**
   * Starts a node. Returns its refusal, which must have changed nothing, or waits until it serves.
   */
  private static Optional<String> refusalOf(
      NodesInProcess nodes, int node, Path data, String members) throws Exception {
    Map<Path, Integer> before = DataFiles.contents(data);
    String refusal;
    try {
      nodes.start(node, data, members);
      eventually(() -> nodes.endOf(node).isPresent() || hasDecided(nodes.get(node, "/-/ready")));
      NodeEnd end = nodes.endOf(node).orElse(null);
      if (end == null) {
        String state = nodes.get(node, "/-/ready").body();
        if (!state.contains(OLDER_COPY)) {
          return Optional.empty();
        }
        nodes.stop(node); // such a node keeps running, and has recorded its refusal
        return Optional.of(state);
      }
      assertThat(end.kind()).as(end.reason()).isEqualTo(NodeEnd.Kind.START_REFUSED);
      nodes.stop(node);
      refusal = end.reason();
    } catch (StartRefused e) {
      refusal = String.valueOf(e.getMessage());
    }
    System.out.println(refusal);
    assertThat(DataFiles.contents(data)).as("after a refused start").isEqualTo(before);
    return Optional.of(refusal);
  }

  private static boolean hasDecided(HttpResponse<String> ready) {
    return ready.statusCode() == 200 || ready.body().contains(OLDER_COPY);
  }

  private static void eventually(Callable<Boolean> condition) {
    await()
        .atMost(NodesInProcess.LIMIT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(50))
        .pollInSameThread()
        .until(condition);
  }
}
