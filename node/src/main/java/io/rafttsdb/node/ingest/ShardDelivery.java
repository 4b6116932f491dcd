package io.rafttsdb.node.ingest;

import io.rafttsdb.node.api.ReadToken;
import io.rafttsdb.node.http.TenantCheck;
import io.rafttsdb.node.ingest.WriteBudget.Exceeded;
import io.rafttsdb.node.monitor.Instruments;
import io.rafttsdb.node.shard.LeaderChanged;
import io.rafttsdb.node.shard.LeaderSearch;
import io.rafttsdb.node.shard.LeaderWait;
import io.rafttsdb.node.shard.ShardLeaders;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ReplicaFailure.NotLeader;
import io.rafttsdb.raft.ReplicaFailure.TooLarge;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.Refusal;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.model.RequestBudget;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * Brings a write to its shard's log: appends it if this node leads the shard, and otherwise
 * forwards it to the leader's HTTP port. Writes are idempotent, so one whose outcome is unknown is
 * repeated.
 *
 * <p>A write ends with the first {@link Step.Answer}. Until then, each step either asks another
 * member or follows a change of the leader. A search asks a bounded number of members. After the
 * deadline nothing is appended, forwarded or waited for. Thread-safe.
 */
final class ShardDelivery {

  private final ShardTable table;
  private final Function<RequestBody, Optional<Refusal>> refusal;
  private final LogAppender appender;
  private final LeaderForwarder forwarder;
  private final WriteMemory memory;
  private final Instruments instruments;
  private final Labeler labeler;
  private final PodWriter podWriter;
  private final LeaderWait leaderWait = new LeaderWait();

  /**
   * A write to one shard.
   *
   * @param rules the relabeling rules that this node has applied to it
   * @param isForwarded whether another node forwarded it here; it is then not forwarded again
   * @param budget is charged for compressing the body; not needed if that is compressed already
   */
  record Write(
      int shard,
      RequestBody body,
      long deadlineNanos,
      String rules,
      boolean isForwarded,
      RequestBudget budget) {

    static Write of(
        RequestBody body, int shard, String rules, RequestBudget budget, long deadlineNanos) {
      return new Write(shard, body, deadlineNanos, rules, false, budget);
    }

    Write until(long otherDeadlineNanos) {
      return new Write(shard, body, otherDeadlineNanos, rules, isForwarded, budget);
    }
  }

  /** Adds the tenant's label to a request that lacks it, and delivers the result. */
  @FunctionalInterface
  interface Labeler {
    WriteReply labelAndWrite(Write write, TenantSettings tenants) throws InterruptedException;
  }

  /** Passes a request through the {@link PodRewriter}, and delivers the result. */
  @FunctionalInterface
  interface PodWriter {
    WriteReply rewriteAndWrite(Write write, Settings settings) throws InterruptedException;
  }

  /** What happens to a write next. */
  private sealed interface Step {

    record Answer(WriteReply reply) implements Step {}

    /** Append it if this node leads, or else begin a search for the leader. */
    record Begin() implements Step {}

    /** Send it to the next member of a search. */
    record Forward(LeaderSearch search) implements Step {}

    /** Continue with {@code next}, and remember that some of the samples may be stored already. */
    record Repeat(Step next) implements Step {}
  }

  /** {@code refusal} says why this node, as leader, takes no such write now; empty if it does. */
  ShardDelivery(
      ShardTable table,
      Function<RequestBody, Optional<Refusal>> refusal,
      LogAppender appender,
      LeaderForwarder forwarder,
      WriteMemory memory,
      Instruments instruments,
      Labeler labeler,
      PodWriter podWriter) {
    this.table = table;
    this.refusal = refusal;
    this.appender = appender;
    this.forwarder = forwarder;
    this.memory = memory;
    this.instruments = instruments;
    this.labeler = labeler;
    this.podWriter = podWriter;
  }

  String notReady() {
    return "this node is not ready: " + table.notReadyReason();
  }

  WriteReply deliver(Write write) throws InterruptedException {
    return run(write, new Step.Begin());
  }

  /**
   * Awaits a write that the caller has forwarded, and continues its delivery if that has failed.
   */
  WriteReply finish(LeaderForwarder.Forwarded sent, Write write) throws InterruptedException {
    return run(write, await(write, sent));
  }

  private WriteReply run(Write write, Step first) throws InterruptedException {
    boolean isRepeated = false;
    Step step = first;
    while (true) {
      switch (step) {
        case Step.Answer(WriteReply reply) -> {
          return isRepeated ? reply.retried() : reply;
        }
        case Step.Begin _ -> step = begin(write);
        case Step.Forward(LeaderSearch search) -> step = forward(write, search);
        case Step.Repeat(Step next) -> {
          isRepeated = true;
          step = next;
        }
      }
    }
  }

  private static Step unavailable(String reason) {
    return new Step.Answer(WriteReply.unavailable(reason));
  }

