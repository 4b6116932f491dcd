package io.rafttsdb.node.cluster;

import io.rafttsdb.node.cluster.JoinJob.JoinGoal;
import io.rafttsdb.node.placement.HomeVoters;
import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.RaftGroupAdmin;
import io.rafttsdb.raft.ReplicaFailure.NotLeader;
import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.Refusal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs membership changes on the leader, one at a time. Thread-safe; a {@link JoinJob} gets its own
 * thread.
 */
final class MembershipChanges implements AutoCloseable {

  sealed interface ChangeResult {
    /** The result in words, for the operator. */
    String text();

    /** The requested state is reached, or already was. */
    record Done(String text) implements ChangeResult {}

    /** Still in progress; repeating the request reports how far it is. */
    record Underway(String text) implements ChangeResult {}

    /** Refused in the cluster's current state. */
    record Refused(String text) implements ChangeResult {}

    /** No member has that name. */
    record NoMember(String text) implements ChangeResult {}

    /** Not possible now, or the outcome is unknown; the request may be retried. */
    record NotNow(String text) implements ChangeResult {}

    /** This node is not the leader. */
    record LeaderElsewhere() implements ChangeResult {
      @Override
      public String text() {
        return "this node is not the leader";
      }
    }
  }

  private static final Logger log = LoggerFactory.getLogger(MembershipChanges.class);

  /** A voter that has been silent this long does not count as alive. */
  private static final Duration SILENCE_MAX = Duration.ofSeconds(3);

  private static final Duration CHANGE_LIMIT = Duration.ofSeconds(20);
  private static final Duration FOLLOW_PAUSE = Duration.ofMillis(100);
  private static final String REPLACED_NO_MORE =
      " is no longer being replaced; the lost voter is still a member";

  private final PeerClient peers;
  private final ShardTable table;
  private final ReplicaMoves moves;
  private @Nullable Running running;

  private record Running(JoinJob job, Thread thread, CompletableFuture<ChangeResult> result) {}

  MembershipChanges(ShardTable table, PeerClient peers, ReplicaMoves moves) {
    this.table = table;
    this.moves = moves;
    this.peers = peers;
  }

  private synchronized Optional<Running> underway() {
    return Optional.ofNullable(running).filter(present -> !present.result.isDone());
  }

  String text() {
    return underway().map(present -> present.job.text()).orElse("");
  }

  /** Starts making a node a voter, or waits for the job that is already doing so. */
  ChangeResult join(JoinGoal goal, Identity.Joined cluster, ShardMap shards, Duration wait)
      throws InterruptedException {
    long deadline = System.nanoTime() + wait.toNanos();
    Running mine;
    synchronized (this) {
      Running present = running;
      if (present == null || present.result.isDone()) {
        present = start(new JoinJob(goal, cluster, shards, table, peers));
        running = present;
      } else if (!present.job.goal().equals(goal)) {
        return new ChangeResult.Refused(
            "another membership change is in progress: " + present.job.text());
      }
      mine = present;
    }
    try {
      ChangeResult result = mine.result.get(wait.toMillis(), TimeUnit.MILLISECONDS);
      Member node = mine.job.newcomer();
      return result instanceof ChangeResult.Done
              && node != null
              && table.current().hasStoredPlacement()
          ? moves.fill(node, result.text(), deadline)
          : result;
    } catch (TimeoutException e) {
      return new ChangeResult.Underway(mine.job.text());
    } catch (ExecutionException e) {
      throw new IllegalStateException(mine.job.text(), e.getCause());
    }
  }

  private static Running start(JoinJob job) {
    CompletableFuture<ChangeResult> result = new CompletableFuture<>();
    Thread thread =
        Thread.ofVirtual()
            .name("join-job")
            .start(() -> {
              try {
                ChangeResult end = job.run();
                log.info("{}: {}", job.goal().text(), end.text());
                result.complete(end);
              } catch (InterruptedException e) {
                result.complete(new ChangeResult.NotNow(job.goal().text() + " was interrupted"));
              } catch (RuntimeException | Error e) {
                log.error("{} failed", job.text(), e);
                result.completeExceptionally(e);
              }
            });
    return new Running(job, thread, result);
  }

