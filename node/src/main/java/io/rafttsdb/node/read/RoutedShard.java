package io.rafttsdb.node.read;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.ReadyShards;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.QueryFailure;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** Finds a replica of a shard that answers a read, and notices when the shard has been split. */
final class RoutedShard implements ShardSource {

  /** For a replica's first read barrier, before the next is asked. It grows with each round. */
  private static final Duration BARRIER_WAIT = Duration.ofSeconds(2);

  /** For replicas that are still loading, as the children of a large shard are after a split. */
  private static final Duration START_WAIT_MAX = Duration.ofMinutes(1);

  private static final Duration TABLE_WAIT = Duration.ofMillis(500);
  private static final Duration PAUSE_STEP = Duration.ofMillis(25);
  private static final int PAUSE_STEPS_MAX = 20;

  private final ClusterRead read;
  private final int shard;
  private final Piece piece;
  private ShardMap map;
  private @Nullable ShardReader local;

  /** The other node that has answered this read before. */
  private @Nullable Member remote;

  /** This shard's place in the next request to {@link #remote}, if others share that. */
  private JoinedRead.@Nullable Part joined;

  RoutedShard(ClusterRead read, ShardMap map, int shard, Piece piece) {
    this.read = read;
    this.map = map;
    this.shard = shard;
    this.piece = piece;
  }

  @Override
  public int shard() {
    return shard;
  }

  @Override
  public @Nullable ShardReader local() {
    return local;
  }

  void confirmed(ShardReader fresh) {
    local = fresh;
  }

  /** The holder that would be asked first, if that takes a request. */
  Optional<Member> firstRemote() {
    return local != null || !read.mayAskOthers(map)
        ? Optional.empty()
        : candidates().stream().findFirst().filter(each -> !isAskedHere(each));
  }

  private boolean isAskedHere(Member holder) {
    return !read.node.isRemoteOnly && holder.id().equals(map.self().id());
  }

  void askFirst(Member holder, JoinedRead.Part part) {
    remote = holder;
    joined = part;
  }

  /** The other shards wait for a part until it is used or closed. */
  private void leaveJoined() {
    if (joined != null) {
      joined.close();
      joined = null;
    }
  }

  @Override
  public boolean isExpectedHere() {
    return !read.node.isRemoteOnly
        && map.placement().isHolder(map.self().id(), shard)
        && !ShardLocator.isLeaving(map, shard, map.self().id());
  }

  @Override
  public <T> ShardAnswer<T> ask(Question<T> question)
      throws Retired, ApiError, InterruptedException {
    if (local != null || !read.mayAskOthers(map)) {
      try {
        return checked(askHere(question, read.indexWaitLeft()));
      } catch (ReplicaMiss e) {
        if (!read.mayAskOthers(read.node.table.current())) {
          throw ApiError.unavailable(e.getMessage());
        }
        local = null;
      }
    }
    try {
      return search(question);
    } finally {
      leaveJoined();
    }
  }

  /** Asks the holders in turn, and again for as long as one of them may soon be able to answer. */
  private <T> ShardAnswer<T> search(Question<T> question)
      throws Retired, ApiError, InterruptedException {
    Deadline starting = Deadline.after(read.deadline.leftUpTo(START_WAIT_MAX));
    Deadline patience = newPatience();
    for (int round = 1; ; round++) {
      follow(ReadyShards.of(read.node.table));
      List<Member> holders = candidates();
      if (holders.isEmpty() || !holders.getFirst().equals(remote)) {
        leaveJoined();
      }
      Map<Member, ReplicaMiss> misses = new LinkedHashMap<>();
      for (Member holder : holders) {
        // Even after others have used up the time, each holder gets one real chance.
        Duration wait =
            round == 1
                ? waitUpTo(BARRIER_WAIT)
                : patience.leftUpTo(BARRIER_WAIT.multipliedBy(round));
        try {
          return checked(askHolder(holder, question, wait));
        } catch (ReplicaMiss e) {
          local = null;
          misses.put(holder, e);
          leaveJoined();
        }
        follow(ReadyShards.of(read.node.table));
      }
      catchUpOnTable();
      if (isStarting(misses) && starting.left().isPositive()) {
        patience = newPatience();
      }
      boolean mayPass =
          !holders.containsAll(map.holders(shard))
              || misses.values().stream().anyMatch(miss -> miss.kind().isWorthWaiting());
      Duration pause = PAUSE_STEP.multipliedBy(Math.min(round, PAUSE_STEPS_MAX));
      if (!mayPass || patience.left().compareTo(pause) <= 0) {
        ApiError error = unavailable(misses);
        if (!mayPass
            && misses.values().stream().anyMatch(miss -> miss.kind() == ReplicaMiss.Kind.BUSY)) {
          throw MemoryRefused.byOtherNodes(String.valueOf(error.getMessage()));
        }
        throw error;
      }
      question.budget().checkDeadline();
      read.node.retries.increment();
      Pause.of(pause);
    }
  }

