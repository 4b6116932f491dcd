package io.rafttsdb.raft.check;

import java.util.OptionalLong;

/**
 * A replica's answer when asked for the digest of its decisions after a certain entry.
 *
 * @param appliedIndex the last entry that it has applied
 * @param digest empty if it has not applied that entry yet, or no longer remembers it
 * @param isVerified whether it has agreed with a majority since it started or installed a snapshot
 */
public record DigestReport(long appliedIndex, OptionalLong digest, boolean isVerified) {}