  /**
   * Removes a member, or cancels the addition or replacement of that name. After a cancellation the
   * lost voter stays a member.
   */
  ChangeResult remove(String name, boolean forced, ShardMap shards) throws InterruptedException {
    Optional<Running> underway = underway();
    try {
      if (underway.isEmpty()) {
        return removeMember(name, forced, shards);
      }
      JoinJob job = underway.get().job;
      return job.goal().node().name().equals(name)
          ? cancel(underway.get(), forced, shards)
          : new ChangeResult.Refused("another membership change is in progress: " + job.text());
    } catch (NotLeader e) {
      return new ChangeResult.LeaderElsewhere();
    } catch (Unavailable e) {
      return new ChangeResult.NotNow("removing " + name + ": " + e.getMessage());
    }
  }

  private ChangeResult removeMember(String name, boolean forced, ShardMap shards)
      throws NotLeader, Unavailable, InterruptedException {
    ShardReplica replica = shards.home();
    Membership now = replica.membership().present();
    List<Member> named = now.named(name);
    boolean isPlaced = shards.hasStoredPlacement();
    boolean isFollowing =
        isPlaced
            ? ReplicaMoves.heldByFormer(name, shards).isPresent()
            : !ShardMembershipReconciler.areSettled(shards);
    if (named.isEmpty() && isFollowing) { // a retry
      return awaitShards(name, forced, shards, deadline(), name + " is no longer a member");
    }
    if (named.isEmpty()) {
      return new ChangeResult.NoMember("the cluster has no member " + name);
    }
    Member leaving = named.getLast();
    if (named.size() > 1) {
      return dropNamesake(leaving, replica, name + REPLACED_NO_MORE);
    }
    long deadline = deadline();
    Optional<Refusal> refusal = majorityRefusal(replica, now, leaving, forced);
    if (refusal.isEmpty() && isPlaced) {
      refusal = moves.drainRefusal(shards, leaving, forced);
    }
    if (refusal.isPresent()) {
      return new ChangeResult.Refused(refusal.get().reason());
    }
    if (leaving.id().equals(replica.self().id())) {
      LeadershipTransfer choice = new LeadershipTransfer(replica, peers);
      return choice.handOver(choice.others(null), CHANGE_LIMIT).isPresent()
          ? new ChangeResult.LeaderElsewhere()
          : new ChangeResult.NotNow(
              name + " is the leader, and no other voter is ready to take over");
    }
    if (isPlaced) {
      ChangeResult vacated = vacate(leaving, forced, shards, deadline);
      if (!(vacated instanceof ChangeResult.Done)) {
        return vacated;
      }
    }
    refusal = drop(leaving, forced, replica, deadline());
    if (refusal.isPresent()) { // a deposed leader hears from nobody
      return replica.isLeader()
          ? new ChangeResult.Refused(refusal.get().reason())
          : new ChangeResult.LeaderElsewhere();
    }
    log.info("removed {}", leaving);
    return awaitShards(name, forced, shards, deadline, name + " is no longer a member");
  }

  /**
   * Removes a listener that has the name of another member. The answer is never one that clients
   * repeat, since the next request would remove that member. The other shards follow by themselves,
   * and none needs the listener's vote.
   */
  private static ChangeResult dropNamesake(Member listener, ShardReplica replica, String done)
      throws InterruptedException {
    long deadline = deadline();
    try {
      Optional<Refusal> refusal =
          new RoleChange(listener, RoleChange.Role.NONE)
              .makeUnless(
                  from -> promotedRefusal(from, listener),
                  replica,
                  () -> System.nanoTime() - deadline < 0);
      if (refusal.isPresent()) {
        return new ChangeResult.Refused(refusal.get().reason());
      }
    } catch (NotLeader | Unavailable e) {
      return new ChangeResult.Refused(
          "removing the new "
              + listener.name()
              + " may have failed: "
              + e.getMessage()
              + "; repeat the request only if the list of members still has that name twice");
    }
    log.info("removed {}", listener);
    return new ChangeResult.Done(done);
  }

