package io.rafttsdb.node.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.node.ingest.BadRequest;
import io.rafttsdb.raft.duty.UlidSource;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.compat.OldVersions;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** The history of one seed, in one thread. Each step is a write request and what else is drawn. */
final class Simulation implements Closeable {

  private static final long START_MS = 1_700_000_000_000L;

  private static final int SHARDS_MAX = 8;

  /** Enough for most seeds to rewind the Head, and to go on for a while. */
  private static final int STEPS_AFTER_WRONG_CLOCK = 40;

  private static final int STEPS_AFTER_EXEMPLARS = 8;

  private final Chance chance;
  private final Coverage coverage;
  private final RandomSettings settings;
  private final Scrapers scrapers;
  private final UlidSource names;
  private final List<TwinShard> shards = new ArrayList<>();
  private final Writes writes;
  private final Operator operator;
  private final ScaleOut scaleOut;
  private int version = ClusterVersions.NONE;
  private boolean twinLeads;
  private boolean hasLimits = true;

  Simulation(Chance chance, Path directory, Coverage coverage, int crashStride) throws IOException {
    this.chance = chance;
    this.coverage = coverage;
    this.writes = new Writes(chance, shards, coverage);
    this.settings = new RandomSettings(chance);
    this.scrapers = new Scrapers(chance, settings.blockRangeMs, START_MS);
    this.names =
        new UlidSource(() -> Instant.ofEpochMilli(scrapers.nowMs()), chance.random(), () -> true);
    this.operator =
        new Operator(
            shards, chance, scrapers, names, settings.blockRangeMs, directory.resolve("imports"));
    for (int i = 0; i < settings.shards; i++) {
      shards.add(
          new TwinShard(directory.resolve("shard" + i), settings.shards, this::nanos, coverage));
    }
    this.scaleOut = new ScaleOut(shards, chance, names, coverage, directory, crashStride);
  }

  private long nanos() {
    return TimeUnit.MILLISECONDS.toNanos(scrapers.nowMs() - START_MS);
  }

  /**
   * Takes so many steps before the first split and after it, or 0 for no split. Returns the last
   * state hash of each shard.
   */
  List<String> run(int stepsBefore, int stepsAfter)
      throws IOException, InterruptedException, BadRequest {
    int first =
        chance.uses(Feature.UPGRADE) ? chance.below(OldVersions.RECOVERY) : ClusterVersions.KNOWN;
    while (version < first) {
      raiseVersion();
    }
    configure();
    if (chance.uses(Feature.RESTORE)) {
      operator.restore();
    }
    steps(stepsBefore);
    if (stepsAfter > 0) {
      scaleOut(stepsAfter);
    }
    if (version == ClusterVersions.KNOWN) {
      operator.writeByWrongClock();
      steps(STEPS_AFTER_WRONG_CLOCK);
    }
    // This comes last, so that the seeds which have found bugs keep their histories.
    operator.restoreExemplars();
    steps(STEPS_AFTER_EXEMPLARS);
    writes.commit();
    for (TwinShard shard : shards) {
      shard.restartTwin();
      shard.checkAnswers();
      if (shard.ledger.hasSeenReplacedZero()) {
        coverage.add(Coverage.Event.START_ZERO_REPLACED);
      }
      if (shard.ledger.hasSeenTakeover()) {
        coverage.add(Coverage.Event.COPY_TOOK_OVER_A_COUNTER);
      }
      if (shard.ledger.hasStoredAnew()) {
        coverage.add(Coverage.Event.DELETED_SAMPLE_STORED_ANEW);
      }
    }
    coverage.addFeatures(chance.features());
    return shards.stream().map(shard -> shard.steady.stateHash()).toList();
  }

  private void scaleOut(int steps) throws IOException, InterruptedException, BadRequest {
    while (version < ClusterVersions.KNOWN) {
      raiseVersion();
    }
    if (chance.oneIn(3)) {
      split(2, true);
      steps(steps / 4);
    }
    split(chance.oneIn(8) ? 1 : shards.size() == 1 ? 2 + chance.below(3) : 2, false);
    // A child soon reaches its small share of the limits, which ends the comparison with the
    // unsplit shard.
    hasLimits = chance.oneIn(3);
    if (!hasLimits) {
      commitToAll(
          new LogCommand.Configure(
              RandomSettings.withoutLimits(
                  Objects.requireNonNull(shards.getFirst().leader().settings()))));
    }
    int stepsBetween = chance.below(steps);
    steps(stepsBetween);
    if (2 * shards.size() <= SHARDS_MAX && chance.oneIn(3)) {
      split(2, false);
    }
    steps(steps - stepsBetween);
  }

