package io.rafttsdb.node.cluster.members;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.cluster.health.PeerMonitor;
import io.rafttsdb.node.placement.CopyHealth;
import io.rafttsdb.node.placement.HomeVoters;
import io.rafttsdb.node.placement.MoveForecast;
import io.rafttsdb.node.placement.Planner;
import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.node.shard.ShardSplit;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.storage.api.Refusal;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;

/**
 * The part of a membership change that concerns the placement table: filling a node after it has
 * joined shard 0, and draining it before it leaves. The planner and the shards' leaders do the
 * work, so a long copy holds up no other change of members. For shard 0's leader; thread-safe.
 */
record ReplicaMoves(ClusterStore store, PeerMonitor monitor) {
  private static final Duration BARRIER_LIMIT = Duration.ofSeconds(5);
  private static final Duration PAUSE = Duration.ofMillis(500);

  @FunctionalInterface
  private interface Obstacle {
    /** What is left to wait for; empty if nothing. */
    Optional<String> in(ShardMap shards) throws Unreachable, StoreUnavailable, InterruptedException;
  }

  /**
   * Ends a wait that can't succeed, with a refusal. If the opposite change was requested, that
   * stops the client from repeating this one, which would undo it.
   */
  private static final class Unreachable extends Exception {
    private static final long serialVersionUID = 1L;

    Unreachable(String message) {
      super(message);
    }
  }

  /** A split needs the members that it was planned with. It ends by itself, even if one is dead. */
  static Optional<String> splitIn(ShardMap shards) {
    return Optional.ofNullable(shards.placement().split())
        .map(split -> "waiting for the split of shard " + split.parent().shard() + " to end");
  }

  /**
   * Waits until a member votes in all shards that it is to get. Cancels its drain, if there is one.
   */
  ChangeResult fill(Member node, String done, String losses, Deadline deadline)
      throws InterruptedException {
    ChangeResult unmarked = setDraining(node, false, deadline);
    return unmarked instanceof ChangeResult.Done
        ? awaitFilled(node, done, losses, deadline, _ -> true)
        : unmarked;
  }

  /** Done if a member has its own copies, whatever moves between other nodes. Does not wait. */
  ChangeResult checkRestored(Member node) throws InterruptedException {
    return awaitFilled(node, "", "", Deadline.after(Duration.ZERO), row -> isMovingTo(node, row));
  }

  private ChangeResult awaitFilled(
      Member node, String done, String losses, Deadline deadline, Predicate<ShardRow> isAwaited)
      throws InterruptedException {
    AtomicReference<String> putOff = new AtomicReference<>("");
    ChangeResult result =
        waitFor(
            node.name() + " has joined" + losses,
            done,
            deadline,
            shards -> {
              Placement table = shards.placement();
              if (table.draining().contains(node.id()) || !shards.members().contains(node.id())) {
                throw new Unreachable(
                    "adding " + node.name() + " was cancelled by remove-node or drain-node");
              }
              Survey survey = survey(shards);
              putOff.set(putOff(survey, node));
              Optional<String> left =
                  unfilled(survey, node, isAwaited)
                      .or(() -> heldByFormer(node.name(), shards))
                      .map(step -> step + leaderless(survey));
              return left.isPresent() ? left : untaken(survey, node);
            });
    return result instanceof ChangeResult.Done
        ? new ChangeResult.Done(done + putOff.get())
        : result;
  }

  /** Names the shards that can't be planned now. They are not awaited, as they may stay so. */
  static String putOff(Survey survey, Member node) {
    List<Integer> shards =
        survey.table().rows().stream()
            .filter(row -> !row.wanted().contains(node.id()))
            .filter(row ->
                !survey.hasLeader(row) || !survey.reports().keySet().containsAll(row.wanted()))
            .map(ShardRow::shard)
            .sorted()
            .toList();
    return shards.isEmpty()
        ? ""
        : "; shards "
            + shards
            + " lack a leader or a node at the moment, so "
            + node.name()
            + " may get more replicas later (see raft-tsdb placement)";
  }

