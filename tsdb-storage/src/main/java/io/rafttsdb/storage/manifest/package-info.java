/**
 * The replicated list of a shard's blocks and deletes, as pure values. Begin with {@link
 * io.rafttsdb.storage.manifest.Manifest}.
 */
@NullMarked
package io.rafttsdb.storage.manifest;

import org.jspecify.annotations.NullMarked;
