package io.rafttsdb.raft.check;

import io.rafttsdb.storage.api.Decisions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;

/** One comparison of this replica's digest with the other members' at one entry. Thread-safe. */
final class DigestPoll<M extends Peer> {

  sealed interface Verdict<M> {
    /** A majority of the voters has this replica's digest. */
    record Agreed<M>() implements Verdict<M> {}

    /** These voters are a majority, and share another digest. */
    record Outvoted<M>(List<M> majority) implements Verdict<M> {}

    /** No digest has a majority so far. */
    record Undecided<M>() implements Verdict<M> {}
  }

  final Decisions own;
  private final M self;
  private final List<M> voters;

  /** The answers that will not change. */
  private final Map<M, DigestReport> answers = new ConcurrentHashMap<>();

  DigestPoll(M self, Decisions own, List<M> voters) {
    this.self = self;
    this.own = own;
    this.voters = List.copyOf(voters);
  }

  /** Records an answer and returns true. Ignores it if the member has yet to apply the entry. */
  boolean add(M member, DigestReport report) {
    boolean isFinal = report.digest().isPresent() || report.appliedIndex() >= own.index();
    if (isFinal) {
      answers.put(member, report);
    }
    return isFinal;
  }

  boolean awaits(M member) {
    return !isSelf(member) && !answers.containsKey(member);
  }

  /** Whether all these members have answered with this replica's digest. */
  boolean isUnanimous(List<M> members) {
    for (M member : members) {
      if (!isSelf(member) && !agrees(member)) {
        return false;
      }
    }
    return true;
  }

  boolean isAmong(List<M> presentVoters) {
    return voters.equals(presentVoters);
  }

  boolean awaitsVoters() {
    return voters.stream().anyMatch(this::awaits);
  }

  private boolean isSelf(M member) {
    return member.name().equals(self.name()) && member.incarnation().equals(self.incarnation());
  }

  Verdict<M> verdict() {
    Map<Long, List<M>> byDigest = new HashMap<>();
    for (M voter : voters) {
      DigestReport report = answers.get(voter);
      if (isSelf(voter) || (report != null && report.digest().isPresent())) {
        long digest = report == null ? own.digest() : report.digest().getAsLong();
        byDigest.computeIfAbsent(digest, _ -> new ArrayList<>()).add(voter);
      }
    }
    for (Map.Entry<Long, List<M>> group : byDigest.entrySet()) {
      if (group.getValue().size() > voters.size() / 2) {
        return group.getKey() == own.digest()
            ? new Verdict.Agreed<>()
            : new Verdict.Outvoted<>(group.getValue());
      }
    }
    return new Verdict.Undecided<>();
  }

  /** Whether a member has answered with a digest, and it is this replica's. */
  boolean agrees(M member) {
    DigestReport report = answers.get(member);
    return report != null && report.digest().equals(OptionalLong.of(own.digest()));
  }

  /** The members, listeners included, that have answered with another digest. */
  List<M> differing() {
    return answers.entrySet().stream()
        .filter(each -> each.getValue().digest().isPresent() && !agrees(each.getKey()))
        .map(Map.Entry::getKey)
        .sorted(Peer.BY_NAME)
        .toList();
  }

  boolean hasDifferingVoters() {
    for (M voter : voters) {
      DigestReport report = answers.get(voter);
      if (report != null && report.digest().isPresent() && !agrees(voter)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether a member no longer has its digest at this entry. Only a poll at a later entry can then
   * count that member.
   */
  boolean isTooOld() {
    return answers.values().stream().anyMatch(report -> report.digest().isEmpty());
  }

  /** The other voters that have agreed with a majority since they started. */
  List<M> verifiedVoters() {
    return voters.stream()
        .filter(voter -> answers.containsKey(voter) && answers.get(voter).isVerified())
        .toList();
  }
}
