/**
 * Finds out whether a replica is sound: compares its digests and state hashes with those of the
 * other members, and schedules the scrub of its blocks.
 */
@NullMarked
package io.rafttsdb.raft.check;

import org.jspecify.annotations.NullMarked;
