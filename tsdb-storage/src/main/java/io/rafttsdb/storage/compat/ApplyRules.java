package io.rafttsdb.storage.compat;

import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.WriterVersion;

/**
 * The decisions of apply that have changed with the cluster version. A log must replay as the
 * release that wrote it applied it: if one series is accepted that was refused then, all later ones
 * get other refs, and their samples land in the wrong series. So no old rule is ever removed.
 *
 * <p>Each method is true for today's rule, and says what held before. {@code ReleasedLogsTest} has
 * a log for each decision, written by a release that had the old rule.
 */
public record ApplyRules(int version) {

  /** The rules for the entries that follow the one that set this cluster version. */
  public static ApplyRules at(int version) {
    return new ApplyRules(version);
  }

  /**
   * Whether a sender's backlog is accepted, in any order, also after a restore. Before, a sample
   * could be half a block range behind the newest, and out of order only within the window.
   */
  public boolean acceptsBacklog() {
    return version >= OldVersions.BACKLOG;
  }

  /**
   * Whether the deduplication of HA pairs finds the scrape interval however long it is, and reads
   * the samples that an image holds. Before, it never doubted its estimate, read samples that were
   * cut off, and overlooked those that are out of order.
   */
  public boolean findsAnyScrapeInterval() {
    return version >= OldVersions.DIGESTS;
  }

  /**
   * Whether series stop counting towards their metric's limit when they leave the Head. Before,
   * they counted until the next cut of in-order samples or change of the settings.
   */
  public boolean recountsDroppedSeries() {
    return version >= OldVersions.DIGESTS;
  }

  /** Whether the shard keeps a digest of its decisions. It starts with the entry that says so. */
  public boolean keepsDigest() {
    return version >= OldVersions.DIGESTS;
  }

  /** Whether the size of the deletes in the manifest is limited. Before, only their number was. */
  public boolean limitsDeleteBytes() {
    return version >= OldVersions.RECOVERY;
  }

  /** Whether a deleted series stops counting towards the limits at once, and not at its cut. */
  public boolean discountsDeletedSeries() {
    return version >= OldVersions.RECOVERY;
  }

  /**
   * Whether a zero that was made from a start time gives way to a sample that was sent, and to the
   * samples of a restored backup. Before, it was a sample like any other.
   */
  public boolean tracksStartZeros() {
    return version >= OldVersions.SENDERS;
  }

  /** Whether the shards divide the limit on exemplars. Before, each had all of it. */
  public boolean dividesExemplarLimit() {
    return version >= OldVersions.LONG_HISTORY;
  }

  /**
   * Whether the manifest records where the shard's history begins. The entry that says so derives
   * that from the samples that the shard has.
   */
  public boolean recordsBeginning() {
    return version >= OldVersions.LONG_HISTORY;
  }

  /** The writer that cuts, merges and splits name for their blocks. */
  public WriterVersion blockWriter() {
    if (hasThirdWriter()) {
      return WriterVersion.THIRD;
    }
    return hasSecondWriter() ? WriterVersion.SECOND : WriterVersion.FIRST;
  }

  private boolean hasSecondWriter() {
    return version >= OldVersions.LONG_HISTORY;
  }

  private boolean hasThirdWriter() {
    return version >= ClusterVersions.LATE_SAMPLES;
  }

  /** Whether a shard's share of a series limit has a margin. Before, it was an even share. */
  public boolean addsMarginToLimits() {
    return version >= OldVersions.TENANTS;
  }

  /**
   * Whether the owner's late samples are dropped where the other sender of an HA pair has filled
   * the gap. Before, the gap got the scrapes of both.
   */
  public boolean marksFilledGaps() {
    return version >= OldVersions.HA_FILLED_GAPS;
  }

  /** Whether equal metadata of several tenants counts once. Before, it counted for each. */
  public boolean sharesMetadata() {
    return version >= OldVersions.TENANT_RULES;
  }

