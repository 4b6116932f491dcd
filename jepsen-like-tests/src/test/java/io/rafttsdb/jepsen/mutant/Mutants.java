package io.rafttsdb.jepsen.mutant;

import java.util.List;

/**
 * All mutants, in the order of a sample's way: log, apply, snapshots, blocks, reads, rules,
 * members.
 */
final class Mutants {

  private static final String REPLICA = "raft-statemachine";
  private static final String STORAGE = "tsdb-storage";
  private static final String NODE = "node";

  /** More seeds than a build runs, since only about one in four finds the rarest mistake. */
  private static final Detector MIXED_SIMULATION =
      Detector.of(
              "io.rafttsdb.node.simulation.MixedSimulationTest"
                  + "#replicasAgreeAndKeepWhatWasAcknowledged")
          .with("test.seed=0..23");

  private static final Detector MEMBERS_SIMULATION =
      Detector.of(
              "io.rafttsdb.node.placement.MembersSimulationTest"
                  + "#noEntryOrBlockLosesItsMajorityAndAllShardsEndWhole")
          .with("test.seed=0..59");

  private static final Detector HEALING_SIMULATION =
      Detector.of(
              "io.rafttsdb.node.placement.MembersSimulationTest"
                  + "#damagedNodesHealOneAtATimeAndGiveUpOnlySpareFiles")
          .with("test.seed=0..17");

  private static final Detector ROLLBACK_SIMULATION =
      Detector.of(
              "io.rafttsdb.node.placement.MembersSimulationTest"
                  + "#afterARollbackTheNewestDiskIsKeptAndLaterDamageHeals")
          .with("test.seed=0..11");

  private Mutants() {}

  /** Makes today's rule hold from the first cluster version on, which a released log must show. */
  private static Mutant withoutOldRule(String name, String mistake, String rule, String test) {
    String start = rule + "() { return";
    return new Mutant(
        name,
        mistake,
        new SourceEdit(
            STORAGE, "io.rafttsdb.storage.compat.ApplyRules", start, start + " version > 0 ||"),
        Detector.of("io.rafttsdb.raft.ReleasedLogsTest#" + test));
  }

