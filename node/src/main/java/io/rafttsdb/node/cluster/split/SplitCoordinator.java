package io.rafttsdb.node.cluster.split;

import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.cluster.recovery.RebuildPlanner;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.settings.FileDifference;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardSplit;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries a scale-out, or the recovery of a shard, through. It runs on every node: the leader of
 * shard 0 changes the table, and each shard's leader follows it. All progress is in the table and
 * the shards, so a new leader just continues.
 */
public final class SplitCoordinator implements MetricSource, AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(SplitCoordinator.class);

  private static final Duration ACTIVE_PAUSE = Duration.ofMillis(200);
  private static final Duration REST_PAUSE = Duration.ofSeconds(1);

  /** Lets senders deliver what they held back; Prometheus retries within 5 s by default. */
  private static final Duration BETWEEN_SPLITS = Duration.ofSeconds(6);

  private final ShardTable table;
  private final ClusterStore store;
  private final PeerClient peers;
  private final ConfiguredScale configured;
  private final FirstTable firstTable;
  private final SealDuty seals;
  private final PauseClock pause = new PauseClock();
  private final Rounds thread = new Rounds("splits", this::round);

  // Owned by the thread. Followers keep the time too, so that an election does not extend a pause.
  private @Nullable ShardSplit seen;
  private long seenNanos = System.nanoTime() - BETWEEN_SPLITS.toNanos();
  private String logged = "";
  private volatile boolean isCompared;

  public SplitCoordinator(
      ShardTable table, ClusterStore store, PeerClient peers, ConfiguredScale configured) {
    this.table = table;
    this.store = store;
    this.peers = peers;
    this.configured = configured;
    this.firstTable = new FirstTable(store, peers, configured);
    this.seals = new SealDuty(table);
  }

  public void start(LoopFailures failures) {
    thread.start(failures);
  }

  private Duration round() throws InterruptedException {
    try {
      ShardMap shards = table.current();
      if (shards.isEmpty()) {
        return REST_PAUSE;
      }
      if (firstTable.storeIfDue(shards)) {
        return ACTIVE_PAUSE;
      }
      if (!isCompared && table.isReady()) {
        isCompared = true;
        configured.warning(table.current().placement()).ifPresent(log::warn);
      }

      Placement placement = shards.placement();
      if (!Objects.equals(placement.split(), seen)) {
        seen = placement.split();
        seenNanos = System.nanoTime();
      }
      pause.observe(sealed(shards) > 0, System.nanoTime());
      seals.round(shards);
      if (!placement.rebuilds().isEmpty() && shards.home().takesWrites()) {
        advanceRebuilds(shards);
      }
      if (SplitPlanner.isActive(placement) && shards.home().takesSplitSteps() && advance(shards)) {
        return Duration.ZERO;
      }
      return placement.split() == null ? REST_PAUSE : ACTIVE_PAUSE;
    } catch (StoreUnavailable e) {
      logOnce("updating the placement table failed; retrying: " + e.getMessage());
    }
    return REST_PAUSE;
  }

  /** Needs no barrier: a step that was planned from an outdated table is not stored. */
  private boolean advance(ShardMap shards) throws StoreUnavailable, InterruptedException {
    Duration inStep = Duration.ofNanos(System.nanoTime() - seenNanos);
    Survey survey = peers.survey(shards, _ -> true);
    SplitPlanner.Step step = SplitPlanner.next(survey, inStep);
    Placement changed = step.changed();
    if (changed == null) {
      note(step.text());
      return false;
    }
    ShardSplit next = changed.split();
    boolean isEarly =
        seen == null
            && next != null
            && survey.series(next.parent().shard()) > 0
            && inStep.compareTo(BETWEEN_SPLITS) < 0;
    if (isEarly || !store.update(changed)) {
      return false;
    }
    if (changed.goal().failure().equals(step.text())) {
      log.warn("scale-out stopped: {}", step.text());
    } else {
      note(step.text());
    }
    return true;
  }

  private void advanceRebuilds(ShardMap shards) throws StoreUnavailable, InterruptedException {
    Placement before = shards.placement();
    Placement next = RebuildPlanner.next(peers.survey(shards, _ -> true));
    if (!next.equals(before) && store.update(next)) {
      next.rows().stream()
          .filter(row -> before.row(row.shard()).isEmpty())
          .forEach(row ->
              log.warn("shard {} takes over piece {} from a lost shard", row.shard(), row.piece()));
    }
  }

  private void note(String step) {
    logOnce("scale-out: " + step);
  }

  private void logOnce(String text) {
    if (!text.equals(logged)) {
      logged = text;
      log.info("{}", text);
    }
  }

  @Override
  public void collect(MetricSink sink) {
    ShardMap shards = table.current();
    boolean isActive = !shards.isEmpty() && SplitPlanner.isActive(shards.placement());
    sink.gauge(
        "raft_tsdb_scale_out_in_progress",
        "Whether shards are being split, or wait to be.",
        isActive ? 1 : 0);
    sink.gauge(
        "raft_tsdb_shards_sealed",
        "Shards on this node whose series can't be written because they are being split.",
        sealed(shards));
    sink.gauge(
        "raft_tsdb_split_pause_seconds",
        "For how long a split has paused writes; kept for a minute after they resume.",
        pause.seconds());
  }

  private static long sealed(ShardMap shards) {
    return shards.localReplicas().stream()
        .filter(replica -> shards.routes().pieceOf(replica.shard()).isPresent())
        .filter(replica -> replica.storage().seal().isPresent())
        .count();
  }

  /** Whether the keys {@code shards} and {@code replicas} ask for something else. Any thread. */
  public Optional<FileDifference> difference() {
    ShardMap shards = table.current();
    return isCompared && !shards.isEmpty()
        ? configured
            .warning(shards.placement())
            .map(text ->
                new FileDifference(
                    "was started with other shards or replicas than the cluster has",
                    "The keys " + text + "."))
        : Optional.empty();
  }

  @Override
  public void close() {
    thread.close();
  }
}