  /**
   * Whether a sample of any age is stored, since the leader has judged its age. Before, one was
   * refused beyond the backlog and the out-of-order window.
   */
  public boolean acceptsAnyAge() {
    return version >= ClusterVersions.LATE_SAMPLES;
  }

  /**
   * Whether a sample at the time of a deleted one is stored. Before, it was taken for a repeat or a
   * conflict while the deleted one was in the Head.
   */
  public boolean storesDeletedAnew() {
    return version >= ClusterVersions.LATE_SAMPLES;
  }

  /**
   * Whether a delete drops the series that it leaves without samples in the Head. Before, they kept
   * their refs and memory until a cut.
   */
  public boolean dropsDeletedSeries() {
    return version >= ClusterVersions.LATE_SAMPLES;
  }

  /**
   * Whether an HA sender's sample before the newest is judged by the times that others have
   * delivered. Before, it was judged by the last few gaps in the Head.
   */
  public boolean tracksDeliveries() {
    return version >= ClusterVersions.LATE_SAMPLES;
  }

  /**
   * Whether two samples of any HA sender correct the interval that is assumed for a new series, and
   * so shorten a new owner's wait. Before, only the owner's did, and a new owner waited by the
   * estimate that held at its takeover.
   */
  public boolean guessesFirstInterval() {
    return version >= ClusterVersions.LATE_SAMPLES;
  }

  /**
   * Whether an HA sender for which no id is free is refused. Before, its samples were stored
   * without deduplication.
   */
  public boolean refusesSurplusSenders() {
    return version >= ClusterVersions.LATE_SAMPLES;
  }

  /** Whether a series with only late samples is left out of the counts for the series limits. */
  public boolean discountsLateSeries() {
    return version >= ClusterVersions.LATE_SAMPLES;
  }

  /**
   * Whether an import first cuts off the Head's out-of-order samples in its range, so that they win
   * on equal timestamps. Before, it hid those that had arrived since its comparison.
   */
  public boolean cutsBeforeImports() {
    return version >= ClusterVersions.LATE_SAMPLES;
  }

  /**
   * Whether deletes and retention filters remove the exemplars of their series and time. Before,
   * they stayed.
   */
  public boolean deletesExemplars() {
    return version >= ClusterVersions.LATE_SAMPLES;
  }

  public boolean allowsRestoringExemplars() {
    return version >= ClusterVersions.LATE_SAMPLES;
  }

  /**
   * Whether a series that has samples gets no start zero if its value plainly goes on. Before, it
   * got one at every restart, also if the sender only observes a counter that goes on.
   */
  public boolean zeroesOnlyResets() {
    return version >= ClusterVersions.LATE_SAMPLES;
  }

  // Apply refuses a command before the version that brought it, because the image of an earlier
  // version can't hold its result. Leaders have always waited for that version, so no released log
  // has such an entry.

  public boolean allowsTransactions() {
    return version >= OldVersions.KEY_VALUES;
  }

  public boolean allowsBlockSplits() {
    return version >= OldVersions.RECOVERY;
  }

  public boolean allowsDenseBlocks() {
    return version >= OldVersions.HISTORY;
  }

  public boolean allowsSeals() {
    return version >= OldVersions.SCALE_OUT;
  }

  public boolean allowsRetentionSteps() {
    return version >= OldVersions.LONG_HISTORY;
  }

  public boolean allowsSparingBlocks() {
    return version >= OldVersions.LONG_HISTORY;
  }

  public boolean allowsRemovingTenants() {
    return version >= OldVersions.TENANT_RULES;
  }

  public boolean allowsConfirmingImports() {
    return version >= ClusterVersions.LATE_SAMPLES;
  }

  /** Before, the marks of processes are ignored. */
  public boolean allowsTurns() {
    return version >= ClusterVersions.LATE_SAMPLES;
  }

  public boolean allowsRewinds() {
    return version >= ClusterVersions.LATE_SAMPLES;
  }

  public boolean allowsLongLateParts() {
    return version >= ClusterVersions.LATE_SAMPLES;
  }
}