  private Step begin(Write write) throws InterruptedException {
    ShardMap shards = table.current();
    if (shards.isEmpty()) {
      return unavailable(notReady());
    }
    ShardReplica replica = shards.replica(write.shard).orElse(null);
    // A write that this node forwards waits only once it has found no leader.
    if (replica != null && (write.isForwarded || replica.membership().isTransferring())) {
      boolean _ = leaderWait.awaitSuccessor(replica, write.deadlineNanos);
    }
    if (replica == null || !replica.isLeader()) {
      return write.isForwarded
          ? new Step.Answer(WriteReply.of(ShardLeaders.misdirected(shards, write.shard)))
          : new Step.Forward(new LeaderSearch(shards, write.shard));
    }
    if (write.body.owner().lacksLabel()) {
      return new Step.Answer(labeler.labelAndWrite(write, TenantSettings.in(shards.settings())));
    }
    try {
      return new Step.Answer(append(write, replica));
    } catch (PodRewriter.Needed e) {
      return new Step.Answer(podWriter.rewriteAndWrite(write, e.settings));
    } catch (ReplicaFailure | TimeoutException e) {
      return afterFailure(write, shards, replica, e);
    }
  }

  private WriteReply append(Write write, ShardReplica replica)
      throws ReplicaFailure, TimeoutException, InterruptedException {
    Optional<Refusal> refused = refusal.apply(write.body);
    if (refused.isPresent()) {
      return WriteReply.unavailable(refused.get().reason());
    }
    LeaderWait.awaitReady(replica, write.deadlineNanos);
    if (write.body.owner().isOutdatedBy(replica.storage().settings())) {
      return WriteReply.unavailable(TenantCheck.JUST_SET);
    }
    try {
      WriteReply reply = appender.store(replica, write.body, write.deadlineNanos);
      reply.refusals().attachments().count(instruments);
      // At least the index of the write's own entry, which was applied here.
      long index = replica.storage().publishedIndex();
      ReadToken token = new ReadToken(replica.clusterId(), replica.shard(), index);
      return reply.withHeader(ReadToken.HEADER, token.toString());
    } catch (BadRequest e) {
      return WriteReply.of(e);
    } catch (Exceeded e) {
      memory.countRefusal();
      return e.reply();
    } catch (TooLarge e) {
      return WriteReply.refused(413, String.valueOf(e.getMessage()));
    }
  }

  /** Passes a write on if it has failed because this node stopped leading. */
  private Step afterFailure(Write write, ShardMap shards, ShardReplica replica, Exception failure)
      throws InterruptedException {
    if (leaderWait.awaitSuccessor(replica, write.deadlineNanos) && replica.isLeader()) {
      return new Step.Repeat(new Step.Begin()); // the transfer has failed
    }
    boolean hasSuccessor = !replica.isLeader() && replica.leader() != null;
    if (!hasSuccessor && !(failure instanceof NotLeader)) {
      return new Step.Answer(WriteReply.unavailable(failure));
    }
    if (!write.isForwarded) {
      return new Step.Repeat(new Step.Forward(new LeaderSearch(shards, write.shard)));
    }
    // Not 421, since some of the samples may be stored.
    WriteReply reply =
        WriteReply.unavailable("this node is no longer the leader; retry the request");
    return new Step.Answer(
        hasSuccessor ? reply.withHeader(LeaderForwarder.HANDED_OVER_HEADER, "true") : reply);
  }

  private Step forward(Write write, LeaderSearch search) throws InterruptedException {
    Member leader = search.next();
    if (leader == null) {
      return awaitLeader(write, search) ? new Step.Begin() : unavailable(search.obstacle());
    }
    Duration left = Duration.ofNanos(Math.max(0, write.deadlineNanos - System.nanoTime()));
    if (left.isZero()) {
      return unavailable(
          "the write timed out before it could be forwarded to the leader; retry it");
    }
    if (write.body.owner().isOutdatedBy(table.settings())) {
      return unavailable(TenantCheck.JUST_SET);
    }
    write.budget.charge(write.body.compressingBytes());
    try {
      return await(write, forwarder.forward(search, leader, write.rules, write.body, left));
    } finally {
      write.budget.release(write.body.compressingBytes());
    }
  }

  private Step await(Write write, LeaderForwarder.Forwarded sent) throws InterruptedException {
    try {
      WriteReply reply = sent.await();
      return reply != null ? new Step.Answer(reply) : searchOn(write, sent.search());
    } catch (LeaderChanged e) {
      return new Step.Repeat(new Step.Begin());
    } catch (IOException e) { // a node that stops may close a connection under a new request
      return new Step.Repeat(searchOn(write, sent.search()));
    }
  }

  /**
   * Chooses the step after a member has not taken the write. That member may have handed the
   * leadership over to this node.
   */
  private Step searchOn(Write write, LeaderSearch search) {
    boolean leads = table.current().replica(write.shard).filter(ShardReplica::isLeader).isPresent();
    return leads ? new Step.Begin() : new Step.Forward(search);
  }

  /**
   * Waits after a search has found no leader. Returns whether the local replica has learned of a
   * leader that the search missed.
   */
  private boolean awaitLeader(Write write, LeaderSearch search) throws InterruptedException {
    ShardReplica replica = table.current().replica(write.shard).orElse(null);
    if (replica == null || System.nanoTime() - write.deadlineNanos >= 0) {
      return false;
    }
    return leaderWait.awaitSuccessor(replica, write.deadlineNanos)
        || Optional.ofNullable(replica.leader())
            .filter(leader -> !search.hasAsked(leader))
            .isPresent();
  }
}
