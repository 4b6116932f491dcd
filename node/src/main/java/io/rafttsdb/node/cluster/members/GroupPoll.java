package io.rafttsdb.node.cluster.members;

import io.rafttsdb.node.cluster.messages.HeldBlocks;
import io.rafttsdb.node.cluster.messages.NodeState;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.placement.GroupView;
import io.rafttsdb.node.placement.GroupView.Copy;
import io.rafttsdb.node.placement.GroupView.State;
import io.rafttsdb.node.placement.Ids;
import io.rafttsdb.node.placement.VoterRules;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ReplicaCondition;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ShardReplica;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Asks the members of shards how far they are and which blocks they have.
 *
 * @param silent ids of members that are not asked, since their leader does not hear from them
 */
record GroupPoll(ShardMap shards, PeerClient peers, Set<String> silent) {

  private static final Duration SILENCE_MAX = Duration.ofSeconds(3);

  /** A follower hears of a commit with the next entry or heartbeat, and then has to apply it. */
  private static final Duration APPLY_WAIT = Duration.ofSeconds(2);

  private static final Duration PAUSE = Duration.ofMillis(100);

  private record Answer(State state, long appliedIndex, HeldBlocks blocks) {}

  static GroupPoll by(ShardReplica leader, ShardMap shards, PeerClient peers) {
    return new GroupPoll(shards, peers, silentFor(leader));
  }

  static Set<String> silentFor(ShardReplica leader) {
    Set<String> silent = new HashSet<>();
    Membership group = leader.membership().present();
    leader
        .membership()
        .contacts()
        .forEach((id, contact) -> {
          if (group.contains(id) && contact.silentMs() >= SILENCE_MAX.toMillis()) {
            silent.add(id);
          }
        });
    return silent;
  }

  /** Asks the group and the newcomers. The blocks are those of the replica that is furthest. */
  GroupView view(int shard, Membership group, List<Member> newcomers) throws InterruptedException {
    long commitIndex = shards.replica(shard).map(each -> each.status().commitIndex()).orElse(0L);
    List<Member> asked =
        Stream.concat(
                group.all().stream(), newcomers.stream().filter(each -> !group.contains(each.id())))
            .filter(each -> !silent.contains(each.id()))
            .toList();
    Map<Member, Answer> answers =
        PeerClient.askAll(
            asked,
            member ->
                ask(
                    member,
                    shard,
                    commitIndex,
                    group.contains(member.id()) ? APPLY_WAIT : Duration.ZERO));
    Map<String, Copy> copies = new HashMap<>();
    answers.forEach(
        (member, answer) -> copies.put(member.id(), new Copy(answer.state, answer.blocks.held())));
    List<String> blocks =
        answers.values().stream()
            .max(Comparator.comparingLong(Answer::appliedIndex))
            .map(answer -> withoutMerged(answer.blocks, answers.values()))
            .orElse(List.of());
    return new GroupView(
        shard,
        shards.self().id(),
        Ids.of(group.voters()),
        Ids.of(group.listeners()),
        blocks,
        copies);
  }

  /**
   * A block that is merged away during the poll would look lost if this replica never fetched it.
   */
  private static List<String> withoutMerged(HeldBlocks furthest, Collection<Answer> answers) {
    Set<String> merged = new HashSet<>();
    for (Answer other : answers) {
      if (other.state == State.CAUGHT_UP) {
        Set<String> listed = Set.copyOf(other.blocks.built());
        furthest.missing().stream().filter(block -> !listed.contains(block)).forEach(merged::add);
      }
    }
    answers.forEach(answer -> merged.removeAll(answer.blocks.held()));
    return furthest.built().stream().filter(block -> !merged.contains(block)).toList();
  }

  private Answer ask(Member member, int shard, long commitIndex, Duration patience)
      throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    long firstApplied = Long.MAX_VALUE;
    while (true) {
      NodeState node =
          peers
              .state(shards.clusterId(), member, shard)
              .orElseThrow(() -> new IOException("no answer"));
      State running = node.appliedIndex() >= commitIndex ? State.CAUGHT_UP : State.BEHIND;
      State state = node.runs() ? running : State.STARTED;
      firstApplied = Math.min(firstApplied, node.appliedIndex());
      // Under load, a healthy member may always be some seconds behind.
      Duration limit = node.appliedIndex() > firstApplied ? ReplicaCondition.LAG_MAX : patience;
      if (state != State.BEHIND || System.nanoTime() - startNanos >= limit.toNanos()) {
        return new Answer(
            state, node.appliedIndex(), peers.blocks(shards.clusterId(), member, shard));
      }
      Pause.of(PAUSE);
    }
  }

  /** Names the blocks of all shards that only this member may have; empty if there are none. */
  Optional<String> blocksOnlyOn(String member) throws InterruptedException {
    return blocksOnlyOn(member, _ -> true);
  }

  /** The same without shard 0, for a change that {@link VoterRules} will judge there anyway. */
  Optional<String> blocksOfOtherShardsOnlyOn(String member) throws InterruptedException {
    return blocksOnlyOn(member, row -> row.shard() != Placement.HOME_SHARD);
  }

  private Optional<String> blocksOnlyOn(String member, Predicate<ShardRow> isAsked)
      throws InterruptedException {
    List<ShardRow> held =
        shards.placement().rows().stream()
            .filter(row -> isAsked.test(row) && row.holders().contains(member))
            .toList();
    return PeerClient.askAll(held, row -> blocksOnlyOn(member, row)).values().stream()
        .flatMap(Optional::stream)
        .reduce((first, next) -> first + ", and " + next);
  }

  private Optional<String> blocksOnlyOn(String member, ShardRow row) throws InterruptedException {
    Membership holders =
        new Membership(Membership.NO_ENTRY, true, shards.holders(row.shard()), List.of());
    GroupView view = view(row.shard(), holders, List.of());
    List<String> blocks = view.blocksOnlyOn(member);
    if (!blocks.isEmpty()) {
      return Optional.of(VoterRules.describe(blocks, row.shard()));
    }
    // A minority may not even know of the newest blocks.
    return view.state(member) == State.SILENT && 2 * view.copies().size() <= row.holders().size()
        ? Optional.of("the newest data of shard " + row.shard())
        : Optional.empty();
  }
}
