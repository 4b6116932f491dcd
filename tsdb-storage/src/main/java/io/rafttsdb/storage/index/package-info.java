/**
 * Inverted indexes from labels to series: {@link io.rafttsdb.storage.index.LabelIndex} in memory
 * for the Head, and {@link io.rafttsdb.storage.index.IndexReader} and {@link
 * io.rafttsdb.storage.index.IndexWriter} for a block's index file. {@code IndexQuery} evaluates
 * matchers against both.
 */
@NullMarked
package io.rafttsdb.storage.index;

import org.jspecify.annotations.NullMarked;
