/**
 * The head chunk files (chunks_head), which keep the Head's full chunks off the heap. Begin with
 * {@link io.rafttsdb.storage.head.chunkfile.HeadChunkFiles}.
 */
@NullMarked
package io.rafttsdb.storage.head.chunkfile;

import org.jspecify.annotations.NullMarked;
