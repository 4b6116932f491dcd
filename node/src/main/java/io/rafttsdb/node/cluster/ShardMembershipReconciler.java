package io.rafttsdb.node.cluster;

import io.rafttsdb.node.schedule.Rounds;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.RaftGroupAdmin;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.ShardReplica;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the membership of every other shard in line with that of the first, the home shard. It
 * acts on the leader of each shard, step by step, on its own thread. It reads the home shard's
 * members after a read barrier, so that a lagging node can't bring back an older membership. After
 * a leader change at any point, the new leader continues. A step is tried once, and only against
 * the membership it was computed from.
 *
 * <p>The home shard promotes a node only after it has caught up in every shard, and a membership
 * change is answered once all shards have followed. A removed node keeps running until then, since
 * a shard may need its vote; it hands over the shards it leads.
 *
 * <p>Once a placement table is stored, the shards follow their rows instead: see {@link
 * RowReconciler}.
 */
public final class ShardMembershipReconciler implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(ShardMembershipReconciler.class);
  private static final Duration PERIOD = Duration.ofMillis(500);

  /** There is nothing to do, unless the cluster scales out. */
  private static final Duration ONE_SHARD_PERIOD = Duration.ofSeconds(10);

  private static final Duration BARRIER_LIMIT = Duration.ofSeconds(2);
  private static final Duration CHANGE_LIMIT = Duration.ofSeconds(20);
  private static final Duration SILENCE_MAX = Duration.ofSeconds(2);
  private static final Duration HAND_OVER_LIMIT = Duration.ofSeconds(4);

  private final ShardTable table;
  private final PeerClient peers;
  private final RowReconciler rows;
  private final Rounds thread = new Rounds("shard-members", this::round);

  public ShardMembershipReconciler(ClusterStore store, PeerClient peers, PeerMonitor monitor) {
    this.table = store.table();
    this.rows = new RowReconciler(store, peers, monitor);
    this.peers = peers;
  }

  public void start() {
    thread.start();
  }

  /** Whether all shards have the first one's members, as this node knows them. */
  static boolean areSettled(ShardMap shards) {
    return lagging(shards).isEmpty();
  }

  /** The first shard whose membership is unsettled or differs from the home shard's. */
  static Optional<Integer> lagging(ShardMap shards) {
    if (shards.hasStoredPlacement()) {
      return ReplicaMoves.lagging(shards);
    }
    Membership home = shards.members();
    return shards.localReplicas().stream()
        .filter(shard -> {
          Membership present = shard.membership().present();
          return !present.settled() || !ReconcileStep.isSame(home, present);
        })
        .map(ShardReplica::shard)
        .findFirst();
  }

  /** Catches exceptions, since an uncaught one would cancel the schedule. */
  private Duration round() {
    try {
      ShardMap shards = table.current();
      List<ShardReplica> led =
          shards.localReplicas().stream()
              .filter(replica -> replica.shard() > 0)
              .filter(ShardReplica::isReadyLeader)
              .toList();
      if (!led.isEmpty()) {
        reconcile(shards, led);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      log.error("reconciling the membership of the shards failed; retrying", e);
    }
    return table.shardCount() == 1 && !table.current().hasStoredPlacement()
        ? ONE_SHARD_PERIOD
        : PERIOD;
  }

  private void reconcile(ShardMap shards, List<ShardReplica> led) throws InterruptedException {
    ShardReplica home = shards.home();
    boolean isRemoved = isRemoved(home);
    if (!isRemoved && shards.hasStoredPlacement()) {
      rows.round(shards, led);
      return;
    }
    for (ShardReplica shard : led) {
      if (isRemoved) {
        handOver(shard, shard.membership().present().voters());
      } else if (!hasSameMembers(home, shard)) {
        advance(home, shard);
      }
    }
  }

  /**
   * A node is not notified of its own removal from the home shard, so it asks the other members.
   */
  private boolean isRemoved(ShardReplica home) throws InterruptedException {
    if (!home.isDismissed() && home.membership().leaderSilenceMs() < SILENCE_MAX.toMillis()) {
      return false;
    }
    Membership own = home.membership().present();
    for (Member member : table.current().hasStoredPlacement() ? own.voters() : own.all()) {
      if (!member.id().equals(home.self().id())) {
        Optional<MembersReport> report = peers.members(home.clusterId(), member.httpAddress());
        if (report.isPresent()
            && report.get().leavesOut(home.self().id(), home.clusterId(), own.index())) {
          return true;
        }
      }
    }
    return false;
  }

  private static boolean hasSameMembers(ShardReplica home, ShardReplica shard) {
    return ReconcileStep.isSame(home.membership().present(), shard.membership().present());
  }

  private void advance(ShardReplica home, ShardReplica shard) throws InterruptedException {
    try {
      home.awaitMembers(BARRIER_LIMIT);
      if (table.current().hasStoredPlacement()) {
        return; // this node had not applied the table yet
      }
      Membership wanted = home.membership().present();
      Membership now = shard.membership().present();
      boolean isCommitted = wanted.settled() && wanted.index() <= home.status().commitIndex();
      if (!isCommitted || !now.settled()) {
        return;
      }
      long committed = shard.status().commitIndex();
      Optional<ReconcileStep> step =
          ReconcileStep.next(
              wanted,
              now,
              member -> answers(member, shard),
              member -> hasApplied(member, shard, committed));
      if (step.isPresent()) {
        apply(step.get(), home, shard, now);
      }
    } catch (Unavailable e) {
      log.info(
          "updating the members of shard {} failed; retrying: {}", shard.shard(), e.getMessage());
    } catch (ReplicaFailure e) {
      log.info(
          "lost the leadership of shard {} while updating its members; the new leader"
              + " continues ({})",
          shard.shard(),
          e.getMessage());
    }
  }

  /** Not retried: another leader may have moved on to a newer membership than this step knows. */
  private void apply(ReconcileStep step, ShardReplica home, ShardReplica shard, Membership now)
      throws ReplicaFailure.NotLeader, Unavailable, InterruptedException {
    if (step.voters().stream().noneMatch(voter -> voter.id().equals(shard.self().id()))) {
      handOver(shard, step.voters());
      return;
    }
    shard
        .membership()
        .change(
            now, step.voters(), step.listeners(), catchUpTimeout(step.newcomers(now), home, shard));
    log.info("shard {}: voters {}, listeners {}", shard.shard(), step.voters(), step.listeners());
  }

  /** Hands over a shard that this node is leaving. */
  private void handOver(ShardReplica shard, List<Member> voters) throws InterruptedException {
    List<Member> others =
        voters.stream().filter(voter -> !voter.id().equals(shard.self().id())).toList();
    new LeadershipTransfer(shard, peers).tryHandOver(others, HAND_OVER_LIMIT);
  }

  /**
   * A new listener must receive the existing state before the change completes, however long that
   * takes.
   */
  private RaftGroupAdmin.WaitPolicy catchUpTimeout(
      List<Member> newcomers, ShardReplica home, ShardReplica shard) {
    if (newcomers.isEmpty()) {
      long deadline = System.nanoTime() + CHANGE_LIMIT.toNanos();
      return () -> System.nanoTime() - deadline < 0;
    }
    return new CatchUpTimeout(
        newcomers, home.membership()::present, each -> answers(each, shard), System::nanoTime);
  }

  private boolean answers(Member member, ShardReplica shard) {
    return state(member, shard).isPresent();
  }

  private boolean hasApplied(Member member, ShardReplica shard, long committed) {
    return state(member, shard).filter(state -> state.appliedIndex() >= committed).isPresent();
  }

  private Optional<NodeState> state(Member member, ShardReplica shard) {
    try {
      return peers.state(shard.clusterId(), member, shard.shard());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }

  @Override
  public void close() {
    thread.close();
  }

  /**
   * Waits for new listeners as long as they keep answering and are members of the home shard. There
   * is no overall timeout, because giving up costs the shard its leader. Not thread-safe.
   */
  static final class CatchUpTimeout implements RaftGroupAdmin.WaitPolicy {

    static final Duration SILENCE_LIMIT = Duration.ofSeconds(30);

    private final List<Member> newcomers;
    private final Supplier<Membership> home;
    private final Predicate<Member> answers;
    private final LongSupplier nanoTime;
    private final Map<String, Long> seenNanos = new HashMap<>();

    /** Starts now. {@code home} supplies the home shard's members as this node knows them. */
    CatchUpTimeout(
        List<Member> newcomers,
        Supplier<Membership> home,
        Predicate<Member> answers,
        LongSupplier nanoTime) {
      this.newcomers = List.copyOf(newcomers);
      this.home = home;
      this.answers = answers;
      this.nanoTime = nanoTime;
      newcomers.forEach(each -> seenNanos.put(each.id(), nanoTime.getAsLong()));
    }

    @Override
    public boolean keepWaiting() {
      Membership wanted = home.get();
      for (Member each : newcomers) {
        if (!wanted.contains(each.id())) {
          return false;
        }
        if (answers.test(each)) {
          seenNanos.put(each.id(), nanoTime.getAsLong());
        }
      }
      long now = nanoTime.getAsLong();
      return seenNanos.values().stream().allMatch(seen -> now - seen < SILENCE_LIMIT.toNanos());
    }
  }

  /**
   * The next membership change that brings a shard closer to the home shard:
   *
   * <ol>
   *   <li>A listener that has caught up is promoted if it is a voter in the home shard, in place of
   *       any lost voter of its name.
   *   <li>Nodes that are not in the home shard are removed after the last promotion, or, if they
   *       are down, once all new voters have caught up.
   *   <li>New nodes that answer become listeners in a separate step: it completes only after they
   *       have received the existing state, and no other change should wait for that.
   * </ol>
   *
   * <p>A step adds, removes or replaces one voter, since Ratis makes larger changes unsafely or not
   * at all. A pure function.
   */
  record ReconcileStep(List<Member> voters, List<Member> listeners) {

    ReconcileStep {
      voters = List.copyOf(voters);
      listeners = List.copyOf(listeners);
    }

    /** Empty if there is nothing to do, or no new node answers or has caught up. */
    static Optional<ReconcileStep> next(
        Membership home, Membership now, Predicate<Member> answers, Predicate<Member> caughtUp) {
      ReconcileStep present = ofPresentMembers(home, now, answers, caughtUp);
      return present.isReached(now)
          ? present.withNewListeners(home, now, answers)
          : Optional.of(present);
    }

    private static ReconcileStep ofPresentMembers(
        Membership home, Membership now, Predicate<Member> answers, Predicate<Member> caughtUp) {
      List<Member> missing = home.voters().stream().filter(each -> !now.isVoter(each)).toList();
      List<Member> ready =
          missing.stream().filter(each -> now.contains(each.id()) && caughtUp.test(each)).toList();
      List<Member> leaving =
          now.voters().stream()
              .filter(each -> ready.size() == missing.size() && !home.isVoter(each))
              .filter(each -> ready.stream().noneMatch(other -> other.name().equals(each.name())))
              .toList();
      List<Member> silent =
          leaving.size() + ready.size() > 1
              ? leaving.stream().filter(answers.negate()).toList()
              : List.of();
      Optional<Member> down =
          silent.stream().filter(each -> hasMajorityWithout(each, now, answers)).findFirst();
      List<Member> voters = new ArrayList<>(now.voters());
      if (down.isPresent()) {
        voters.remove(down.get());
      } else if (!ready.isEmpty()) {
        voters.removeAll(now.named(ready.getFirst().name()));
        voters.add(ready.getFirst());
      } else if (!leaving.isEmpty() && silent.isEmpty()) {
        voters.remove(leaving.getFirst());
      }
      return new ReconcileStep(
          voters,
          home.all().stream()
              .filter(each -> now.contains(each.id()) && !ids(voters).contains(each.id()))
              .toList());
    }

    private static boolean hasMajorityWithout(
        Member leaving, Membership now, Predicate<Member> answers) {
      List<Member> rest = now.voters().stream().filter(each -> !each.equals(leaving)).toList();
      return rest.stream().filter(answers).count() > rest.size() / 2;
    }

    private Optional<ReconcileStep> withNewListeners(
        Membership home, Membership now, Predicate<Member> answers) {
      List<Member> joining =
          home.all().stream().filter(each -> !now.contains(each.id())).filter(answers).toList();
      if (joining.isEmpty()) {
        return Optional.empty();
      }
      List<Member> all = new ArrayList<>(listeners);
      all.addAll(joining);
      return Optional.of(new ReconcileStep(voters, all));
    }

    List<Member> newcomers(Membership now) {
      return listeners.stream().filter(each -> !now.contains(each.id())).toList();
    }

    boolean isReached(Membership now) {
      return ids(voters).equals(ids(now.voters())) && ids(listeners).equals(ids(now.listeners()));
    }

    static boolean isSame(Membership home, Membership shard) {
      return new ReconcileStep(home.voters(), home.listeners()).isReached(shard);
    }

    private static Set<String> ids(List<Member> members) {
      return members.stream().map(Member::id).collect(Collectors.toSet());
    }
  }
}
