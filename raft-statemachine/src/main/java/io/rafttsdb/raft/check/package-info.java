/** What a replica knows about its own soundness: hashes, digests and the rounds of its scrub. */
@NullMarked
package io.rafttsdb.raft.check;

import org.jspecify.annotations.NullMarked;
