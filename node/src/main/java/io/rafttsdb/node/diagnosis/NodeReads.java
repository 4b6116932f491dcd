package io.rafttsdb.node.diagnosis;

import io.rafttsdb.node.usage.LastRead;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What one node knows of the reads that count for a viewer.
 *
 * @param member its id
 * @param members the ids of all members that it knows of, since the asker's list may be outdated
 * @param sinceMs it has all its reads from then on; null if it can't tell now what some have read
 */
record NodeReads(
    String member, List<String> members, @Nullable Long sinceMs, Map<String, LastRead> metrics) {}