  private static String leaderless(Survey survey) {
    return survey.table().rows().stream()
        .filter(row -> !survey.hasLeader(row))
        .findFirst()
        .map(row ->
            "; shard "
                + row.shard()
                + " has no leader, and needs recover-shard if its majority is lost")
        .orElse("");
  }

  /** The first shard that lacks a copy which the node could provide, although nothing moves. */
  private static Optional<String> untaken(Survey survey, Member node) throws Unreachable {
    for (ShardRow row : survey.table().rows()) {
      if (survey.table().isOnAllNodes()
          || row.wanted().contains(node.id())
          || row.wanted().size() >= survey.table().replicas()
          || !survey.hasLeader(row)) {
        continue;
      }
      if (survey.table().split() != null || survey.replica(node.id(), row.shard()).isPresent()) {
        return Optional.of("it is waiting to receive shard " + row.shard());
      }
      throw new Unreachable(
          node.name()
              + " has joined, but shard "
              + row.shard()
              + " has only "
              + row.wanted().size()
              + " of "
              + survey.table().replicas()
              + " copies, since no node has room for it (disk, Head, or "
              + Planner.SHARDS_PER_NODE_MAX
              + " shards). Give "
              + node.name()
              + " more disk or heap, or add another node");
    }
    return Optional.empty();
  }

  static Optional<String> unfilled(Survey survey, Member node, Predicate<ShardRow> isAwaited) {
    if (!survey.reports().containsKey(node.id())) {
      return Optional.of("it does not answer");
    }
    if (!survey.members().settled()) {
      return Optional.of("the voters of shard 0 are changing"); // and nothing is planned meanwhile
    }
    for (ShardRow row : survey.table().rowsWithHome(survey.members())) {
      if (survey.isFaulty(node.id(), row.shard())) {
        return Optional.of(
            "in shard "
                + row.shard()
                + " it "
                + requireNonNull(CopyHealth.of(row, survey.reports()).get(node.id())).phrase());
      }
    }
    Placement next = Planner.next(survey);
    for (ShardRow row : next.rows()) {
      if ((next.isOnAllNodes() || row.wanted().contains(node.id()))
          && !survey.votes(node.id(), row.shard())) {
        String problem = survey.problem(node.id(), row.shard());
        return Optional.of(
            "it is receiving shard "
                + row.shard()
                + (problem.isEmpty() ? "" : ": " + problem)
                + "; "
                + MoveForecast.ofFill(
                        new Survey(next, survey.members(), survey.reports(), Map.of()), node.id())
                    .text());
      }
    }
    // The end of one move may free the next shard for this node.
    return next.rows().stream()
        .filter(isAwaited)
        .filter(row -> !next.isOnAllNodes() && (survey.isMoving(row) || isMovingTo(node, row)))
        .findFirst()
        .map(row -> "shard " + row.shard() + " is still moving");
  }

  /**
   * Judges by the table alone, since the shard has no leader to ask during a transfer of
   * leadership.
   */
  private static boolean isMovingTo(Member node, ShardRow row) {
    return row.wanted().contains(node.id()) && !row.holders().equals(row.wanted());
  }

  /** Why a member can't be drained; empty if it can, or is draining already. */
  Optional<Refusal> drainRefusal(ShardMap shards, Member leaving, boolean forced)
      throws InterruptedException {
    Survey survey = survey(shards);
    if (survey.eligible().equals(List.of(leaving.id()))) {
      return Refusal.because(
          "all other nodes are being removed, so " + leaving.name() + " must stay");
    }
    return forced || survey.table().draining().contains(leaving.id())
        ? Optional.empty()
        : Planner.drainRefusal(survey, leaving)
            .flatMap(refusal ->
                Refusal.because(
                    refusal.reason() + ", or accept fewer copies with remove-node --force"));
  }

