package io.rafttsdb.node.cluster.healing;

import static io.rafttsdb.node.cluster.messages.PeerRoutes.HEALING_ORDER;
import static io.rafttsdb.node.cluster.messages.PeerRoutes.HEALING_REPORT;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.cluster.bootstrap.Bootstrap;
import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.cluster.bootstrap.SetAside;
import io.rafttsdb.node.cluster.bootstrap.StartExchange;
import io.rafttsdb.node.cluster.identity.DiskHistory;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.identity.StartRefused;
import io.rafttsdb.node.cluster.messages.HealingOrder;
import io.rafttsdb.node.cluster.messages.HealingOrder.Action;
import io.rafttsdb.node.cluster.messages.HealingReport;
import io.rafttsdb.node.cluster.messages.HealingReport.State;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.placement.Damage;
import io.rafttsdb.node.placement.HealingRules;
import io.rafttsdb.node.placement.Replacement;
import io.rafttsdb.node.placement.Replacements;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.DiskRoom;
import io.rafttsdb.storage.api.FailureText;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shows the leader what is wrong with this node's files, and carries out its orders. The node never
 * decides by itself to give up a file.
 *
 * <p>Requests only read the state and leave an order. The join thread does all else.
 */
public final class SelfHealing implements MetricSource {
  private static final Logger log = LoggerFactory.getLogger(SelfHealing.class);

  private static final Duration ORDER_AGE_MAX = Duration.ofMinutes(1);
  private static final Duration MEASURING_TIME = Duration.ofSeconds(3);
  private static final Duration PAUSE = Duration.ofMillis(100);

  private final NodeConfig config;
  private final Bootstrap bootstrap;
  private final StartExchange starts;
  private final ShardTable table;
  private final SetAside aside;
  private final Shortages shortages;

  /** The machine's own, which also dates the files. */
  private final InstantSource clock;

  /** Deleted files still count as there until the disk's gauge shows their room. */
  private volatile Deadline roomMeasured = Deadline.after(Duration.ZERO);

  // guarded by this
  private @Nullable DamageClaim claim;
  private @Nullable HealingOrder order;
  private long changedNanos = System.nanoTime();

  /** Damage that the leader is shown, with the identity under which it was found. */
  private record DamageClaim(Identity identity, Owner owner, Damage damage) {}

  public SelfHealing(
      NodeConfig config,
      Bootstrap bootstrap,
      StartExchange starts,
      ShardTable table,
      DiskRoom disk,
      InstantSource clock) {
    this.clock = clock;
    this.config = config;
    this.bootstrap = bootstrap;
    this.starts = starts;
    this.table = table;
    this.aside = new SetAside(config.storagePath());
    this.shortages = new Shortages(disk);
  }

  public void register(Router.Builder router) {
    HEALING_REPORT.register(router, _ -> HEALING_REPORT.reply(report()));
    HEALING_ORDER.register(router, request -> HEALING_ORDER.answer(request, this::receive));
  }

  @Override
  public void collect(MetricSink sink) {
    sink.gauge(
        "raft_tsdb_healed_timestamp_seconds",
        "When this node last gave up its files to copy them from the others; 0 if it never has.",
        Replacements.in(table.current())
                .of(config.name())
                .map(Replacement::healedMs)
                .orElse(Replacement.NEVER)
            / 1000);
  }

  /** Whether a node whose disk is full should stay up, since a healing may be about to empty it. */
  public boolean mayFreeSpace() {
    return config.healing().isEnabled()
        && shortages.hasRoomForTheLog()
        && !has(Action.GIVE_UP)
        && (hasOldFiles() || !inTheWay(table.current()).isEmpty() || isOrdered());
  }

  private boolean hasOldFiles() {
    return aside.exists() || !roomMeasured.isOver();
  }

  /**
   * The shards whose old files leave no room for their new ones. None counts while there are local
   * backups, whose hard links would keep the old blocks on the disk.
   */
  private List<Integer> inTheWay(ShardMap shards) {
    return shards.localReplicas().stream()
        .map(ShardReplica::shard)
        .filter(shard -> shortages.isInTheWay(shard) && !hasLocalBackups(config.storagePath()))
        .toList();
  }

  /** A backup that went elsewhere leaves an empty directory behind. */
  static boolean hasLocalBackups(Path storage) {
    File[] entries = storage.resolve(DataDirectory.BACKUPS).toFile().listFiles();
    return entries != null
        && Stream.of(entries).map(File::list).anyMatch(files -> files != null && files.length > 0);
  }