  private static Optional<Refusal> promotedRefusal(Membership now, Member newcomer) {
    return now.isVoter(newcomer)
        ? Refusal.because(
            newcomer.name() + " has already become a voter; repeat the request to remove it")
        : Optional.empty();
  }

  /** Moves a member's replicas away, or cancels that. */
  ChangeResult drain(String name, boolean isCancelled, ShardMap shards, Duration wait)
      throws InterruptedException {
    List<Member> named = shards.members().named(name);
    if (named.isEmpty()) {
      return new ChangeResult.NoMember("the cluster has no member " + name);
    }
    long deadline = System.nanoTime() + wait.toNanos();
    return isCancelled
        ? moves.cancelDrain(named.getFirst(), deadline)
        : moves.empty(named.getFirst(), shards, deadline);
  }

  private Optional<Refusal> majorityRefusal(
      ShardReplica replica, Membership now, Member leaving, boolean forced)
      throws InterruptedException {
    return now.isVoter(leaving)
        ? MembershipRules.removeRefusal(now, leaving, runningVoters(replica, now), forced)
        : Optional.empty();
  }

  /** Done when the member has only shard 0 left, and a listener has taken over its vote there. */
  private ChangeResult vacate(Member leaving, boolean forced, ShardMap shards, long deadline)
      throws NotLeader, Unavailable, InterruptedException {
    ChangeResult drained = moves.drain("removing ", leaving, forced, deadline);
    if (!(drained instanceof ChangeResult.Done)) {
      return drained;
    }
    ShardReplica replica = shards.home();
    if (!replica.isLeader()) {
      return new ChangeResult.LeaderElsewhere();
    }
    // Other voters may have failed or left meanwhile.
    Optional<Refusal> refusal =
        majorityRefusal(replica, replica.membership().present(), leaving, forced);
    if (refusal.isPresent()) {
      return new ChangeResult.Refused(refusal.get().reason());
    }
    Optional<Member> successor = successor(leaving, shards);
    if (successor.isPresent()) {
      long limit = deadline();
      new RoleChange(successor.get(), RoleChange.Role.VOTER)
          .make(replica, () -> System.nanoTime() - limit < 0);
      log.info("{} votes in shard 0 in place of {}", successor.get().name(), leaving.name());
    }
    return drained;
  }

  /**
   * The listener that is furthest in the log, preferably of the same zone, if shard 0 would be
   * short of voters.
   */
  private static Optional<Member> successor(Member leaving, ShardMap shards) {
    Membership now = shards.members();
    if (!now.isVoter(leaving) || now.voters().size() > HomeVoters.WANTED) {
      return Optional.empty();
    }
    Placement placement = shards.placement();
    List<String> eligible = new Survey(placement, now, Map.of(), Map.of()).eligible();
    Set<String> answering = answering(shards.home());
    if (!answering.contains(leaving.id())
        && !MembershipRules.canElectDuringPromotion(now, answering)) {
      return Optional.empty(); // HomeVoters promotes one after the removal
    }
    Map<String, Long> commits = new HashMap<>();
    shards
        .home()
        .membership()
        .contacts()
        .forEach((id, contact) -> commits.put(id, contact.commitIndex()));
    return now.listeners().stream()
        .filter(each -> eligible.contains(each.id()) && answering.contains(each.id()))
        .max(
            Comparator.comparing((Member each) ->
                    placement.zoneOf(each.id()).equals(placement.zoneOf(leaving.id())))
                .thenComparingLong(each -> commits.getOrDefault(each.id(), -1L)));
  }