  /** Empties a member that stays one. The first answer comes at once, to tell how long it takes. */
  ChangeResult empty(Member node, ShardMap shards, Deadline deadline) throws InterruptedException {
    if (shards.placement().isOnAllNodes()) {
      return new ChangeResult.Refused(
          "the replicas of "
              + node.name()
              + " have nowhere to go, since every node has every shard. Use remove-node, or first scale-out --replicas 3");
    }
    Optional<Refusal> refusal = drainRefusal(shards, node, false);
    if (refusal.isPresent()) {
      return new ChangeResult.Refused(refusal.get().reason());
    }
    boolean isRepeated = shards.placement().draining().contains(node.id());
    ChangeResult result =
        drain("draining ", node, false, isRepeated ? deadline : Deadline.after(Duration.ZERO));
    return result instanceof ChangeResult.Done
        ? new ChangeResult.Done(
            node.name() + " is drained, and gets no replicas until drain-node --cancel")
        : result;
  }

  ChangeResult cancelDrain(Member node, Deadline deadline) throws InterruptedException {
    ChangeResult result = setDraining(node, false, deadline);
    return result instanceof ChangeResult.Done
        ? new ChangeResult.Done(node.name() + " is not draining, and may be given replicas")
        : result;
  }

  /** Marks a member as draining, or removes the mark. No shard of a draining member is split. */
  private ChangeResult setDraining(Member node, boolean drains, Deadline deadline)
      throws InterruptedException {
    return waitFor(
        node.name(),
        "",
        deadline,
        shards -> {
          Set<String> draining = new HashSet<>(shards.placement().draining());
          boolean changes = drains ? draining.add(node.id()) : draining.remove(node.id());
          return !changes || store.update(shards.placement().withDraining(List.copyOf(draining)))
              ? Optional.empty()
              : Optional.of("updating the placement table");
        });
  }

  /**
   * Done when the member may leave shard 0. If forced, it does not wait for a member that is down
   * or whose replicas have nowhere to go; the shards drop it afterwards.
   */
  ChangeResult drain(String verb, Member leaving, boolean forced, Deadline deadline)
      throws InterruptedException {
    ChangeResult marked = setDraining(leaving, true, deadline);
    if (!(marked instanceof ChangeResult.Done)) {
      return marked;
    }
    return waitFor(
        verb + leaving.name(),
        "",
        deadline,
        shards -> {
          if (!shards.placement().draining().contains(leaving.id())
              && shards.members().contains(leaving.id())) {
            throw new Unreachable(
                verb + leaving.name() + " was cancelled by add-node or drain-node --cancel");
          }
          if (forced && splitIn(shards).isPresent() && strandsSplit(survey(shards), leaving)) {
            return Optional.empty();
          }
          List<Integer> held = shardsOf(leaving.id()::equals, shards);
          if (held.isEmpty() && !forced && HomeVoters.isGivingUpVote(survey(shards), leaving)) {
            return splitIn(shards).or(() -> Optional.of("giving up its vote in shard 0"));
          }
          return held.isEmpty()
                  || splitIn(shards).isPresent()
                  || (forced && isUndrainable(survey(shards), leaving))
              ? splitIn(shards)
              : Optional.of(
                  "moving its replicas of shards "
                      + held
                      + " away"
                      + (deadline.isOver() ? "; " + outlook(survey(shards), leaving) : ""));
        });
  }

  /** How long a drain will take, or why it is stuck. It asks all nodes, so only answers use it. */
  private static String outlook(Survey survey, Member leaving) {
    return survey.table().rows().stream()
        .filter(row -> row.holders().contains(leaving.id()) && !survey.hasLeader(row))
        .findFirst()
        .map(row -> "shard " + row.shard() + " has no leader")
        .or(() -> Planner.drainRefusal(survey, leaving).map(Refusal::reason))
        .orElseGet(() -> MoveForecast.ofDrain(survey, leaving.id()).text());
  }

