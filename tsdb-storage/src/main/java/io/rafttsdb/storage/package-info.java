/**
 * The door of the storage. Begin with {@link io.rafttsdb.storage.Shard}: it alone hands out the
 * other classes here. Other modules know only this package and the data model, {@code model} and
 * {@code manifest}.
 */
@NullMarked
package io.rafttsdb.storage;

import org.jspecify.annotations.NullMarked;