  /** The disk as a shard sees it. */
  public DiskRoom roomOf(int shard) {
    return shortages.roomOf(shard);
  }

  private synchronized HealingReport report() {
    Identity identity = bootstrap.identity();
    if (claim != null && claim.identity.equals(identity)) {
      return report(State.DAMAGED, claim.owner, claim.damage);
    }
    ShardMap shards = table.current();
    if (identity instanceof Identity.Joined joined && !shards.isEmpty()) {
      return report(
          shards.members().isVoter(shards.self()) ? State.VOTING : State.LISTENING,
          new Owner(joined.clusterId(), joined.self().incarnation()),
          null);
    }
    return identity instanceof Identity.Vacant vacant && bootstrap.whyUnreadable().isEmpty()
        ? report(State.VACANT, new Owner(vacant.clusterId(), ""), null)
        : report(State.WAITING, null, null);
  }

  private HealingReport report(State state, @Nullable Owner owner, @Nullable Damage damage) {
    boolean needsAddress = bootstrap.identity() instanceof Identity.Empty && config.isListed();
    boolean hasOldFiles = config.healing().isEnabled() && hasOldFiles();
    DiskHistory history =
        damage != null
            ? Histories.of(config.storagePath())
            : hasOldFiles ? Histories.of(aside.oldest()) : DiskHistory.NONE;
    return new HealingReport(
        state,
        owner == null ? "" : owner.clusterId().toString(),
        owner == null ? "" : owner.incarnation(),
        needsAddress ? config.self().http().toString() : "",
        ClusterVersions.KNOWN,
        damage,
        hasOldFiles,
        aside.ageMs(clock.millis()),
        history,
        isShortOfRoom(),
        System.nanoTime());
  }

  private boolean isShortOfRoom() {
    return shortages.isAny() || (shortages.isLow() && aside.exists());
  }

  /** A leader of 0.4.0 orders the deletion at once, whatever the files have. */
  private boolean isPremature(HealingOrder next) {
    if (next.action() != Action.DELETE_OLD_FILES || next.judgedHistory() || isShortOfRoom()) {
      return false;
    }
    ShardMap shards = table.current();
    return shards.isEmpty()
        || !new HealingRules(shards.members(), shards.placement(), Replacements.in(shards))
            .getsNoCopy(config.name());
  }

  private synchronized HttpReply receive(HealingOrder next) {
    long ageNanos = System.nanoTime() - next.ticket();
    if (next.ticket() - changedNanos < 0 || ageNanos < 0 || ageNanos > ORDER_AGE_MAX.toNanos()) {
      return HttpReply.text(409, "the order answers an outdated report");
    }
    if (isPremature(next)) {
      return HttpReply.text(200, "ignored until the leader is upgraded");
    }
    if (!isOrdered()) {
      if (!next.reason().isEmpty() && (order == null || !order.reason().equals(next.reason()))) {
        log.warn("the leader has this node keep its files: {}", next.reason());
      }
      order = next;
    }
    return HttpReply.text(200, "noted");
  }

  /** Once an order to set files aside has come, it stands. */
  private synchronized void show(@Nullable DamageClaim next) {
    if (!isOrdered() && !Objects.equals(claim, next)) {
      reset();
      claim = next;
    }
  }

  private synchronized void reset() {
    claim = null;
    order = null;
    changedNanos = System.nanoTime();
  }

  private synchronized boolean has(Action action) {
    return order != null && order.action() == action;
  }

  /** Whether the node has to stop Raft, and call {@link #setAside}. */
  public synchronized boolean isOrdered() {
    return claim != null && (has(Action.SET_NODE_ASIDE) || has(Action.SET_SHARDS_ASIDE));
  }

  /** Null if this directory is never healed. */
  private @Nullable DamageClaim claimFor(List<Integer> shards, String reason) throws IOException {
    Identity identity = bootstrap.identity();
    return config.healing().isEnabled()
        ? Owner.ofReplaceable(config.storagePath(), identity, starts.hasSeenOthers())
            .map(owner -> new DamageClaim(identity, owner, damage(shards, reason)))
            .orElse(null)
        : null;
  }

  private Damage damage(List<Integer> shards, String reason) {
    return new Damage(shards, reason, config.healing().interval().toMillis());
  }

