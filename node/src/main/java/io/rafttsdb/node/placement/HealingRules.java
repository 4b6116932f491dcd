package io.rafttsdb.node.placement;

import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.http.Caller;
import io.rafttsdb.node.placement.Replacement.Pending;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.storage.api.Refusal;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Decides whether a member may give up its files, as pure functions. See ADR 0033. */
public record HealingRules(Membership members, Placement table, Replacements replacements) {

  /** Time for a person to notice a loss that no check has foreseen. */
  private static final Duration OLD_FILES_KEPT = Duration.ofDays(1);

  private static final int REASON_CHARS_MAX = 500;

  public sealed interface Verdict {
    /** The healing may begin or go on once the node is spare in all shards, and this is stored. */
    record Heal(Replacements next) implements Verdict {}

    /** The obstacle may pass within seconds. */
    record NotNow(String reason) implements Verdict {}

    record Refuse(String reason) implements Verdict {}
  }

  /**
   * Judges a node at a member's address.
   *
   * @param incarnation of its directory; empty if that is
   */
  public Verdict judge(MemberAddress node, String incarnation, Damage damage, long nowMs) {
    String name = node.name();
    List<Member> named = members.named(name);
    if (named.isEmpty()
        || !(incarnation.isEmpty() || members.contains(Member.idOf(name, incarnation)))) {
      return new Verdict.Refuse("the directory is not that of a present member");
    }
    Member member = named.getFirst();
    if (table.draining().contains(member.id())) {
      return new Verdict.Refuse(name + " is being drained or removed");
    }
    Replacement begun = replacements.unfinished(name).orElse(null);
    if (begun != null && !begun.node().equals(node)) {
      return new Verdict.Refuse(name + " is being replaced by the node at " + begun.node().http());
    }
    if (begun == null && table.isOnAllNodes() && !members.isVoter(member)) {
      return new Verdict.Refuse(name + " has not finished joining");
    }
    boolean isWhole =
        damage.shards().contains(Placement.HOME_SHARD)
            || (begun != null && begun.pending() == Pending.NODE);
    String former = incarnation.isEmpty() ? member.incarnation() : incarnation;
    Pending pending = isWhole ? Pending.NODE : Pending.SHARDS;
    if (begun != null && (incarnation.isEmpty() || incarnation.equals(begun.former()))) {
      return new Verdict.Heal(replacements.with(node, former, pending));
    }
    String reason = Caller.shortened(damage.reason(), REASON_CHARS_MAX);
    return objection(name, damage.intervalMs(), nowMs)
        .orElseGet(() ->
            new Verdict.Heal(
                replacements.with(new Replacement(node, former, pending, nowMs, reason))));
  }

  private Optional<Verdict> objection(String name, long intervalMs, long nowMs) {
    long lastMs = replacements.of(name).map(Replacement::healedMs).orElse(Replacement.NEVER);
    // A leader's clock may have been far ahead then.
    if (lastMs != Replacement.NEVER && Math.abs(nowMs - lastMs) < intervalMs) {
      return Optional.of(
          new Verdict.Refuse(
              name
                  + " was already healed at "
                  + Instant.ofEpochSecond(lastMs / 1000)
                  + ", within self-healing.interval, so its disk may be failing"));
    }
    if (table.split() != null) {
      return Optional.of(new Verdict.NotNow("a shard is being split"));
    }
    return replacements.among(members).all().stream()
        .filter(other -> other.isUnfinished() && !other.node().name().equals(name))
        .findFirst()
        .map(other -> new Verdict.NotNow(other.node().name() + " is being replaced"));
  }

  /**
   * Why a shard may still need the files of a node; empty if a majority has the log and all blocks
   * without it.
   *
   * @param group as a confirmed leader sees it
   */
  public static Optional<Refusal> whyNeeded(GroupView group, Membership members, String name) {
    List<String> others =
        Ids.only(
            group.voters(), node -> members.contains(node) && !Member.nameOf(node).equals(name));
    String without = "without " + name + ", no majority has ";
    if (!VoterRules.isMajority(Ids.only(others, group::isCaughtUp), group.voters())) {
      return Refusal.because(without + "the log of shard " + group.shard());
    }
    List<String> scarce =
        Ids.only(
            group.blocks(),
            block ->
                !VoterRules.isMajority(
                    Ids.only(others, node -> group.has(node, block)), group.voters()));
    return scarce.isEmpty()
        ? Optional.empty()
        : Refusal.because(without + VoterRules.describe(scarce, group.shard()));
  }

  /**
   * Whether to ask if a node's old files are spare. They stay during its healing, for their blocks,
   * and for {@link #OLD_FILES_KEPT}, unless they take room that it needs.
   */
  public boolean isDoneWithOldFiles(String name, long ageMs, boolean isShortOfRoom) {
    return (replacements.unfinished(name).isEmpty() && ageMs >= OLD_FILES_KEPT.toMillis())
        || isShortOfRoom;
  }

  /** Whether a shard has too few copies, and the planner has not given this node one. */
  public boolean getsNoCopy(String name) {
    return table.rows().stream()
        .anyMatch(row ->
            row.wanted().size() < table.replicas() && !Ids.names(row.wanted()).contains(name));
  }
}