  /**
   * Whether the children of a split have lost their majority with this member. Such a split ends
   * only by recover-shard, which has to follow the removal.
   */
  private static boolean strandsSplit(Survey survey, Member leaving) {
    ShardSplit split = survey.table().split();
    return split != null
        && !survey.reports().containsKey(leaving.id())
        && survey.table().rows().stream()
            .anyMatch(row -> split.children().contains(row.shard()) && !survey.hasLeader(row));
  }

  private static boolean isUndrainable(Survey survey, Member leaving) {
    return !survey.reports().containsKey(leaving.id())
        || Planner.drainRefusal(survey, leaving).isPresent();
  }

  /**
   * Waits until no shard counts on a removed member. If forced, not for shards that have no leader.
   */
  ChangeResult awaitDropped(String name, boolean forced, String done, Deadline deadline)
      throws InterruptedException {
    ShardMap applied = store.table().current();
    // No barrier is needed for this answer, since a former member never becomes a holder again.
    if (!applied.isEmpty() && heldByFormer(name, applied).isEmpty()) {
      return new ChangeResult.Done(done);
    }
    ChangeResult result = waitFor(done, done, deadline, shards -> heldByFormer(name, shards));
    ShardMap shards = store.table().current();
    if (forced && result instanceof ChangeResult.Underway && !shards.isEmpty()) {
      Survey survey = survey(shards);
      List<Integer> held = shardsOf(id -> isFormer(id, name, shards), shards);
      if (!held.isEmpty()
          && survey.table().rows().stream()
              .filter(row -> held.contains(row.shard()))
              .noneMatch(survey::hasLeader)) {
        return new ChangeResult.Done(
            done
                + "; shards "
                + held
                + " have no leader, and count it as a voter until they have one");
      }
    }
    return result;
  }

  /**
   * Names the shards that still count on an incarnation of this name that is no longer a member.
   */
  static Optional<String> heldByFormer(String name, ShardMap shards) {
    List<Integer> held = shardsOf(id -> isFormer(id, name, shards), shards);
    return held.isEmpty()
        ? Optional.empty()
        : Optional.of("shards " + held + " are still applying the membership change");
  }

  /** Whether a member is draining, and has only shard 0 left. */
  static boolean isDrained(Member member, ShardMap shards) {
    return shards.placement().draining().contains(member.id())
        && shardsOf(member.id()::equals, shards).isEmpty();
  }

  private static boolean isFormer(String id, String name, ShardMap shards) {
    return Member.nameOf(id).equals(name) && !shards.members().contains(id);
  }

  private static List<Integer> shardsOf(Predicate<String> holder, ShardMap shards) {
    return shards.placement().rows().stream()
        .filter(
            row -> row.shard() != Placement.HOME_SHARD && row.holders().stream().anyMatch(holder))
        .map(ShardRow::shard)
        .sorted()
        .toList();
  }

  private Survey survey(ShardMap shards) throws InterruptedException {
    return monitor.survey(shards, _ -> true);
  }

  private ChangeResult waitFor(String doing, String done, Deadline deadline, Obstacle obstacle)
      throws InterruptedException {
    while (true) {
      ChangeResult unfinished;
      try {
        Optional<String> left = obstacle.in(store.table().confirmed(BARRIER_LIMIT));
        if (left.isEmpty()) {
          return new ChangeResult.Done(done);
        }
        unfinished = new ChangeResult.Underway(doing + ": " + left.get());
      } catch (Unreachable e) {
        return new ChangeResult.Refused(String.valueOf(e.getMessage()));
      } catch (StoreUnavailable e) { // as while this node gives up its vote
        unfinished = new ChangeResult.NotNow(doing + ": " + e.getMessage());
      }
      if (deadline.isOver()) {
        return unfinished;
      }
      Pause.of(PAUSE);
    }
  }
}
