package io.rafttsdb.node.placement;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Chooses the voters of shard 0 once shards have a fixed number of copies: a pure function of a
 * {@link Survey}. Voters keep their votes unless they are dead or drained and the others are
 * enough, or unless there are three zones and the loss of theirs would leave no majority.
 */
public final class HomeVoters {
  /** Listeners are promoted until shard 0 has this many voters. */
  public static final int WANTED = 5;

  /** With fewer zones, one always has half of the votes. */
  private static final int ZONES_MIN = 3;

  /** Dead and drained voters stay unless this many others can vote. */
  private static final int VOTERS_MIN = 3;

  /** In order of preference. */
  private enum Claim {
    LEADER,
    VOTER,
    FAULTY_VOTER,
    LISTENER,
    DRAINED_VOTER,
    DEAD_VOTER
  }

  private final Survey survey;
  private final String leader;
  private final List<String> voters;

  private HomeVoters(Survey survey, String leader) {
    this.survey = survey;
    this.leader = leader;
    this.voters = survey.members().voters().stream().map(Member::id).toList();
  }

  /**
   * Whether a node that joins is to vote. With zones, that is decided here after it has joined.
   *
   * @param inheritsVote whether it replaces a voter
   */
  public static boolean getsVote(
      Placement table, Membership now, Member node, boolean inheritsVote) {
    return table.isOnAllNodes()
        || now.named(node.name()).stream().anyMatch(now::isVoter)
        || (now.voters().size() < WANTED && (inheritsVote || table.zones().isEmpty()));
  }

  /** The voters after the next change, which are the present ones if there is nothing to do. */
  public static List<Member> next(Survey survey, String leader) {
    Membership members = survey.members();
    List<String> replaced = beingReplaced(members);
    // A replacement does not proceed while the old voter runs, and may never be resumed.
    boolean isReplacing = !survey.reports().keySet().containsAll(replaced);
    if (survey.table().isOnAllNodes()
        || survey.table().split() != null
        || !members.settled()
        || isReplacing) {
      return members.voters();
    }
    List<String> next = new HomeVoters(survey, leader).step();
    return next.containsAll(replaced)
        ? members.all().stream().filter(member -> next.contains(member.id())).toList()
        : members.voters();
  }

  /** Whether a drained node has a vote that it is about to lose. */
  public static boolean isGivingUpVote(Survey survey, Member node) {
    if (survey.table().isOnAllNodes() || !survey.members().isVoter(node)) {
      return false;
    }
    long others =
        survey.eligible().stream().filter(id -> !survey.isFaulty(id, Placement.HOME_SHARD)).count();
    return others >= VOTERS_MIN && beingReplaced(survey.members()).isEmpty();
  }

  private static List<String> beingReplaced(Membership members) {
    return Ids.of(
        members.voters().stream().filter(voter -> members.named(voter.name()).size() > 1).toList());
  }

  /** Adds or removes one voter, for the reason given in {@link VoterRules}. */
  private List<String> step() {
    List<String> target = target();
    List<String> coming = target.stream().filter(node -> !voters.contains(node)).toList();
    List<String> going =
        voters.stream()
            .filter(node -> !target.contains(node))
            .sorted(Comparator.comparing(this::claim).reversed())
            .toList();
    List<String> next = new ArrayList<>(voters);
    if (going.isEmpty() || (!coming.isEmpty() && isNeededUntilPromotion(going.getFirst()))) {
      coming.stream().limit(1).forEach(next::add);
      return next;
    }
    next.remove(going.getFirst());
    if (!coming.isEmpty() || isRetired(going.getFirst())) {
      return next;
    }
    // A smaller group can't spare a vote, and a listener that is late may make it unnecessary.
    return Stream.concat(
                target.stream(), survey.eligible().stream().filter(node -> !survey.isDead(node)))
            .allMatch(this::isReady)
        ? next
        : voters;
  }

  private boolean isNeededUntilPromotion(String going) {
    List<String> rest = Ids.without(voters, List.of(going));
    return isReady(going)
        && (voters.size() < WANTED
            || Ids.only(rest, node -> !survey.isFaulty(node, Placement.HOME_SHARD)).size()
                <= rest.size() / 2);
  }

  private List<String> target() {
    List<String> candidates =
        Stream.concat(voters.stream(), survey.eligible().stream().filter(this::isReady))
            .distinct()
            .toList();
    List<String> fit = Ids.only(candidates, node -> !isRetired(node));
    if (fit.size() < VOTERS_MIN) {
      return choose(candidates, VOTERS_MIN, VOTERS_MIN);
    }
    int most = Math.min(fit.size(), Math.max(WANTED, Ids.only(voters, fit::contains).size()));
    for (int size = most; size >= ZONES_MIN; size--) {
      List<String> spread = choose(fit, size, (size - 1) / 2);
      if (spread.size() == size) {
        return spread;
      }
    }
    return choose(fit, most, most);
  }

  private List<String> choose(List<String> candidates, int size, int perZoneMax) {
    List<String> chosen = new ArrayList<>();
    for (int seat = 0; seat < size; seat++) {
      candidates.stream()
          .filter(node -> !chosen.contains(node) && survey.neighbors(node, chosen) < perZoneMax)
          .min(
              Comparator.comparing(this::claim)
                  .thenComparingInt(node -> survey.neighbors(node, chosen)))
          .ifPresent(chosen::add);
    }
    return chosen;
  }

  private boolean isRetired(String node) {
    return survey.isDead(node) || survey.isDrained(node);
  }

  private boolean isReady(String node) {
    return survey.reports().containsKey(node)
        && !survey.isFaulty(node, Placement.HOME_SHARD)
        && requireNonNull(survey.reports().get(node)).revision() >= survey.table().revision();
  }

  private Claim claim(String node) {

    if (!voters.contains(node)) {
      return Claim.LISTENER;
    }
    if (survey.isDead(node)) {
      return Claim.DEAD_VOTER;
    }
    if (survey.isDrained(node)) {
      return Claim.DRAINED_VOTER;
    }
    if (node.equals(leader)) {
      return Claim.LEADER;
    }
    return survey.isFaulty(node, Placement.HOME_SHARD) ? Claim.FAULTY_VOTER : Claim.VOTER;
  }
}
