package io.rafttsdb.raft;

import io.rafttsdb.raft.check.DigestReport;
import io.rafttsdb.storage.api.Decisions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;

/** One comparison of this replica's digest with the other members' at one entry. Thread-safe. */
final class DigestPoll {

  sealed interface Verdict {
    /** A majority of the voters has this replica's digest. */
    record Agreed() implements Verdict {}

    /** These voters are a majority, and share another digest. */
    record Outvoted(List<Member> majority) implements Verdict {}

    /** No digest has a majority so far. */
    record Undecided() implements Verdict {}
  }

  final Decisions own;
  private final Member self;
  private final List<Member> voters;

  /** The answers that will not change. */
  private final Map<Member, DigestReport> answers = new ConcurrentHashMap<>();

  DigestPoll(Member self, Decisions own, List<Member> voters) {
    this.self = self;
    this.own = own;
    this.voters = List.copyOf(voters);
  }

  /** Takes an answer, and returns true, unless the member has yet to apply the entry. */
  boolean add(Member member, DigestReport report) {
    boolean isFinal = report.digest().isPresent() || report.appliedIndex() >= own.index();
    if (isFinal) {
      answers.put(member, report);
    }
    return isFinal;
  }

  boolean awaits(Member member) {
    return !isSelf(member) && !answers.containsKey(member);
  }

  /** Whether all these members have answered with this replica's digest. */
  boolean isUnanimous(List<Member> members) {
    for (Member member : members) {
      if (!isSelf(member) && !agrees(member)) {
        return false;
      }
    }
    return true;
  }

  boolean isAmong(List<Member> presentVoters) {
    return voters.equals(presentVoters);
  }

  boolean awaitsVoters() {
    return voters.stream().anyMatch(this::awaits);
  }

  private boolean isSelf(Member member) {
    return member.name().equals(self.name()) && member.incarnation().equals(self.incarnation());
  }

  Verdict verdict() {
    Map<Long, List<Member>> byDigest = new HashMap<>();
    for (Member voter : voters) {
      DigestReport report = answers.get(voter);
      if (isSelf(voter) || (report != null && report.digest().isPresent())) {
        long digest = report == null ? own.digest() : report.digest().getAsLong();
        byDigest.computeIfAbsent(digest, _ -> new ArrayList<>()).add(voter);
      }
    }
    for (Map.Entry<Long, List<Member>> group : byDigest.entrySet()) {
      if (group.getValue().size() > voters.size() / 2) {
        return group.getKey() == own.digest()
            ? new Verdict.Agreed()
            : new Verdict.Outvoted(group.getValue());
      }
    }
    return new Verdict.Undecided();
  }

  /** Whether a member has answered with a digest, and it is this replica's. */
  boolean agrees(Member member) {
    DigestReport report = answers.get(member);
    return report != null && report.digest().equals(OptionalLong.of(own.digest()));
  }

  /** The members, listeners included, that have answered with another digest. */
  List<Member> differing() {
    return answers.entrySet().stream()
        .filter(each -> each.getValue().digest().isPresent() && !agrees(each.getKey()))
        .map(Map.Entry::getKey)
        .sorted(Member.BY_NAME)
        .toList();
  }

  boolean hasDifferingVoters() {
    for (Member voter : voters) {
      DigestReport report = answers.get(voter);
      if (report != null && report.digest().isPresent() && !agrees(voter)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether a member can never tell its digest at this entry, so that a later one may do better.
   */
  boolean isTooOld() {
    return answers.values().stream().anyMatch(report -> report.digest().isEmpty());
  }

  /** The other voters that have agreed with a majority since they started. */
  List<Member> verifiedVoters() {
    return voters.stream()
        .filter(voter -> answers.containsKey(voter) && answers.get(voter).isVerified())
        .toList();
  }
}
