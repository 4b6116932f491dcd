/**
 * What a shard takes and returns besides the data model: {@link Settings}, a {@link Transaction},
 * an {@link AppendResult}, statistics, and the {@link RemoteShard} that it fetches files from.
 */
@NullMarked
package io.rafttsdb.storage.api;

import org.jspecify.annotations.NullMarked;
