/**
 * The API of the storage. Begin with {@link io.rafttsdb.storage.Shard}: it and its two narrow
 * views, {@code ShardReader} and {@code ShardFiles}, hand out the other classes here. Other modules
 * know only this package and the data model, {@code model} and {@code manifest}.
 */
@NullMarked
package io.rafttsdb.storage;

import org.jspecify.annotations.NullMarked;
