package io.rafttsdb.node.cluster.messages;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.rafttsdb.node.text.JsonRecords;
import org.jspecify.annotations.Nullable;

/** What each voter asks of every other once a second. Earlier releases leave fields out. */
public record BriefStatus(
    @Nullable String incarnation,
    @Nullable String role,
    @Nullable Long appliedIndex,
    @Nullable Boolean ready,
    @JsonRecords.MayBeAbsent boolean stopping,
    @Nullable Integer leaderPriority,
    @Nullable String disk,
    @Nullable String clock,
    @JsonRecords.MayBeAbsent long headBytesMax,
    @Nullable Long timeMs,
    @JsonInclude(NON_NULL) @Nullable ShardSummary shardView) {}