  static final List<Mutant> ALL =
      List.of(
          new Mutant(
              "early-answer",
              "a write is acknowledged once the leader has it, before a majority has",
              new SourceEdit(
                  REPLICA,
                  "io.rafttsdb.raft.WriteBatcher",
                  "log.submit(entry, failure -> answer(joined, entry, failure));",
                  """
                  log.submit(entry, failure -> answer(joined, entry, failure));
                  for (PendingAppend each : joined) {
                    int count = each.batch.sampleCount();
                    each.result.complete(new AppendResult.Applied(count, 0, 0, List.of()));
                  }
                  """),
              Detector.of(
                  "io.rafttsdb.raft.ReadIndexQuorumTest#aLeaderThatIsCutOffAcknowledgesNoWrite")),
          new Mutant(
              "unforced-log",
              "entries are acknowledged that no disk was told to keep",
              new CallLeftOut(
                  "org.apache.ratis.server.raftlog.segmented.BufferedWriteChannel", "force"),
              Detector.of(
                  "io.rafttsdb.raft.ForcedLogTest#acknowledgedEntriesAreFsyncedOnAMajority")),
          new Mutant(
              "ignored-commit-mark",
              "damage of an acknowledged entry is cut away like a torn write",
              new SourceEdit(
                  REPLICA,
                  "io.rafttsdb.raft.log.LogCheck",
                  "CommitMark known = mark == null ? CommitMark.NONE : mark;",
                  "CommitMark known = CommitMark.NONE;"),
              Detector.of("io.rafttsdb.raft.LogDamageTest#aFlippedByteBelowTheMarkIsRefused")),
          new Mutant(
              "torn-record",
              "a record of the log is read whatever its checksum says",
              new SourceEdit(
                  REPLICA,
                  "io.rafttsdb.raft.log.LogSegmentReader",
                  "int found = (int) crc.getValue();",
                  "int found = expected;"),
              Detector.of(
                  "io.rafttsdb.raft.LogDamageTest#aLastRecordHalfZeroIsCut",
                  "io.rafttsdb.raft.LogDamageTest#aFlippedByteBelowTheMarkIsRefused")),
          new Mutant(
              "doubled-repeat",
              "a sample that is sent again is stored again",
              new SourceEdit(
                  STORAGE,
                  "io.rafttsdb.storage.head.BatchAppender",
                  "series == null || timestampMs > series.newestMs()",
                  "series == null || timestampMs >= series.newestMs()"),
              Detector.of("io.rafttsdb.storage.ShardTest#acceptsOrRejectsEachSampleIndividually")),
          new Mutant(
              "swallowed-conflict",
              "another value for a timestamp is dropped and acknowledged as a repeat",
              new SourceEdit(
                  STORAGE,
                  "io.rafttsdb.storage.head.BatchAppender",
                  "if (found == Stored.SAME_VALUE) {",
                  "if (found != Stored.NOTHING) {"),
              Detector.of("io.rafttsdb.storage.ShardTest#acceptsOrRejectsEachSampleIndividually")),
          new Mutant(
              "early-takeover",
              "any sample of another replica takes a series over from its owner",
              new SourceEdit(
                  STORAGE,
                  "io.rafttsdb.storage.head.Ownership",
                  "isPreferred || timestampMs - newestMs > lateMs()",
                  "true"),
              Detector.of(
                  "io.rafttsdb.node.ingest.HaPairTest"
                      + "#noScrapeIsMissedAndNoneIsDoubledWhoeverDies")),
          new Mutant(
              "no-takeover",
              "a series stays with its owner, however long that one is silent",
              new SourceEdit(
                  STORAGE,
                  "io.rafttsdb.storage.head.Ownership",
                  "isPreferred || timestampMs - newestMs > lateMs()",
                  "isPreferred"),
              Detector.of(
                  "io.rafttsdb.node.ingest.HaPairTest"
                      + "#noScrapeIsMissedAndNoneIsDoubledWhoeverDies")),
          new Mutant(
              "unknown-ref",
              "samples of a series that went meanwhile are dropped and acknowledged",
              new SourceEdit(
                  STORAGE,
                  "io.rafttsdb.storage.head.BatchAppender",
                  "return new AppendResult.UnknownRef(unknown);",
                  "return new AppendResult.Applied(batch.sampleCount(), 0, 0,"
                      + " java.util.List.of());"),
              Detector.of("io.rafttsdb.storage.ShardTest#anUnknownRefRefusesTheWholeBatch")),
          withoutOldRule(
              "always-backlog",
              "a backlog that the first release refused is accepted",
              "acceptsBacklog",
              "theFirstReleaseRefusedABacklog"),
          withoutOldRule(
              "always-any-interval",
              "HA pairs of 0.1.0 are deduplicated as today",
              "findsAnyScrapeInterval",
              "haPairsHadOtherRules"),
          withoutOldRule(
              "always-recounted",
              "a series that 0.1.0 refused by an outdated count is accepted",
              "recountsDroppedSeries",
              "droppedSeriesCountedForTheirMetric"),
          withoutOldRule(
              "always-digest",
              "the digest covers entries of 0.1.0",
              "keepsDigest",
              "theDigestStartedAtAnUpgrade"),
          withoutOldRule(
              "always-delete-limit",
              "large deletes that 0.1.0 accepted are refused",
              "limitsDeleteBytes",
              "deletesHadNoLimitOnTheirSize"),
          withoutOldRule(
              "always-discounted",
              "a series for which 0.1.0 had no room after a delete is accepted",
              "discountsDeletedSeries",
              "deletedSeriesCounted"),
          withoutOldRule(
              "always-start-zeros",
              "a sample that 0.1.0 refused replaces a start zero",
              "tracksStartZeros",
              "noSampleReplacedAStartZero"),
          withoutOldRule(
              "always-divided",
              "exemplars that a shard of 0.2.0 kept are evicted",
              "dividesExemplarLimit",
              "eachShardHadTheWholeLimitOnExemplars"),
          withoutOldRule(
              "always-beginning",
              "a shard of 0.2.0 does not get the beginning of its history",
              "recordsBeginning",
              "theBeginningOfHistoryWasDerivedAtAnUpgrade"),
          withoutOldRule(
              "always-second-writer",
              "blocks that 0.2.0 ordered are built by the second writer",
              "hasSecondWriter",
              "blocksWereOrderedFromTheFirstWriter"),
          withoutOldRule(
              "always-margin",
              "series beyond the share of a shard of 0.2.0 are accepted",
              "addsMarginToLimits",
              "aShareOfASeriesLimitHadNoMargin"),
          withoutOldRule(
              "always-filled-gaps",
              "samples with which 0.3.0 filled a gap again are dropped",
              "marksFilledGaps",
              "bothSendersOfAPairFilledAGap"),
          withoutOldRule(
              "always-shared",
              "metadata for which 0.3.0 had no room is accepted",
              "sharesMetadata",
              "equalMetadataCountedForEachTenant"),
          withoutOldRule(
              "always-any-age",
              "a backlog that 0.4.0 refused is accepted",
              "acceptsAnyAge",
              "aBacklogHadALimit"),
          withoutOldRule(
              "always-stored-anew",
              "a repeat that stayed deleted in 0.4.0 is stored",
              "storesDeletedAnew",
              "aRepeatStayedDeleted"),
          withoutOldRule(
              "always-deleted-exemplars",
              "a delete of 0.4.0 removes exemplars",
              "deletesExemplars",
              "aDeleteKeptExemplars"),
          withoutOldRule(
              "always-only-resets",
              "a restart loses the zero that 0.4.0 gave it",
              "zeroesOnlyResets",
              "everyRestartGotAZero"),
          withoutOldRule(
              "always-deliveries",
              "late samples that 0.4.0 dropped of a pair are stored",
              "tracksDeliveries",
              "pairsWereJudgedByHoles"),
          withoutOldRule(
              "always-guessed-interval",
              "the interval that 0.4.0 assumed for a pair's new series counts as a guess",
              "guessesFirstInterval",
              "pairsWereJudgedByHoles"),
          withoutOldRule(
              "always-surplus-refused",
              "samples that 0.4.0 stored of a replica without an id are refused",
              "refusesSurplusSenders",
              "surplusReplicasWereStored"),
          withoutOldRule(
              "always-late-uncounted",
              "a series for which late ones left no room in 0.4.0 is accepted",
              "discountsLateSeries",
              "lateSeriesCounted"),
          withoutOldRule(
              "always-third-writer",
              "blocks that 0.4.0 ordered are built by the third writer",
              "hasThirdWriter",
              "blocksWereOrderedFromTheSecondWriter"),
          withoutOldRule(
              "always-cut-for-import",
              "an import of 0.4.0 cuts the Head",
              "cutsBeforeImports",
              "anImportCutNothingOff"),
          withoutOldRule(
              "always-dropped",
              "a series that 0.4.0 kept after a delete gets another ref",
              "dropsDeletedSeries",
              "aRepeatStayedDeleted"),
          new Mutant(
              "skipped-entry",
              "followers pass over what is written",
              new SourceEdit(
                  REPLICA,
                  "io.rafttsdb.raft.TsdbStateMachine",
                  "AppliedEntry result = applier.apply(shard, entry.getIndex(), command);",
                  """
                  AppliedEntry result;
                  if (own == null && command instanceof LogCommand.Append) {
                    shard.publish(entry.getIndex());
                    result = AppliedEntry.of(new io.rafttsdb.command.LogCommand.CommandResult.Done());
                  } else {
                    result = applier.apply(shard, entry.getIndex(), command);
                  }
                  """),
              Detector.of(
                  "io.rafttsdb.raft.ReadIndexQuorumTest"
                      + "#aFollowerOfALeaderWithoutAMajorityReadsNothing")),
          new Mutant(
              "incomplete-snapshot",
              "a snapshot lacks the first series",
              new SourceEdit(
                  STORAGE,
                  "io.rafttsdb.storage.head.ImageWriter",
                  "long refBefore = 0; for (int i = 0; i < snapshot.seriesCount(); i++) {"
                      + " if (snapshot.isLive(i)) { MemSeries series = snapshot.series(i);"
                      + " writeRefAndLabels(series, refBefore); refBefore = series.ref;"
                      + " writeInOrder(i);",
                  """
                  long refBefore = 0;
                  for (int i = what == What.IMAGE ? 1 : 0; i < snapshot.seriesCount(); i++) {
                    if (snapshot.isLive(i)) {
                      MemSeries series = snapshot.series(i);
                      writeRefAndLabels(series, refBefore);
                      refBefore = series.ref;
                      writeInOrder(i);
                  """),
              MIXED_SIMULATION),
          new Mutant(
              "outdated-counts",
              "dropped series count towards their metric's limit, until the node restarts",
              new SourceEdit(
                  STORAGE,
                  "io.rafttsdb.storage.head.SeriesLimits",
                  "counts == null || isOutdated(present)",
                  "counts == null"),
              MIXED_SIMULATION),
          new Mutant(
              "counted-once",
              "no series ever leaves the count of its metric, until the node restarts",
              new SourceEdit(
                  STORAGE,
                  "io.rafttsdb.storage.head.SeriesLimits",
                  "private SeriesCounts counts(IngestSettings settings, long present) {",
                  """
                  private SeriesCounts first;

                  private SeriesCounts counts(IngestSettings settings, long present) {
                    first = first == null ? count(settings) : first;
                    return first;
                  }

                  private SeriesCounts unused(IngestSettings settings, long present) {
                  """),
              MIXED_SIMULATION),
          new Mutant(
              "owner-below-the-cut",
              "HA deduplication reads samples that were cut off, which a snapshot lacks",
              new SourceEdit(
                  STORAGE,
                  "io.rafttsdb.storage.head.Deduplicator",
                  "isLegacy ? series.newestMs() : series.newestUncutMs(cutUpToMs)",
                  "series.newestMs()"),
              Detector.of(
                  "io.rafttsdb.storage.head.DeduplicatorTest"
                      + "#aRestoredHeadDecidesTheSameBelowTheCut")),
          new Mutant(
              "unforced-snapshot",
              "a snapshot is published before its bytes are on the disk",
              new SourceEdit(STORAGE, "io.rafttsdb.storage.head.ImageWriter", "image.force();", ""),
              Detector.of("io.rafttsdb.storage.SnapshotCrashTest#aCrashDuringOperationLosesNothing")
                  .with("rafttsdb.crash.stride=7")),
          new Mutant(
              "unchecked-install",
              "a block that came damaged over the network is taken as it is",
              new SourceEdit(
                  STORAGE,
                  "io.rafttsdb.storage.shard.BlockPuller",
                  "check(peer, checksum, partial);",
                  ""),
              Detector.of("io.rafttsdb.storage.InstallTest#corruptionInTransitIsDetected")),
          new Mutant(
              "single-vote",
              "a block counts as right once one node has built it",
              new SourceEdit(
                  REPLICA,
                  "io.rafttsdb.raft.duty.BlockVotes",
                  ".filter(each -> each.getValue() > voters / 2)",
                  ".filter(each -> each.getValue() > 0)"),
              Detector.of("io.rafttsdb.raft.duty.BlockVotesTest#aMajorityOfAllVotersDecides")),
          new Mutant(
              "undone-delete",
              "what was deleted comes back when its block is merged",
              new SourceEdit(
                  STORAGE,
                  "io.rafttsdb.storage.shard.part.PartBuilder",
                  "deletes.over(lease.block())",
                  "lease.block()"),
              Detector.of(
                  "io.rafttsdb.storage.CarriedOutDeleteTest#aDeletedSeriesIsNotInTheNewBlock")),
          new Mutant(
              "merge-order",
              "of two samples with one timestamp the one that came last is seen",
              new SourceEdit(
                  STORAGE,
                  "io.rafttsdb.storage.block.merge.MergeCursor",
                  "rank - other.rank",
                  "other.rank - rank"),
              Detector.of(
                  "io.rafttsdb.storage.block.merge.MergeModelTest#aMergedCursorSeesWhatTheModelSees")),
          new Mutant(
              "future-retention",
              "one block from the future lets all others go as too old",
              new SourceEdit(
                  STORAGE,
                  "io.rafttsdb.storage.manifest.BlockAges",
                  "!isAhead(block.endMs(), nowMs)",
                  "!isAhead(block.endMs(), Long.MAX_VALUE)"),
              Detector.of(
                  "io.rafttsdb.storage.shard.compact.RetentionPlannerTest"
                      + "#aBlockInTheFutureAddsNoAge")),
          new Mutant(
              "half-entry",
              "a query sees a part of the entry that is being applied",
              new SourceEdit(
                  STORAGE,
                  "io.rafttsdb.storage.head.BatchAppender",
                  "contents.ring.note(series.ref, series.total(), series.newestMs(),"
                      + " series.outOfOrder());",
                  ""),
              Detector.of("io.rafttsdb.storage.ShardTest#nothingIsSeenBeforeItsEntryIsPublished")),
          new Mutant(
              "stale-follower",
              "a follower answers a linearizable read by what it has",
              new SourceEdit(
                  REPLICA,
                  "io.rafttsdb.raft.RaftGroupClient",
                  """
                  ? confirmLeadership().thenCompose(confirmed -> committedApplied())
                  : leadersIndexApplied();
                  """,
                  """
                  ? confirmLeadership().thenCompose(confirmed -> committedApplied())
                  : CompletableFuture.completedFuture(null);
                  """),
              Detector.of(
                  "io.rafttsdb.raft.ReadIndexQuorumTest"
                      + "#aFollowerOfALeaderWithoutAMajorityReadsNothing")),
          new Mutant(
              "stale-leader",
              "a leader reads without asking whether it still leads",
              new SourceEdit(
                  REPLICA,
                  "io.rafttsdb.raft.RaftGroupClient",
                  "confirmLeadership().thenCompose(confirmed -> committedApplied())",
                  "committedApplied()"),
              Detector.of(
                  "io.rafttsdb.raft.ReadIndexQuorumTest"
                      + "#aLeaderThatIsCutOffAnswersNoReadOfAnIndexThatWasConfirmedBefore")),
          new Mutant(
              "deposed-leader",
              "a follower confirms a leader after it has begun a later term",
              new SourceEdit(
                  REPLICA,
                  "io.rafttsdb.raft.ratis.TermCheck",
                  "term >= 0 && term <= question.getLeaderTerm()",
                  "true"),
              Detector.of("io.rafttsdb.raft.ratis.TermCheckTest#aPeerInALaterTermDoesNotConfirm")),
          new Mutant(
              "minority-read",
              "a query's shards are confirmed by the leader and one more of five voters",
              new SourceEdit(
                  REPLICA,
                  "io.rafttsdb.raft.ratis.ReadTally",
                  "agreeing > voters.size() / 2",
                  "agreeing >= voters.size() / 2"),
              Detector.of("io.rafttsdb.raft.ReadRoundsTest#aMajorityConfirmsAndAMinorityDoesNot")),
          new Mutant(
              "late-reader",
              "a read takes the word of a majority that was asked before it came",
              new SourceEdit(
                  REPLICA,
                  "io.rafttsdb.raft.ratis.ReadBarrier",
                  "if (next == null) { next = mine; } return next;",
                  "return underWay;"),
              Detector.of(
                  "io.rafttsdb.raft.ratis.ReadBarrierTest"
                      + "#readsArrivingDuringARoundShareTheNextRound")),
          new Mutant(
              "partial-answer",
              "a read is answered without a shard that no replica could serve",
              new SourceEdit(
                  NODE,
                  "io.rafttsdb.node.read.ShardSet",
                  "receive(call);",
                  "try { receive(call); } catch (ApiError e) { moments.remove(call.source.shard()); }"),
              Detector.of("io.rafttsdb.node.read.ShardSetTest#aShardThatCannotBeReadFailsTheRead")),
          new Mutant(
              "held-alerts",
              "a rule group sends no alerts while it is late",
              new SourceEdit(
                  NODE,
                  "io.rafttsdb.node.rules.GroupEvaluator",
                  "each.isToBeSent(",
                  "(earlier == null || nowMs - earlier.slotMs() < 2 * plan.intervalMs())"
                      + " && each.isToBeSent("),
              Detector.of(
                  "io.rafttsdb.jepsen.LateAlertsTest"
                      + "#aGroupThatIsSlowerThanItsIntervalSendsItsAlerts")),
          new Mutant(
              "wiped-voter",
              "a node with an empty disk goes on voting in the name of the one before",
              new SourceEdit(
                  REPLICA,
                  "io.rafttsdb.raft.ratis.RatisServer",
                  "request.getReplyId().equals(self.toByteString())",
                  "true"),
              Detector.of(
                  "io.rafttsdb.raft.MembershipTest"
                      + "#aWipedVoterCountsForNothingUntilItsNewIncarnationIsAVoter")),
          new Mutant(
              "early-deletion",
              "a node deletes a live replica because its own copy of the placement table is old",
              new SourceEdit(
                  NODE,
                  "io.rafttsdb.node.cluster.replica.ReplicaKeeper",
                  "Optional.of(table.confirmed(CONFIRM_LIMIT))",
                  "Optional.of(closed ? table.confirmed(CONFIRM_LIMIT) : table.current())"),
              Detector.of(
                  "io.rafttsdb.node.cluster.replica.ReplicaMoveTest"
                      + "#aMovedReplicaSurvivesAnOldTableAndAnOutdatedOneIsReplaced")),
          new Mutant(
              "early-move",
              "a voter leaves a shard before a majority of the others has its blocks",
              new SourceEdit(
                  NODE,
                  "io.rafttsdb.node.placement.VoterRules",
                  "return scarce.isEmpty()",
                  "return true"),
              MEMBERS_SIMULATION),
          new Mutant(
              "early-vote",
              "a listener votes before it has the blocks",
              new SourceEdit(
                  NODE,
                  "io.rafttsdb.node.placement.GroupView",
                  "return left > 0",
                  "return left < 0"),
              MEMBERS_SIMULATION),
          new Mutant(
              "swapped-voters",
              "one change removes a lost voter and promotes its successor",
              new SourceEdit(
                  NODE,
                  "io.rafttsdb.node.placement.GroupGoal",
                  "if (objection.isEmpty()) {",
                  "if (objection.isEmpty()) { if (!replaced.isEmpty() && !ready(group).isEmpty()) {"
                      + " return new Change(voters, listeners); }"),
              MEMBERS_SIMULATION),
          new Mutant(
              "minority-healing",
              "a damaged node sets its files aside before a majority of the others has the log",
              new SourceEdit(
                  NODE,
                  "io.rafttsdb.node.placement.HealingRules",
                  "Ids.only(others, group::isCaughtUp)",
                  "group.voters()"),
              HEALING_SIMULATION),
          new Mutant(
              "deleted-last-copy",
              "a healed node deletes its old files with a block that no other node has",
              new SourceEdit(
                  NODE,
                  "io.rafttsdb.node.placement.HealingRules",
                  "group.blocks(),",
                  "Ids.only(group.blocks(), each -> others.stream().anyMatch(node -> group.has(node, each))),"),
              HEALING_SIMULATION),
          new Mutant(
              "healed-newest-disk",
              "a node heals although it remembers starts that the rolled-back others have forgotten",
              new SourceEdit(
                  NODE,
                  "io.rafttsdb.node.cluster.identity.DiskHistory",
                  "member.getValue().lacks(start)",
                  "member.getValue().isEmpty()"),
              ROLLBACK_SIMULATION),
          new Mutant(
              "healed-newest-log",
              "a node heals once the rolled-back others have passed the index of its newest entry",
              new SourceEdit(
                  NODE,
                  "io.rafttsdb.node.cluster.identity.DiskHistory",
                  "nearest.term() != committed.term()",
                  "nearest.term() < committed.term()"),
              ROLLBACK_SIMULATION),
          new Mutant(
              "renamed-field",
              "a field of a message between nodes gets a new name in its writer and its reader",
              new SourceEdit(
                  NODE,
                  "io.rafttsdb.node.shard.NodeReport",
                  "long headLimitBytes, List<ReplicaReport> replicas, String zone, long heapBytes, @JsonInclude",
                  "@JsonProperty(\"headBytesMax\") long headLimitBytes, List<ReplicaReport> replicas, String zone, long heapBytes, @JsonInclude"),
              Detector.of("io.rafttsdb.jepsen.MixedVersionsTest#underALeaderOfTheRelease")),
          new Mutant(
              "older-copy",
              "a node whose disk was put back to an older copy votes as if it remembered",
              new SourceEdit(
                  NODE,
                  "io.rafttsdb.node.cluster.identity.StartHistory",
                  "return !own.id().equals(remembered.id()) || own.beats() < remembered.beats();",
                  "return false;"),
              Detector.of(
                  "io.rafttsdb.node.cluster.identity.RollbackDetectorTest"
                      + "#aCopyOfARunningNodesDiskIsStaleAfterAHeartbeat")),
          new Mutant(
              "outdated-change",
              "members are changed by who read an older list of them",
              new SourceEdit(
                  REPLICA,
                  "io.rafttsdb.raft.RaftGroupAdmin",
                  ".setMode(Mode.COMPARE_AND_SET)",
                  ".setMode(Mode.SET_UNCONDITIONALLY)"),
              Detector.of(
                  "io.rafttsdb.raft.MembershipTest"
                      + "#aChangeThatWasDecidedByAnOlderMembershipIsRefused")));
}
