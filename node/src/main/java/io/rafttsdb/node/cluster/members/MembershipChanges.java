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
import io.rafttsdb.node.placement.Replacement;
import io.rafttsdb.node.placement.VoterRules;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.shard.Placement;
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
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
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

  private static final Logger log = LoggerFactory.getLogger(MembershipChanges.class);

  private static final Duration CHANGE_LIMIT = Duration.ofSeconds(20);

  private static final Duration POLL_PAUSE = Duration.ofMillis(500);

  /** Between the leader's own attempts at a replacement, operators can make other changes. */
  private static final Duration RESUME_PAUSE = Duration.ofSeconds(5);

  private static final Duration REPEAT_WAIT = Duration.ofSeconds(15);

  private static final String REPLACED_NO_MORE =
      " is no longer being replaced; the lost voter is still a member";

  private final PeerClient peers;
  private final ShardTable table;
  private final ReplicaMoves moves;
  private final ReplacementLog replacements;
  private final AtomicInteger removals = new AtomicInteger();

  /** Whether the node of the resumed replacement lacks room that only an operator can make. */
  private volatile boolean isStalled;

  /** Until this is over, the client of the last removal may still repeat its request. */
  private volatile Deadline afterRemoval = Deadline.after(Duration.ZERO);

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
      // A replacement that the leader has resumed is never forced, so it yields to a forced one.
      giveWay(own ->
          own.equals(goal)
              ? forced
              : isStalled
                  || (goal.kind() == JoinGoal.Kind.REPLACE
                      && own.node().name().equals(goal.node().name())));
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
      return result instanceof ChangeResult.Done && node != null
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

  /**
   * Continues a node's recorded replacement, if it has one, without force and without waiting.
   *
   * @param mayGainRoom whether deleting its old files could let it take a copy
   */
  void resume(
      MemberAddress node, HealingReport report, boolean mayGainRoom, Identity.Joined cluster)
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
      // An earlier incarnation, started on an old copy of the disk, must not be taken in.
      if (report.state() != HealingReport.State.VOTING
          && !report.incarnation().equals(begun.get().former())) {
        startIfIdle(new JoinJob(goal, cluster, shards, replacements, peers));
      }
    } else if (!begun.get().node().equals(MemberAddress.of(member))
        || shards.placement().draining().contains(member.id())) {
      replacements.end(begun); // the lost member is back, or the node is to get no copies
    } else if (named.size() > 1
        || (!now.isVoter(member) && HomeVoters.getsVote(shards.placement(), now, member, false))) {
      startIfIdle(new JoinJob(goal, cluster, shards, replacements, peers));
    } else {
      ChangeResult filled = moves.checkRestored(member);
      boolean lacksRoom = filled instanceof ChangeResult.Refused && !mayGainRoom;
      if (filled instanceof ChangeResult.Done || lacksRoom) {
        replacements.end(begun);
      }
    }
  }

  /**
   * Removes a member that has given up its shards, if the request for that was not repeated. Before
   * a scale-out only a removal drains a node, which would otherwise stay a voter without data.
   */
  void resumeRemoval(ShardMap shards) throws InterruptedException {
    if (shards.hasScaledOut() || removals.get() > 0 || !afterRemoval.isOver()) {
      return;
    }
    for (Member member : shards.members().all()) {
      if (ReplicaMoves.isDrained(member, shards)) {
        ChangeResult result = remove(member.name(), false, shards);
        log.info("resumed removing {}: {}", member.name(), result.text());
        return;
      }
    }
  }

  /** A node that becomes the leader can't know whether a client is about to repeat a removal. */
  void noteFollowing() {
    afterRemoval = Deadline.after(REPEAT_WAIT);
  }

  /**
   * Starts a resumed replacement, unless a removal has ended it since the caller read its record.
   */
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

  /**
   * Stops a replacement that the leader has resumed by itself, if it is in the way of an operator's
   * request.
   */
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
   * Removes a member, or cancels its addition. It does nothing while the name stands for two nodes:
   * if it ended one of them, a repeated request would remove the other.
   */
  ChangeResult remove(String name, boolean forced, ShardMap shards) throws InterruptedException {
    return takeAway(
        "removing " + name,
        name,
        job -> {
          List<Member> named = shards.members().named(name);
          if (named.size() > 1 || (job != null && hasOtherThanNewcomer(named, job.job))) {
            return isBeingReplaced(name);
          }
          if (job != null) {
            stop(job);
          }
          ChangeResult result =
              job == null
                  ? removeMember(name, forced, shards)
                  : removeNewcomer(job.job, forced, shards);
          boolean isAccepted =
              result instanceof ChangeResult.Done || result instanceof ChangeResult.Underway;
          if (isAccepted && replacements.unfinished(name).isPresent()) {
            replacements.cancel(name);
          }
          return result;
        });
  }

  /** Ends a replacement, and removes its new node. The former member stays. */
  ChangeResult cancelReplacement(String name, boolean forced, ShardMap shards)
      throws InterruptedException {
    return takeAway(
        "cancelling the replacement of " + name,
        name,
        job -> {
          Optional<ChangeResult> obstacle = whyNotCancelled(name, job, shards);
          if (obstacle.isEmpty() && job != null) {
            stop(job);
            obstacle = whyNotCancelled(name, job, shards); // the job may have taken another step
          }
          if (obstacle.isPresent()) {
            return obstacle.get();
          }
          Set<Member> successors = successors(name, job, shards);
          if (job == null && successors.isEmpty() && replacements.unfinished(name).isEmpty()) {
            return new ChangeResult.Done(name + " is not being replaced");
          }
          ChangeResult result = dropSuccessors(name, successors, forced, shards);
          if (result instanceof ChangeResult.Done) {
            replacements.cancel(name);
          }
          return result;
        });
  }

  /** The nodes of that name, except the member that they are to replace. */
  private Set<Member> successors(String name, @Nullable Running job, ShardMap shards) {
    List<Member> named = shards.members().named(name);
    Set<Member> successors = new LinkedHashSet<>(named);
    Member newcomer = job == null ? null : job.job.newcomer();
    if (newcomer != null) {
      successors.add(newcomer); // the entry that adds it may be on its way
    }
    String recorded = replacements.unfinished(name).map(Replacement::former).orElse("");
    named.stream()
        .filter(each -> each.incarnation().equals(recorded))
        .findFirst()
        .or(() -> named.stream().findFirst())
        .ifPresent(former -> successors.removeIf(each -> each.id().equals(former.id())));
    return successors;
  }

  @FunctionalInterface
  private interface Removal {
    /** {@code job} is the one that runs for the name, if any. */
    ChangeResult run(@Nullable Running job)
        throws NotLeader, Unavailable, StoreUnavailable, InterruptedException;
  }

  /** Runs a removal unless another node is joining, and resumes no replacement meanwhile. */
  private ChangeResult takeAway(String text, String name, Removal removal)
      throws InterruptedException {
    removals.incrementAndGet();
    try {
      giveWay(goal -> isStalled || goal.node().name().equals(name));
      Running job = underway().orElse(null);
      return job == null || job.job.goal().node().name().equals(name)
          ? removal.run(job)
          : new ChangeResult.Refused("another membership change is in progress: " + job.job.text());
    } catch (NotLeader e) {
      return new ChangeResult.LeaderElsewhere();
    } catch (Unavailable | StoreUnavailable e) {
      return new ChangeResult.NotNow(text + ": " + e.getMessage());
    } finally {
      afterRemoval = Deadline.after(REPEAT_WAIT);
      removals.decrementAndGet();
    }
  }

  private static void stop(Running job) throws InterruptedException {
    job.thread.interrupt();
    job.thread.join();
    log.info("{} was cancelled", job.job.goal().text());
  }

  private static boolean hasOtherThanNewcomer(List<Member> named, JoinJob job) {
    Member newcomer = job.newcomer();
    return named.stream().anyMatch(each -> newcomer == null || !each.id().equals(newcomer.id()));
  }

  private static ChangeResult isBeingReplaced(String name) {
    return new ChangeResult.Refused(
        name
            + " is being replaced, so the name stands for the old and the new node. To remove only"
            + " the new one, run raft-tsdb replace-node "
            + name
            + " --cancel. After that, remove-node removes the old one");
  }

  private Optional<ChangeResult> whyNotCancelled(
      String name, @Nullable Running job, ShardMap shards) {
    List<Member> named = shards.members().named(name);
    if (named.isEmpty()) {
      return Optional.of(new ChangeResult.NoMember("the cluster has no member " + name));
    }
    boolean isFormerGone =
        named.size() == 1
            && ((job != null && !hasOtherThanNewcomer(named, job.job))
                || replacements
                    .unfinished(name)
                    .filter(begun -> begun.isAwaitedBy(named.getFirst().incarnation()))
                    .isPresent());
    return isFormerGone
        ? Optional.of(
            new ChangeResult.Refused(
                "there is no old "
                    + name
                    + " to go back to. Let the new one finish, or remove it with remove-node"))
        : Optional.empty();
  }

  /**
   * Removes the new nodes of a replacement from shard 0. They are still listeners there, so no
   * other shard counts on their votes.
   */
  private ChangeResult dropSuccessors(
      String name, Set<Member> listeners, boolean forced, ShardMap shards)
      throws NotLeader, Unavailable, InterruptedException {
    StringBuilder done = new StringBuilder(name + REPLACED_NO_MORE);
    for (Member listener : listeners) {
      ChangeResult result = drop(listener, forced, shards, from -> promotedRefusal(from, listener));
      if (!(result instanceof ChangeResult.Done(String losses))) {
        return result;
      }
      done.append(losses);
    }
    return new ChangeResult.Done(done.toString());
  }

  private ChangeResult removeMember(String name, boolean forced, ShardMap shards)
      throws NotLeader, Unavailable, InterruptedException {
    ShardReplica replica = shards.home();
    Membership now = replica.membership().present();
    List<Member> named = now.named(name);
    if (named.isEmpty() && ReplicaMoves.heldByFormer(name, shards).isPresent()) { // a retry
      return moves.awaitDropped(name, forced, name + " is no longer a member", deadline());
    }
    if (named.isEmpty()) {
      return new ChangeResult.NoMember("the cluster has no member " + name);
    }
    Member leaving = named.getLast();
    if (named.size() > 1) {
      return isBeingReplaced(name);
    }
    Deadline deadline = deadline();
    if (hasOtherShards(shards.placement())) {
      ChangeResult vacated = vacate(leaving, forced, shards, deadline);
      if (!(vacated instanceof ChangeResult.Done)) {
        return vacated;
      }
    }
    ChangeResult dropped = drop(leaving, forced, shards, _ -> Optional.empty());
    return dropped instanceof ChangeResult.Done(String losses)
        ? moves.awaitDropped(name, forced, name + " is no longer a member" + losses, deadline)
        : dropped;
  }

  /** Whether there is a shard besides shard 0 to drain, or a scale-out is about to make one. */
  private static boolean hasOtherShards(Placement table) {
    return table.goal().isPending()
        || table.rows().stream().anyMatch(row -> row.shard() != Placement.HOME_SHARD);
  }

  private static Optional<Refusal> promotedRefusal(Membership now, Member newcomer) {
    return now.isVoter(newcomer)
        ? Refusal.because("the new " + newcomer.name() + " has already become a voter")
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

  /** Removes the node of a job that was stopped, however far it has come. */
  private ChangeResult removeNewcomer(JoinJob job, boolean forced, ShardMap shards)
      throws NotLeader, Unavailable, InterruptedException {
    Member newcomer = job.newcomer();
    String name = job.goal().node().name();
    Deadline deadline = deadline();
    if (newcomer != null) {
      Membership now = shards.members();
      if (now.isVoter(newcomer)
          || (now.contains(newcomer.id())
              && (job.goal().kind() == JoinGoal.Kind.REPLACE
                  || !shards.placement().isOnAllNodes()))) {
        return removeMember(name, forced, shards); // it may have votes and replicas already
      }
      ChangeResult dropped =
          drop(newcomer, forced, shards, from -> promotedRefusal(from, newcomer));
      if (!(dropped instanceof ChangeResult.Done)) {
        return dropped;
      }
    }
    return moves.awaitDropped(name, forced, name + " is no longer being added", deadline);
  }

  private static Deadline deadline() {
    return Deadline.after(CHANGE_LIMIT);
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
                .map(VoterRules::givenUpNotice)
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
    } catch (NotLeader e) {
      return new ChangeResult.LeaderElsewhere();
    } catch (Unavailable e) {
      if (replica.isLeader()) {
        return new ChangeResult.NotNow(String.valueOf(e.getMessage()));
      }
    }
    // A CPU-starved leader may be deposed during the transfer; the next leader continues.
    return name == null && replica.leader() != null
        ? new ChangeResult.Done(self + " is no longer the leader")
        : new ChangeResult.LeaderElsewhere();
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