  private void split(int children, boolean isAborted)
      throws IOException, InterruptedException, BadRequest {
    Request underWay = scrapers.next();
    writes.receive(underWay);
    List<ScaleOut.Parent> parents = scaleOut.seal(children);
    List<Map<Integer, String>> hashes = new ArrayList<>();
    for (ScaleOut.Parent parent : parents) {
      hashes.add(scaleOut.forkSteady(parent));
    }
    writes.commit();
    for (int i = 0; i < parents.size(); i++) {
      ScaleOut.Parent parent = parents.get(i);
      workInTheBackground(parent.shard());
      assertThat(scaleOut.forkTwin(parent))
          .as("hashes of the twin's children")
          .isEqualTo(hashes.get(i));
      if (isAborted) {
        scaleOut.abort(parent);
      } else {
        scaleOut.switchOver(parent, hashes.get(i));
      }
    }
    writes.loseLeader();
    writes.receive(underWay);
  }

  private void steps(int count) throws IOException, InterruptedException, BadRequest {
    for (int step = 0; step < count; step++) {
      step();
    }
  }

  private void step() throws IOException, InterruptedException, BadRequest {
    writes.receive(scrapers.next());
    operator.act();
    if (version < ClusterVersions.KNOWN && chance.oneIn(version < OldVersions.HA_PAIRS ? 10 : 30)) {
      raiseVersion();
      configure();
    }
    if (chance.oneIn(70)) {
      configure();
    }
    for (TwinShard shard : shards) {
      workInTheBackground(shard);
    }
    if (!chance.oneIn(4)) {
      writes.commit();
    }
    if (chance.oneIn(40)) {
      shards.forEach(TwinShard::changeLeader);
      twinLeads = !twinLeads;
      writes.loseLeader();
    }
    for (TwinShard shard : shards) {
      // What a snapshot lacks shows most often right after samples have left the Head.
      if (chance.oneIn(shard.takeHasMovedSamples() ? 2 : 20)) {
        restoreTwin(shard);
      }
    }
    if (shards.stream().anyMatch(shard -> shard.leader().late().seriesCount() > 0)) {
      coverage.add(Coverage.Event.SERIES_WITH_ONLY_LATE_SAMPLES);
    }
    shards.forEach(shard -> TenantRecount.check(shard.steady.storage(), shard.twin.storage()));
    if (chance.oneIn(15)) {
      chance.oneOf(shards).checkAnswers();
    }
  }

  private void raiseVersion() {
    commitToAll(new LogCommand.ClusterVersion(++version));
    // No release ends between these, and further draws would leave few steps at the last version.
    if (version >= OldVersions.RECOVERY && version < OldVersions.HISTORY) {
      raiseVersion();
    }
  }

  private void configure() {
    Settings before = shards.getFirst().leader().settings();
    Settings next =
        settings
            .next(version, scrapers.nowMs())
            .withFilters(settings.filters(version, scrapers.nowMs()));
    commitToAll(new LogCommand.Configure(hasLimits ? next : RandomSettings.withoutLimits(next)));
    coverage.addSettings(before, next);
  }

  private void commitToAll(LogCommand command) {
    for (TwinShard shard : shards) {
      assertThat(shard.commit(command).command()).isEqualTo(new CommandResult.Done());
    }
  }

  /** Each replica builds blocks, forgets parts and flushes chunks at moments of its own. */
  private void workInTheBackground(TwinShard shard) throws IOException, InterruptedException {
    if (chance.oneIn(2)) {
      new BlockDuties(shard, shards, chance, names).round();
    }
    for (SimulatedReplica replica : List.of(shard.steady, shard.twin)) {
      if (chance.oneIn(2)) {
        replica.buildBlocks();
      }
      if (chance.oneIn(20) && replica.storage().flushChunks() > 0) {
        coverage.add(Coverage.Event.CHUNKS_FLUSHED);
      }
      if (chance.oneIn(40)) {
        replica.storage().blocks().sweep();
      }
    }
  }

  /** Takes a snapshot, restarts from the last one, or both. */
  private void restoreTwin(TwinShard shard) throws IOException {
    if (!chance.oneIn(4) && snapshotsAreExact()) {
      shard.twin.takeSnapshot();
    }
    if (!chance.oneIn(4)) {
      shard.restartTwin();
      if (twinLeads) {
        writes.loseLeader();
      }
    }
  }

  /**
   * Older cluster versions keep two faults, so that their entries replay as they always did: with
   * HA pairs or a limit per metric, apply reads state that a snapshot lacks. Such seeds take no
   * snapshot until the version that corrects this, which has to cope with the state that it finds.
   */
  private boolean snapshotsAreExact() {
    return version < OldVersions.HA_PAIRS
        || version >= OldVersions.DIGESTS
        || !(chance.uses(Feature.HA_PAIRS) || chance.uses(Feature.METRIC_LIMIT));
  }

  @Override
  public void close() throws IOException {
    for (TwinShard shard : shards) {
      shard.close();
    }
  }
}
