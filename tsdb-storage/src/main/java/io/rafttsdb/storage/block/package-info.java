/**
 * Blocks: immutable directories of samples in Prometheus's format. Begin with {@link
 * io.rafttsdb.storage.block.Block} and {@link io.rafttsdb.storage.block.BlockWriter}.
 */
@NullMarked
package io.rafttsdb.storage.block;

import org.jspecify.annotations.NullMarked;