  private Deadline newPatience() {
    return Deadline.after(waitUpTo(ClusterRead.INDEX_WAIT_MAX));
  }

  /** Waits end before the read's deadline, so that its error can name the shard. */
  private Duration waitUpTo(Duration max) {
    Duration left = read.deadline.left();
    return Collections.min(List.of(max, left.minus(left.dividedBy(4))));
  }

  private List<Member> candidates() {
    List<Member> holders = read.node.candidates(map, shard);
    holders.sort(Comparator.comparing(each -> !each.equals(remote)));
    return holders;
  }

  /** Whether a node that is to have a replica is up, but does not run one yet. */
  private boolean isStarting(Map<Member, ReplicaMiss> misses) {
    List<String> wanted = map.placement().row(shard).orElseThrow().wanted();
    return misses.entrySet().stream()
        .anyMatch(miss ->
            miss.getValue().kind() == ReplicaMiss.Kind.ABSENT
                && wanted.contains(miss.getKey().id()));
  }

  private <T> ShardAnswer<T> askHolder(Member holder, Question<T> question, Duration wait)
      throws ReplicaMiss, InterruptedException {
    if (isAskedHere(holder)) {
      return askHere(question, wait);
    }
    ReadTarget target =
        new ReadTarget(
            shard, piece, read.freshness(map, shard), wait, read.deadline.left(), read.isOfRule);
    ShardAnswer<T> answer =
        read.node.client.ask(
            PeerAddress.of(map.clusterId(), holder),
            target,
            question,
            joined,
            read.ageWarningOf(holder));
    remote = holder;
    read.node.prefer(shard, holder);
    return answer;
  }

  private <T> ShardAnswer<T> askHere(Question<T> question, Duration wait)
      throws ReplicaMiss, InterruptedException {
    try {
      if (local == null) {
        ShardReplica replica =
            LocalReplicas.readable(map, shard)
                .orElseThrow(
                    () -> new ReplicaMiss(ReplicaMiss.Kind.ABSENT, ShardReadServer.absent(shard)));
        local = read.node.replicas.await(replica, read.freshness(map, shard), wait);
      }
      return question.answerFrom(local);
    } catch (QueryFailure e) {
      if (!read.mayAskOthers(read.node.table.current())) {
        throw e;
      }
      throw ReplicaMiss.of(e);
    }
  }

  /** Discards an answer that may lack what the shard's children have. */
  private <T> ShardAnswer<T> checked(ShardAnswer<T> answer)
      throws Retired, ReplicaMiss, ApiError, InterruptedException {
    try {
      switch (answer.moment().phase()) {
        case OPEN -> {}
        case SEALED -> {
          follow(ReadyShards.of(read.node.table));
          follow(read.tableForSealed(shard));
        }
        case RELEASED ->
            throw new ReplicaMiss(ReplicaMiss.Kind.TEMPORARY, "the shard has been split");
      }
      return answer;
    } catch (Retired | ReplicaMiss | ApiError | InterruptedException | RuntimeException e) {
      answer.close();
      throw e;
    }
  }

  /** The shard may have moved or split without this node knowing. */
  private void catchUpOnTable() throws Retired, ApiError, InterruptedException {
    try {
      follow(read.node.table.confirmed(waitUpTo(TABLE_WAIT)));
    } catch (StoreUnavailable e) {
      follow(ReadyShards.of(read.node.table)); // reads go on while shard 0 has no majority
    }
  }

  private void follow(ShardMap newer) throws Retired, ApiError {
    if (newer.routes().pieceOf(shard).isEmpty()) {
      throw new Retired(read.sources(newer, piece));
    }
    map = newer;
  }

  private ApiError unavailable(Map<Member, ReplicaMiss> misses) {
    StringJoiner reasons = new StringJoiner("; ", " (", ")").setEmptyValue("");
    misses.forEach((holder, miss) -> reasons.add(holder.name() + ": " + miss.getMessage()));
    return ApiError.unavailable(
        "no replica of shard "
            + shard
            + " could answer"
            + reasons
            + "; try again, or check the nodes with `raft-tsdb status`");
  }
}
