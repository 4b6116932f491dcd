package io.rafttsdb.node.cluster.members;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.cluster.bootstrap.Bootstrap;
import io.rafttsdb.node.cluster.health.PeerMonitor;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.members.SpareCheck.Need;
import io.rafttsdb.node.cluster.messages.HealingOrder;
import io.rafttsdb.node.cluster.messages.HealingOrder.Action;
import io.rafttsdb.node.cluster.messages.HealingReport;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.placement.Damage;
import io.rafttsdb.node.placement.HealingRules;
import io.rafttsdb.node.placement.HealingRules.Verdict;
import io.rafttsdb.node.placement.Planner;
import io.rafttsdb.node.placement.Replacement;
import io.rafttsdb.node.placement.Replacements;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import io.rafttsdb.storage.api.Refusal;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * While this node leads shard 0, it asks the members about their files, orders what {@link
 * HealingRules} allow, and continues unfinished replacements and removals.
 */
final class HealingLoop implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(HealingLoop.class);
  private static final Duration PERIOD = Duration.ofSeconds(1);
  private static final Duration BARRIER_LIMIT = Duration.ofSeconds(3);

  /** A node that is ready may still have old files, or lack the room for a snapshot. */
  private static final Duration ALL_MEMBERS_PERIOD = Duration.ofSeconds(30);

  private final Bootstrap bootstrap;
  private final ShardTable table;
  private final PeerClient peers;
  private final PeerMonitor monitor;
  private final MembershipChanges changes;
  private final ReplacementLog replacements;
  private final SpareCheck spare;
  private final InstantSource clock;
  private final Rounds thread = new Rounds("healing", this::round);

  private Deadline allAsked = Deadline.after(Duration.ZERO); // owned by the thread

  HealingLoop(
      Bootstrap bootstrap,
      ClusterStore store,
      PeerMonitor monitor,
      MembershipChanges changes,
      SpareCheck spare,
      InstantSource clock) {
    this.bootstrap = bootstrap;
    this.table = store.table();
    this.peers = spare.peers();
    this.monitor = monitor;
    this.changes = changes;
    this.replacements = new ReplacementLog(store);
    this.spare = spare;
    this.clock = clock;
  }

  void start(LoopFailures failures) {
    thread.start(failures);
  }

  private Duration round() throws InterruptedException {
    ShardMap shards = table.current();
    if (shards.isEmpty() || !shards.home().isReadyLeader() || shards.members().all().size() == 1) {
      monitor.noteSuccessors(Set.of());
      changes.noteFollowing();
      return PERIOD;
    }
    changes.resumeRemoval(shards);
    Map<MemberAddress, HealingReport> reports =
        PeerClient.askAll(due(shards), peers::healingReport);
    monitor.noteSuccessors(
        reports.keySet().stream()
            .filter(node -> replacements.unfinished(node.name()).isPresent())
            .map(node -> node.http().toString())
            .collect(Collectors.toSet()));
    for (var answer : reports.entrySet()) {
      MemberAddress node = answer.getKey();
      HealingReport report = answer.getValue();
      // An address outlives its node, and another cluster may use the same names.
      if (report.clusterId().equals(shards.clusterId().toString())
          && (report.http().isEmpty() || report.http().equals(node.http().toString()))) {
        try {
          attend(node, report);
        } catch (IOException | StoreUnavailable e) {
          log.info("healing {} was interrupted; retrying: {}", node.name(), e.getMessage());
        }
      }
    }
    return PERIOD;
  }

  private List<MemberAddress> due(ShardMap shards) {
    boolean asksAll = allAsked.isOver();
    if (asksAll) {
      allAsked = Deadline.after(ALL_MEMBERS_PERIOD);
    }
    Replacements recorded = Replacements.in(shards);
    Membership members = shards.members();
    List<MemberAddress> due = new ArrayList<>();
    for (String name : members.all().stream().map(Member::name).distinct().toList()) {
      Optional<Replacement> begun = recorded.unfinished(name);
      Member member = members.named(name).getFirst();
      if (begun.isPresent()) {
        due.add(begun.get().node());
      }
      if (asksAll || monitor.isUnready(member)) {
        due.add(MemberAddress.of(member));
      }
    }
    return due.stream().distinct().toList();
  }

  private void attend(MemberAddress node, HealingReport report)
      throws IOException, StoreUnavailable, InterruptedException {
    if (report.damage() != null) {
      peers.order(node, decide(node, report, report.damage()));
      return;
    }
    if (report.state() == HealingReport.State.WAITING) {
      return;
    }
    Planner.Lack lack = report.hasOldFiles() ? lackOf(node, report) : Planner.Lack.NOTHING;
    if (bootstrap.identity() instanceof Identity.Joined cluster) {
      changes.resume(node, report, report.hasOldFiles() && lack != Planner.Lack.MEMORY, cluster);
    }
    if (report.hasOldFiles()) {
      ShardMap shards = table.confirmed(BARRIER_LIMIT);
      boolean isShort = report.shortOfRoom() || lack == Planner.Lack.DISK;
      if (rules(shards).isDoneWithOldFiles(node.name(), report.oldFilesAgeMs(), isShort)) {
        Need need = spare.whyNeeded(node.name(), report.history(), shards).orElse(null);
        if (need == null) {
          peers.order(node, HealingOrder.answering(report, Action.DELETE_OLD_FILES, ""));
        } else if (need.isFork()) {
          peers.order(node, HealingOrder.answering(report, Action.WAIT, need.reason()));
        }
      }
    }
  }

  /** A node does not notice a shortage for which the planner gives it no copy. */
  private Planner.Lack lackOf(MemberAddress node, HealingReport report)
      throws InterruptedException {
    ShardMap shards = table.current();
    String id = Member.idOf(node.name(), report.incarnation());
    return !shards.isEmpty()
            && shards.members().contains(id)
            && rules(shards).getsNoCopy(node.name())
        ? Planner.lackOf(monitor.survey(shards, _ -> true), id)
        : Planner.Lack.NOTHING;
  }

  private static HealingRules rules(ShardMap shards) {
    return new HealingRules(shards.members(), shards.placement(), Replacements.in(shards));
  }

  private HealingOrder decide(MemberAddress node, HealingReport report, Damage damage)
      throws StoreUnavailable, InterruptedException {
    ShardMap shards = table.confirmed(BARRIER_LIMIT);
    if (report.knownVersion() < shards.clusterVersion()) {
      return HealingOrder.answering(
          report, Action.GIVE_UP, "it runs an older release than the cluster needs");
    }
    // This comes first, since the advice after a refusal is to empty the directory.
    Need need = spare.whyNeeded(node.name(), report.history(), shards).orElse(null);
    if (need != null && need.isFork()) {
      return HealingOrder.answering(report, Action.WAIT, need.reason());
    }
    return switch (rules(shards).judge(node, report.incarnation(), damage, clock.millis())) {
      case Verdict.Refuse(String reason) -> HealingOrder.answering(report, Action.GIVE_UP, reason);
      case Verdict.NotNow(String reason) -> HealingOrder.answering(report, Action.WAIT, reason);
      case Verdict.Heal(Replacements next) -> {
        Optional<Refusal> obstacle =
            need == null ? store(next, shards) : Refusal.because(need.reason());
        if (obstacle.isPresent()) {
          yield HealingOrder.answering(report, Action.WAIT, obstacle.get().reason());
        }
        log.warn("healing {}, whose disk should be checked: {}", node.name(), damage.reason());
        boolean isWhole = next.of(node.name()).orElseThrow().pending() == Replacement.Pending.NODE;
        yield HealingOrder.answering(
            report, isWhole ? Action.SET_NODE_ASIDE : Action.SET_SHARDS_ASIDE, "");
      }
    };
  }

  private Optional<Refusal> store(Replacements next, ShardMap shards)
      throws StoreUnavailable, InterruptedException {
    try {
      return replacements.save(next, shards)
          ? Optional.empty()
          : Refusal.because("another replacement has just begun or ended");
    } catch (IllegalArgumentException e) {
      return Refusal.because("the store of rules and settings is full: " + e.getMessage());
    }
  }

  @Override
  public void close() {
    thread.close();
  }
}
