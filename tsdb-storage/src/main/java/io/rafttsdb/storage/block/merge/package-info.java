/**
 * Merges series from several parts of the storage, for both queries and compaction. Begin with
 * {@link io.rafttsdb.storage.block.merge.MergedSeries} (queries) or {@link
 * io.rafttsdb.storage.block.merge.SeriesMerge} (compaction).
 */
@NullMarked
package io.rafttsdb.storage.block.merge;

import org.jspecify.annotations.NullMarked;
