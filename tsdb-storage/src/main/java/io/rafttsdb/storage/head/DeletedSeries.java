package io.rafttsdb.storage.head;

import java.util.Objects;

/**
 * Marks the live series whose samples in the Head are all deleted. They do not count towards the
 * {@link SeriesLimits}, although they keep their refs and memory until they are cut off.
 *
 * <p>The marks are a cache that no snapshot holds, so they must always equal what a restarted node
 * would find. A new sample is never deleted, so it only removes its series' mark. Whatever else
 * could change one, a delete or a cut, has them all computed again.
 *
 * <p>Owned by the apply thread.
 */
final class DeletedSeries {

  private final SeriesTable table;
  private final ImmutableHeads immutableHeads;
  private boolean isOutdated = true;
  private long count;

  DeletedSeries(SeriesTable table, ImmutableHeads immutableHeads) {
    this.table = table;
    this.immutableHeads = immutableHeads;
  }

  /** Removes all marks until the next {@link #refresh}. */
  void invalidate() {
    if (count > 0) {
      table.forEachPage(SeriesPage::clearDeleted);
    }
    count = 0;
    isOutdated = true;
  }

  /** Computes the marks if they are outdated, and returns whether they were. */
  boolean refresh() {
    if (!isOutdated) {
      return false;
    }
    isOutdated = false;
    markInOrderSeries();
    MemSeries[] pinned = new MemSeries[SeriesPage.SERIES];
    table.forEachPage(page -> {
      for (int i = page.copyPinnedTo(pinned) - 1; i >= 0; i--) {
        if (isAllDeleted(pinned[i])) {
          mark(page, pinned[i].ref);
        }
      }
    });
    return true;
  }

  /** Reads columns only, unless a delete begins after the last cut. */
  private void markInOrderSeries() {
    HeadDeletes.Rows rows = immutableHeads.deletes().rows();
    for (int row = 0; row < rows.count; row++) {
      long ref = rows.refs[row];
      SeriesPage page = table.page(ref);
      if (page != null
          && page.isLive(ref)
          && !page.isPinned(ref)
          && rows.maxMs[row] >= page.newestMs(ref)
          && (rows.minMs[row] <= immutableHeads.cutUpToMs()
              || rows.minMs[row] <= oldestUncutMs(Objects.requireNonNull(page.series(ref))))) {
        mark(page, ref);
      }
    }
  }

  private boolean isAllDeleted(MemSeries series) {
    OutOfOrder others = series.outOfOrder();
    if (others != null && !others.deleted().covers(others.oldestMs(), others.newestMs())) {
      return false;
    }
    long oldestMs = oldestUncutMs(series);
    return oldestMs > series.newestMs()
        || immutableHeads.deletes().of(series.ref).covers(oldestMs, series.newestMs());
  }

  /** Of the in-order samples, or {@link Long#MAX_VALUE}. Older chunks differ from node to node. */
  private long oldestUncutMs(MemSeries series) {
    long oldestMs = Long.MAX_VALUE;
    for (HeadChunk chunk = series.newest();
        chunk != null && chunk.minMs >= immutableHeads.cutUpToMs();
        chunk = chunk.previous()) {
      oldestMs = chunk.minMs;
    }
    return oldestMs;
  }

  private void mark(SeriesPage page, long ref) {
    page.setDeleted(ref, true);
    count++;
  }

  long count() {
    return count;
  }

  boolean contains(MemSeries series) {
    return count > 0 && series.page.isDeleted(series.ref);
  }

  /** A marked series gets a new sample. */
  void remove(MemSeries series) {
    series.page.setDeleted(series.ref, false);
    count--;
  }
}
