package io.rafttsdb.node.cluster.members;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.leaders.LeadershipTransfer;
import io.rafttsdb.node.cluster.members.JoinJob.JoinGoal;
import io.rafttsdb.node.cluster.messages.HealingReport;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.placement.GroupGoal;
import io.rafttsdb.node.placement.GroupStep;
import io.rafttsdb.node.placement.GroupView;
import io.rafttsdb.node.placement.HomeVoters;
import io.rafttsdb.node.placement.MembershipLag;
import io.rafttsdb.node.placement.Replacement;
import io.rafttsdb.node.placement.VoterRules;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ReplicaFailure.NotLeader;
import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.Refusal;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Predicate;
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

  private static final Duration CHANGE_LIMIT = Duration.ofSeconds(20);
  private static final Duration FOLLOW_PAUSE = Duration.ofMillis(100);
  private static final Duration POLL_PAUSE = Duration.ofMillis(500);

  /** Between the leader's own attempts at a replacement, operators can make other changes. */
  private static final Duration RESUME_PAUSE = Duration.ofSeconds(5);

  private static final String REPLACED_NO_MORE =
      " is no longer being replaced; the lost voter is still a member";

  private final PeerClient peers;
  private final ShardTable table;
  private final ReplicaMoves moves;
  private final ReplacementLog replacements;
  private final AtomicInteger removals = new AtomicInteger();

  /** Whether the node of the resumed replacement lacks room that only an operator can make. */
  private volatile boolean isStalled;

  // guarded by this
  private @Nullable Running running;
  private boolean isRequested;
  private Deadline resumed = Deadline.after(Duration.ZERO);

  private record Running(JoinJob job, Thread thread, CompletableFuture<ChangeResult> result) {}

  MembershipChanges(ShardTable table, PeerClient peers, ReplicaMoves moves) {
    this.table = table;
    this.moves = moves;
    this.replacements = new ReplacementLog(moves.store());
    this.peers = peers;
  }

  private synchronized Optional<Running> underway() {
    return Optional.ofNullable(running).filter(present -> !present.result.isDone());
  }

  String text() {
    return underway().map(present -> present.job.text()).orElse("");
  }

  /** Starts making a node a voter, or waits for the job that is already doing so. */
  ChangeResult join(
      JoinGoal goal, boolean forced, Identity.Joined cluster, ShardMap shards, Duration wait)
      throws InterruptedException {
    Deadline deadline = Deadline.after(wait);
    Running mine;
    synchronized (this) {
      giveWay(own ->
          !own.equals(goal)
              && (isStalled
                  || (goal.kind() == JoinGoal.Kind.REPLACE
                      && own.node().name().equals(goal.node().name()))));
      Running present = running;
      if (present == null || present.result.isDone()) {
        JoinJob job = new JoinJob(goal, cluster, shards, replacements, peers);
        job.force(forced);
        present = start(job);
        running = present;
      } else if (!present.job.goal().equals(goal)) {
        return new ChangeResult.Refused(
            "another membership change is in progress: " + present.job.text());
      }
      present.job.force(forced);
      isRequested = true;
      mine = present;
    }
    try {
      ChangeResult result = mine.result.get(wait.toMillis(), TimeUnit.MILLISECONDS);
      Member node = mine.job.newcomer();
      return result instanceof ChangeResult.Done
              && node != null
              && table.current().hasStoredPlacement()
          ? fill(mine.job, node, result.text(), deadline)
          : result;
    } catch (StoreUnavailable e) {
      return new ChangeResult.NotNow(goal.text() + ": " + e.getMessage());
    } catch (TimeoutException e) {
      return new ChangeResult.Underway(mine.job.text());
    } catch (ExecutionException e) {
      throw new IllegalStateException(mine.job.text(), e.getCause());
    }
  }

  private ChangeResult fill(JoinJob job, Member node, String done, Deadline deadline)
      throws StoreUnavailable, InterruptedException {
    ChangeResult result = moves.fill(node, done, job.losses(), deadline);
    if (result instanceof ChangeResult.Done) {
      replacements.end(job.recorded());
    } else if (result instanceof ChangeResult.Refused
        && replacements.unfinished(node.name()).isPresent()
        && !table.confirmed(CHANGE_LIMIT).placement().draining().contains(node.id())) {
      Pause.of(POLL_PAUSE);
      return new ChangeResult.Underway(
          node.name() + " has joined, and is checking for old files that take its room");
    }
    return result;
  }

  /** Continues a node's recorded replacement, if it has one, without force and without waiting. */
  void resume(MemberAddress node, HealingReport report, Identity.Joined cluster)
      throws StoreUnavailable, InterruptedException {
    ShardMap shards = table.current();
    Optional<Replacement> begun = replacements.unfinished(node.name());
    if (begun.isEmpty() || shards.isEmpty()) {
      return;
    }
    Membership now = shards.members();
    List<Member> named = now.named(node.name());
    Member member =
        named.stream()
            .filter(each -> each.incarnation().equals(report.incarnation()))
            .findFirst()
            .orElse(null);
    JoinGoal goal = new JoinGoal(JoinGoal.Kind.REPLACE, node);
    isStalled = report.shortOfRoom() && !report.hasOldFiles();
    if (member == null) {
      // Not an earlier incarnation, on an old copy of the disk.
      if (report.state() != HealingReport.State.VOTING
          && !report.incarnation().equals(begun.get().former())) {
        startIfIdle(new JoinJob(goal, cluster, shards, replacements, peers));
      }
    } else if (!begun.get().node().equals(MemberAddress.of(member))
        || shards.placement().draining().contains(member.id())) {
      replacements.end(begun); // the lost member is back, or the node is to get no copies
    } else if (named.size() > 1
        || !shards.hasStoredPlacement()
        || (!now.isVoter(member) && HomeVoters.getsVote(shards.placement(), now, member, false))) {
      startIfIdle(new JoinJob(goal, cluster, shards, replacements, peers));
    } else {
      ChangeResult filled = moves.checkRestored(member);
      boolean lacksRoom = filled instanceof ChangeResult.Refused && !report.hasOldFiles();
      if (filled instanceof ChangeResult.Done || lacksRoom) {
        replacements.end(begun);
      }
    }
  }

  /** Looks at the record again, since a removal may just have ended it. */
  private synchronized void startIfIdle(JoinJob job) {
    MemberAddress node = job.goal().node();
    if (underway().isPresent() || removals.get() > 0) {
      resumed = Deadline.after(RESUME_PAUSE);
    } else if (resumed.isOver()
        && replacements
            .unfinished(node.name())
            .filter(begun -> begun.node().equals(node))
            .isPresent()) {
      resumed = Deadline.after(RESUME_PAUSE);
      running = start(job);
      isRequested = false;
    }
  }

  /** Stops a job that no operator has asked for, when one has other plans. */
  private synchronized void giveWay(Predicate<JoinGoal> isInTheWay) throws InterruptedException {
    Running present = underway().orElse(null);
    if (present != null && !isRequested && isInTheWay.test(present.job.goal())) {
      present.thread.interrupt();
      present.thread.join();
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
    removals.incrementAndGet();
    try {
      giveWay(goal -> isStalled || goal.node().name().equals(name));
      Optional<Running> underway = underway();
      if (underway.isEmpty()) {
        ChangeResult result = removeMember(name, forced, shards);
        boolean isAccepted =
            result instanceof ChangeResult.Done || result instanceof ChangeResult.Underway;
        return isAccepted && replacements.unfinished(name).isPresent()
            ? forget(name).orElse(result)
            : result;
      }
      JoinJob job = underway.get().job;
      return job.goal().node().name().equals(name)
          ? cancel(underway.get(), forced, shards)
          : new ChangeResult.Refused("another membership change is in progress: " + job.text());
    } catch (NotLeader e) {
      return new ChangeResult.LeaderElsewhere();
    } catch (Unavailable e) {
      return new ChangeResult.NotNow("removing " + name + ": " + e.getMessage());
    } finally {
      removals.decrementAndGet();
    }
  }

  /** A failure is no 503, since a repeated request would remove the lost member too. */
  private Optional<ChangeResult> forget(String name) throws InterruptedException {
    try {
      replacements.cancel(name);
      return Optional.empty();
    } catch (StoreUnavailable e) {
      return Optional.of(
          new ChangeResult.Refused(
              "the leader may go on replacing "
                  + name
                  + ": "
                  + e.getMessage()
                  + "; list the members before you repeat the request"));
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
            : !MembershipLag.areSettled(shards);
    if (named.isEmpty() && isFollowing) { // a retry
      return awaitShards(name, forced, shards, deadline(), name + " is no longer a member");
    }
    if (named.isEmpty()) {
      return new ChangeResult.NoMember("the cluster has no member " + name);
    }
    Member leaving = named.getLast();
    if (named.size() > 1) {
      return dropNamesake(leaving, forced, shards, name + REPLACED_NO_MORE);
    }
    Deadline deadline = deadline();
    if (isPlaced) {
      ChangeResult vacated = vacate(leaving, forced, shards, deadline);
      if (!(vacated instanceof ChangeResult.Done)) {
        return vacated;
      }
    }
    ChangeResult dropped = drop(leaving, forced, shards, _ -> Optional.empty());
    return dropped instanceof ChangeResult.Done(String losses)
        ? awaitShards(name, forced, shards, deadline, name + " is no longer a member" + losses)
        : dropped;
  }

  /**
   * Removes a listener that has the name of another member. The answer is never one that clients
   * repeat, since the next request would remove that member. The other shards follow by themselves,
   * and none needs the listener's vote.
   */
  private ChangeResult dropNamesake(Member listener, boolean forced, ShardMap shards, String done)
      throws InterruptedException {
    String failure;
    try {
      ChangeResult result = drop(listener, forced, shards, from -> promotedRefusal(from, listener));
      if (result instanceof ChangeResult.Done(String losses)) {
        return new ChangeResult.Done(done + losses);
      }
      if (result instanceof ChangeResult.Refused) {
        return result;
      }
      failure = result.text();
    } catch (NotLeader | Unavailable e) {
      failure = String.valueOf(e.getMessage());
    }
    return new ChangeResult.Refused(
        "removing the new "
            + listener.name()
            + " may have failed: "
            + failure
            + "; repeat the request only if the list of members still has that name twice");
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
    Deadline deadline = Deadline.after(wait);
    return isCancelled
        ? moves.cancelDrain(named.getFirst(), deadline)
        : moves.empty(named.getFirst(), shards, deadline);
  }

  /** Done when the member has only shard 0 left, and a listener has taken over its vote there. */
  private ChangeResult vacate(Member leaving, boolean forced, ShardMap shards, Deadline deadline)
      throws InterruptedException {
    ShardReplica replica = shards.home();
    VoterChange preview = new VoterChange(replica, peers);
    GroupView view = preview.look(shards, List.of());
    GroupStep step = GroupGoal.removing(preview.group(), leaving, forced).next(view);
    Optional<String> refusal = refusalIn(step, view);
    if (refusal.isEmpty() && !forced && view.state(leaving.id()) == GroupView.State.SILENT) {
      refusal =
          GroupPoll.by(replica, shards, peers)
              .blocksOnlyOn(leaving.id())
              .map(blocks -> VoterRules.lastCopyAdvice(leaving.id(), blocks));
    }
    if (refusal.isEmpty()) {
      refusal = moves.drainRefusal(shards, leaving, forced).map(Refusal::reason);
    }
    if (!replica.isLeader()) { // a deposed leader hears from nobody
      return new ChangeResult.LeaderElsewhere();
    }
    if (refusal.isPresent()) {
      return new ChangeResult.Refused(refusal.get());
    }
    if (leaving.id().equals(replica.self().id())) {
      ChangeResult moved = moveLeader(null, replica, CHANGE_LIMIT);
      return moved instanceof ChangeResult.Done ? new ChangeResult.LeaderElsewhere() : moved;
    }
    return moves.drain("removing ", leaving, forced, deadline);
  }

  private static Optional<String> refusalIn(GroupStep step, GroupView view) {
    if (!(step instanceof GroupStep.Wait wait)) {
      return Optional.empty();
    }
    return switch (wait.obstacle()) {
      case IN_PROGRESS -> Optional.empty();
      case NO_MAJORITY ->
          Optional.of(
              wait.reason()
                  + (view.voters().size() > 1 ? ", or override this check with --force" : ""));
      case LAST_COPY -> Optional.of(wait.reason());
    };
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
    Optional<ChangeResult> failure =
        goal.kind() == JoinGoal.Kind.REPLACE ? forget(name) : Optional.empty();
    if (failure.isPresent()) {
      return failure.get();
    }
    String done =
        name + (goal.kind() == JoinGoal.Kind.ADD ? " is no longer being added" : REPLACED_NO_MORE);
    Membership now = replica.membership().present();
    if (now.named(name).stream()
        .anyMatch(each -> newcomer == null || !each.id().equals(newcomer.id()))) {
      log.info("{} was cancelled", goal.text());
      return newcomer == null
          ? new ChangeResult.Done(done)
          : dropNamesake(newcomer, forced, shards, done);
    }
    Deadline deadline = deadline();
    if (newcomer != null) {
      Optional<Refusal> promoted = promotedRefusal(now, newcomer);
      if (promoted.isPresent()) {
        return new ChangeResult.Refused(promoted.get().reason());
      }
      if (goal.kind() == JoinGoal.Kind.REPLACE) {
        return new ChangeResult.Refused(
            "the lost "
                + name
                + " has already been removed. Finish with replace-node, or repeat the request to remove the new one too");
      }
      if (!shards.placement().isOnAllNodes()
          && shards.members().named(newcomer.name()).equals(List.of(newcomer))) {
        return removeMember(newcomer.name(), forced, shards); // it may have replicas already
      }
      ChangeResult dropped =
          drop(newcomer, forced, shards, from -> promotedRefusal(from, newcomer));
      if (!(dropped instanceof ChangeResult.Done)) {
        return dropped;
      }
    }
    log.info("{} was cancelled", goal.text());
    return awaitShards(name, forced, shards, deadline, done);
  }

  private static Deadline deadline() {
    return Deadline.after(CHANGE_LIMIT);
  }

  /** Waits until the other shards have followed the removal of this name. */
  private ChangeResult awaitShards(
      String name, boolean forced, ShardMap shards, Deadline deadline, String done)
      throws InterruptedException {
    if (table.current().hasStoredPlacement()) {
      return moves.awaitDropped(name, forced, done, deadline);
    }
    while (true) {
      Optional<Integer> lagging = MembershipLag.lagging(shards);
      if (lagging.isEmpty()) {
        return new ChangeResult.Done(done);
      }
      if (deadline.isOver()) {
        return new ChangeResult.Underway(
            done + "; shard " + lagging.get() + " is still applying the membership change");
      }
      Pause.of(FOLLOW_PAUSE);
    }
  }

  /**
   * Takes a member out of shard 0. Once it is done, the text names any blocks that were given up.
   *
   * @param check a further condition on the members, for each attempt
   */
  private ChangeResult drop(
      Member leaving,
      boolean forced,
      ShardMap shards,
      Function<Membership, Optional<Refusal>> check)
      throws NotLeader, Unavailable, InterruptedException {
    Deadline deadline = deadline();
    String losses =
        forced
            ? GroupPoll.by(shards.home(), shards, peers)
                .blocksOnlyOn(leaving.id())
                .map(MembershipChanges::givenUp)
                .orElse("")
            : "";
    while (true) {
      VoterChange change = new VoterChange(shards.home(), peers);
      Optional<Refusal> unwanted = check.apply(change.group());
      if (unwanted.isPresent()) {
        return new ChangeResult.Refused(unwanted.get().reason());
      }
      GroupView view = change.look(shards, List.of());
      GroupStep step;
      try {
        step = change.take(GroupGoal.removing(change.group(), leaving, forced), view, _ -> false);
      } catch (NotLeader | Unavailable e) {
        if (!shards.home().isLeader() && shards.members().equals(change.group())) {
          throw e;
        }
        // Ratis says "not the leader" even of a change that is in the log.
        if (!shards.home().isLeader() || deadline.isOver()) {
          return new ChangeResult.NotNow(
              "the removal of "
                  + leaving.name()
                  + " may still take effect: "
                  + e.getMessage()
                  + losses);
        }
        step = new GroupStep.Wait(String.valueOf(e.getMessage())); // another change came first
      }
      if (step instanceof GroupStep.Change || step instanceof GroupStep.Rest) {
        log.info("removed {}{}", leaving.name(), losses);
        return new ChangeResult.Done(losses);
      }
      Optional<String> refusal = refusalIn(step, view);
      if (refusal.isPresent()) {
        return new ChangeResult.Refused(refusal.get());
      }
      if (!shards.home().isLeader()) {
        return new ChangeResult.LeaderElsewhere();
      }
      if (deadline.isOver()) {
        return step instanceof GroupStep.Wait wait
            ? new ChangeResult.Underway("removing " + leaving.name() + ": " + wait.reason())
            : new ChangeResult.NotNow(
                leaving.name() + " is the leader, and no other voter is ready to take over");
      }
      Pause.of(POLL_PAUSE);
    }
  }

  static String givenUp(String blocks) {
    return "; --force gives up "
        + blocks
        + ", which no other running node has (see raft-tsdb drop-block and recover-shard)";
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
      if (leader.isPresent()) {
        return new ChangeResult.Done(leader.get().name() + " leads now");
      }
      if (replica.isLeader()) {
        return new ChangeResult.NotNow(self + " is still the leader: " + notReady(candidates));
      }
      return name == null && replica.leader() != null
          ? new ChangeResult.Done(self + " is no longer the leader")
          : new ChangeResult.LeaderElsewhere();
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
        + " has not caught up with the log, is stopping, or does not answer";
  }

  @Override
  public synchronized void close() {
    Running present = running;
    if (present != null) {
      present.thread.interrupt();
    }
  }
}