  /** Cancels a job and removes its node if that is already a listener. */
  private ChangeResult cancel(Running running, boolean forced, ShardMap shards)
      throws NotLeader, Unavailable, InterruptedException {
    running.thread.interrupt();
    running.thread.join();
    ShardReplica replica = shards.home();
    JoinGoal goal = running.job.goal();
    Member newcomer = running.job.newcomer();
    String name = goal.node().name();
    String done =
        name + (goal.kind() == JoinGoal.Kind.ADD ? " is no longer being added" : REPLACED_NO_MORE);
    Membership now = replica.membership().present();
    if (now.named(name).stream()
        .anyMatch(each -> newcomer == null || !each.id().equals(newcomer.id()))) {
      log.info("{} was cancelled", goal.text());
      return newcomer == null ? new ChangeResult.Done(done) : dropNamesake(newcomer, replica, done);
    }
    long deadline = deadline();
    if (newcomer != null) {
      Optional<Refusal> promoted = promotedRefusal(now, newcomer);
      if (promoted.isPresent()) {
        return new ChangeResult.Refused(promoted.get().reason());
      }
      if (!shards.placement().isOnAllNodes()
          && shards.members().named(newcomer.name()).equals(List.of(newcomer))) {
        return removeMember(newcomer.name(), forced, shards); // it may have replicas already
      }
      Optional<Refusal> refusal = drop(newcomer, forced, replica, deadline);
      if (refusal.isPresent()) {
        return new ChangeResult.Refused(refusal.get().reason());
      }
    }
    log.info("{} was cancelled", goal.text());
    return awaitShards(name, forced, shards, deadline, done);
  }

  private static long deadline() {
    return System.nanoTime() + CHANGE_LIMIT.toNanos();
  }

  /** Waits until the other shards have followed the removal of this name. */
  private ChangeResult awaitShards(
      String name, boolean forced, ShardMap shards, long deadline, String done)
      throws InterruptedException {
    if (table.current().hasStoredPlacement()) {
      return moves.awaitDropped(name, forced, done, deadline);
    }
    while (true) {
      Optional<Integer> lagging = ShardMembershipReconciler.lagging(shards);
      if (lagging.isEmpty()) {
        return new ChangeResult.Done(done);
      }
      if (System.nanoTime() - deadline > 0) {
        return new ChangeResult.Underway(
            done + "; shard " + lagging.get() + " is still applying the membership change");
      }
      Pause.of(FOLLOW_PAUSE);
    }
  }

  /** Checks the majority at each attempt, since another voter may be leaving at the same time. */
  private Optional<Refusal> drop(
      Member leaving, boolean forced, ShardReplica replica, long deadline)
      throws NotLeader, Unavailable, InterruptedException {
    return new RoleChange(leaving, RoleChange.Role.NONE)
        .makeUnless(
            from -> majorityRefusal(replica, from, leaving, forced),
            replica,
            () -> System.nanoTime() - deadline < 0);
  }

  /** Asks them, since a voter that has just stopped has not been silent for long. */
  private Set<String> runningVoters(ShardReplica leader, Membership now)
      throws InterruptedException {
    String self = leader.self().id();
    Set<String> heard = answering(leader);
    List<Member> others =
        now.voters().stream()
            .filter(voter -> heard.contains(voter.id()) && !voter.id().equals(self))
            .toList();
    Set<String> ids = new HashSet<>(Set.of(self));
    peers
        .states(leader.clusterId(), others)
        .forEach((voter, state) -> {
          if (state.runs()) {
            ids.add(voter.id());
          }
        });
    return ids;
  }

  private static Set<String> answering(ShardReplica leader) {
    Map<String, RaftGroupAdmin.Contact> contacts = leader.membership().contacts();
    Set<String> answering = new HashSet<>(Set.of(leader.self().id()));
    contacts.forEach((id, contact) -> {
      if (contact.silentMs() < SILENCE_MAX.toMillis()) {
        answering.add(id);
      }
    });
    return answering;
  }

