/**
 * The storage engine of one shard. Begin with {@link io.rafttsdb.storage.Shard}, its only entry
 * point.
 */
@NullMarked
package io.rafttsdb.storage;

import org.jspecify.annotations.NullMarked;
