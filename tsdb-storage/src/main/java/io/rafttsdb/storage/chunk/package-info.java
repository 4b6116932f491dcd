/**
 * Chunk encodings for floats and native histograms, and the rules for cutting chunks. Begin with
 * {@link io.rafttsdb.storage.chunk.XorWriter} and {@link io.rafttsdb.storage.chunk.ChunkCut}.
 */
@NullMarked
package io.rafttsdb.storage.chunk;

import org.jspecify.annotations.NullMarked;