  /**
   * For damage that a start has found. Waits for good, since the other nodes may boot much later.
   * Returns false, with all files untouched, if the node is not to be healed.
   */
  public boolean heal(List<Integer> shards, String reason)
      throws IOException, StartRefused, InterruptedException {
    DamageClaim found = claimFor(shards, reason);
    if (found == null) {
      noteNeverHealed();
      return false;
    }
    String doing = "waiting for a leader to confirm that the other nodes have all data";
    log.warn(
        "{}; {}. Start them. If they are lost or damaged too, stop this node, and run raft-tsdb recover",
        reason,
        doing);
    awaitVerdict(
        found, "its files are damaged; " + doing, () -> isOrdered() || has(Action.GIVE_UP));
    show(null);
    return setAside();
  }

  /** The same for an older copy of the disk, with which a node stays up even if it is refused. */
  public boolean healOlderCopy(String refusal)
      throws IOException, StartRefused, InterruptedException {
    DamageClaim found = claimFor(Damage.WHOLE_NODE, "an older copy of its disk was put back");
    if (found == null) {
      noteNeverHealed();
      return false;
    }
    awaitVerdict(found, refusal, this::isOrdered);
    return setAside();
  }

  /** Meanwhile, the node gives its state and the leader's objection as why it is not ready. */
  private void awaitVerdict(DamageClaim found, String state, BooleanSupplier isAnswered)
      throws InterruptedException {
    show(found);
    while (!isAnswered.getAsBoolean()) {
      table.waiting(objection().map(why -> "it keeps its files: " + why).orElse(state));
      Pause.of(PAUSE);
    }
  }

  private synchronized Optional<String> objection() {
    return Optional.ofNullable(order).map(HealingOrder::reason).filter(why -> !why.isEmpty());
  }

  private void noteNeverHealed() {
    if (config.healing().isEnabled() && config.mayHavePeers()) {
      log.warn(
          "this directory is not healed, since it may hold data that no other member has: the node was its only voter, or a shard is another cluster's");
    }
  }

  /** To be called regularly while the node belongs to no cluster. */
  public void checkUnjoined() throws IOException, StartRefused {
    Optional<UUID> cluster = bootstrap.lostCluster();
    if (config.healing().isEnabled()
        && config.healing().includesEmpty()
        && cluster.isPresent()
        && bootstrap.identity() instanceof Identity.Empty empty) {
      show(
          new DamageClaim(
              empty,
              new Owner(cluster.get(), ""),
              damage(Damage.WHOLE_NODE, "its data directory was empty")));
    }
    boolean _ = setAside();
    deleteIfOrdered();
  }

  /**
   * To be called when the node has joined, since an operator may have been faster than an order.
   */
  public void joined() {
    reset();
  }

  /** To be called regularly while Raft runs. */
  public void checkRunning() {
    deleteIfOrdered();
    try {
      show(claimOf(table.current()));
    } catch (IOException e) {
      log.warn("reading the members of this node's replicas failed: {}", FailureText.of(e));
    }
  }

  private @Nullable DamageClaim claimOf(ShardMap shards) throws IOException {
    List<Integer> stuck = inTheWay(shards);
    // Files that were set aside earlier go first, which may be enough.
    return stuck.isEmpty() || aside.exists()
        ? null
        : claimFor(
            stuck,
            "it was so far behind that the present data did not fit on its disk beside the old");
  }

  private void deleteIfOrdered() {
    if (has(Action.DELETE_OLD_FILES) && aside.exists()) {
      try {
        Path gone = aside.deleteOldest();
        roomMeasured = Deadline.after(MEASURING_TIME);
        log.info("deleted {}, since a majority of the other nodes has all data", gone);
      } catch (IOException e) {
        log.warn("deleting {} failed; check the disk: {}", aside.oldest(), FailureText.of(e));
      }
      shortages.clear();
      reset();
    }
  }

  /** Returns false if there is no such order. Raft must not be running. */
  public boolean setAside() throws IOException, StartRefused {
    DamageClaim granted;
    synchronized (this) {
      granted = isOrdered() ? claim : null;
    }
    if (granted == null) {
      return false;
    }
    if (granted.identity instanceof Identity.Empty) {
      log.warn("healing: this member's data directory is empty, so it is copied from the others");
    } else {
      log.warn(
          "healing: moving {} to {}, and copying the data from the other nodes. Check this disk. The cause: {}",
          has(Action.SET_NODE_ASIDE) ? "this node's files" : "shards " + granted.damage.shards(),
          aside.path(),
          granted.damage.reason());
      aside.begin();
    }
    if (has(Action.SET_NODE_ASIDE)) {
      starts.unload();
      bootstrap.vacate(granted.identity, granted.owner.clusterId());
    } else {
      for (int shard : granted.damage.shards()) {
        aside.moveShard(shard);
      }
    }
    shortages.clear();
    reset();
    return true;
  }
}