  /** Transfers leadership to the named voter, or to the best one if {@code name} is null. */
  ChangeResult moveLeader(@Nullable String name, ShardReplica replica, Duration limit)
      throws InterruptedException {
    String self = replica.self().name();
    LeadershipTransfer choice = new LeadershipTransfer(replica, peers);
    if (self.equals(name)) {
      return new ChangeResult.Done(name + " leads");
    }
    List<Member> candidates = choice.others(name);
    if (candidates.isEmpty()) {
      return name == null
          ? new ChangeResult.Refused(self + " leads, and there is no other voter")
          : new ChangeResult.NoMember("the cluster has no voter " + name);
    }
    try {
      Optional<Member> leader = choice.handOver(candidates, limit);
      return leader.isPresent()
          ? new ChangeResult.Done(leader.get().name() + " leads now")
          : new ChangeResult.NotNow(self + " is still the leader: " + notReady(candidates));
    } catch (NotLeader e) {
      return new ChangeResult.LeaderElsewhere();
    } catch (Unavailable e) {
      if (replica.isLeader()) {
        return new ChangeResult.NotNow(String.valueOf(e.getMessage()));
      }
      // A CPU-starved leader may be deposed during the transfer; the next leader continues.
      return name == null
          ? new ChangeResult.Done(self + " is no longer the leader")
          : new ChangeResult.LeaderElsewhere();
    }
  }

  private static String notReady(List<Member> candidates) {
    return candidates.stream().map(Member::name).toList()
        + " has not caught up with the log, or does not answer";
  }

  @Override
  public synchronized void close() {
    Running present = running;
    if (present != null) {
      present.thread.interrupt();
    }
  }

  /** Gives a member a role in which it has no namesake, or removes it. */
  record RoleChange(Member member, Role role) {

    private static final Duration PAUSE = Duration.ofMillis(100);
    private static final int TRIES_MAX = 30;

    /** Earlier failures are not logged: every new leader causes some. */
    private static final Duration QUIET_TIME = Duration.ofSeconds(5);

    enum Role {
      /** Removes the lost voter of the same name in the same step. */
      VOTER,
      /** A lost voter of the same name stays. */
      LISTENER,
      NONE
    }

    @FunctionalInterface
    interface Check {
      Optional<Refusal> refusal(Membership from) throws InterruptedException;
    }

    void make(ShardReplica replica, RaftGroupAdmin.WaitPolicy policy)
        throws NotLeader, Unavailable, InterruptedException {
      var _ = makeUnless(_ -> Optional.empty(), replica, policy);
    }

    /**
     * Retries while another change is completing, as happens briefly on every new leader. Each
     * attempt starts from the present members, since the others may change.
     */
    Optional<Refusal> makeUnless(
        Check check, ShardReplica replica, RaftGroupAdmin.WaitPolicy policy)
        throws NotLeader, Unavailable, InterruptedException {
      long startNanos = System.nanoTime();
      for (int tries = 1; ; tries++) {
        Membership from = replica.membership().present();
        if (from.settled() && isReached(from)) {
          return Optional.empty();
        }
        Optional<Refusal> refusal = check.refusal(from);
        if (refusal.isPresent()) {
          return refusal;
        }
        List<Member> voters =
            role == Role.LISTENER ? from.voters() : changed(from.voters(), Role.VOTER);
        List<Member> listeners = changed(from.listeners(), Role.LISTENER);
        try {
          replica.membership().change(from, voters, listeners, policy);
          return Optional.empty();
        } catch (Unavailable e) {
          if (tries == TRIES_MAX || !replica.isLeader() || !policy.keepWaiting()) {
            throw e;
          }
          if (System.nanoTime() - startNanos > QUIET_TIME.toNanos()) {
            log.warn(
                "changing the role of {} at {} in shard {} failed, retrying: {}",
                member.name(),
                member.raftAddress(),
                replica.shard(),
                e.getMessage());
          }
        }
        Pause.of(PAUSE);
      }
    }

    private boolean isReached(Membership now) {
      return switch (role) {
        case VOTER -> now.isVoter(member);
        case LISTENER -> now.contains(member.id());
        case NONE -> !now.contains(member.id());
      };
    }

    private List<Member> changed(List<Member> members, Role theirs) {
      List<Member> changed = new ArrayList<>(members);
      changed.removeIf(each ->
          role == Role.NONE ? each.id().equals(member.id()) : each.name().equals(member.name()));
      if (role == theirs) {
        changed.add(member);
      }
      return changed;
    }
  }
}
