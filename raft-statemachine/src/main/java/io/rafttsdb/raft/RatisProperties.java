package io.rafttsdb.raft;

import io.rafttsdb.raft.log.RaftPaths;
import io.rafttsdb.raft.ratis.ReadIndexQuorum;
import io.rafttsdb.raft.ratis.ReadIndexRpc;
import io.rafttsdb.storage.SnapshotTaker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys.Log;
import org.apache.ratis.server.RaftServerConfigKeys.Rpc;
import org.apache.ratis.server.RaftServerConfigKeys.Snapshot;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/**
 * How Ratis is configured; the limits on segments, cache and appends bound the memory, which
 * docs/replication.md adds up. The cache of the log is shared evenly by the groups of a process.
 */
public final class RatisProperties {

  /** Longest record of the log; a longer one would depose the leader. */
  public static final int ENTRY_BYTES_MAX = 4 << 20;

  /** Room in a record for what Ratis adds to the bytes of an entry: ids, term, index. */
  private static final int RECORD_OVERHEAD_BYTES_MAX = 4 << 10;

  /** Longest entry that may be submitted. */
  static final int PAYLOAD_BYTES_MAX = ENTRY_BYTES_MAX - RECORD_OVERHEAD_BYTES_MAX;

  private static final int WRITE_BUFFER_BYTES = 5 << 20; // must hold a record
  private static final int PREALLOCATED_BYTES_MAX = 4 << 20;

  /** Ratis keeps the open segment and the one before it on the heap. */
  private static final int SEGMENT_BYTES_MAX = 8 << 20;

  private static final int CACHED_SEGMENTS = 1;
  private static final int CACHE_BYTES_MAX = 64 << 20;
  private static final int APPEND_ENTRIES_MAX = 64;
  private static final int OUTSTANDING_APPENDS_MAX = 8;
  private static final int PENDING_WRITES_MAX = 64;
  private static final int PENDING_WRITE_BYTES_MAX = 128 << 20;

  /** In-process submissions never repeat a call id: the reply cache is of no use. */
  private static final Duration RETRY_CACHE_EXPIRY = Duration.ofSeconds(1);

  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration SLOWNESS_TIMEOUT = Duration.ofMinutes(2);

  /** A paused process, as in a suspended machine, resumes however long the pause was. */
  private static final Duration STOOD_STILL_MAX = Duration.ofDays(365);

  /** Longest that a read barrier waits for the apply thread. */
  static final Duration READ_TIMEOUT = ReadIndexQuorum.TIMEOUT;

  private RatisProperties() {}

  static RaftProperties of(ReplicaConfig config, Path raftDirectory) {
    RaftProperties properties = new RaftProperties();
    ReplicaLimits limits = config.limits();
    RaftServerConfigKeys.setStorageDir(properties, List.of(raftDirectory.toFile()));
    addTimeouts(properties, limits);
    addLog(properties, limits);
    addLogSizes(properties, config, 1);
    addSnapshots(properties);
    addReadsAndWrites(properties);
    properties.set(RaftConfigKeys.Rpc.TYPE_KEY, ReadIndexRpc.class.getName());
    GrpcConfigKeys.Server.setHost(properties, config.listenHost()); // the default is all addresses
    GrpcConfigKeys.Server.setPort(properties, config.listenPort());
    GrpcConfigKeys.Server.setLeaderOutstandingAppendsMax(properties, OUTSTANDING_APPENDS_MAX);
    GrpcConfigKeys.setMessageSizeMax(properties, SizeInBytes.valueOf(4L * ENTRY_BYTES_MAX));
    GrpcConfigKeys.setFlowControlWindow(properties, SizeInBytes.valueOf(ENTRY_BYTES_MAX));
    return properties;
  }

  /** Sets what differs between groups. Ratis reads it when it starts the next one. */
  static void prepareGroup(RaftProperties properties, ReplicaConfig config, double share) {
    RaftServerConfigKeys.setStorageDir(
        properties, List.of(RaftPaths.raftDirectory(config.directory()).toFile()));
    addLogSizes(properties, config, share);
  }

  /** For a node that is the only voter of all its groups. */
  static void standAtOnce(RaftProperties properties) {
    Rpc.setFirstElectionTimeoutMin(properties, duration(Duration.ofMillis(1)));
    Rpc.setFirstElectionTimeoutMax(properties, duration(Duration.ofMillis(2)));
  }

  private static void addTimeouts(RaftProperties properties, ReplicaLimits limits) {
    Rpc.setTimeoutMin(properties, duration(limits.electionMin()));
    Rpc.setTimeoutMax(properties, duration(limits.electionMax()));
    Rpc.setFirstElectionTimeoutMin(properties, duration(FirstElections.QUICK_MIN));
    Rpc.setFirstElectionTimeoutMax(properties, duration(FirstElections.QUICK_MAX));
    // A leader that lost its majority may be the only node with the whole log when it returns.
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
        properties, duration(limits.electionMax()));
    Rpc.setRequestTimeout(properties, duration(REQUEST_TIMEOUT));
    Rpc.setSlownessTimeout(properties, duration(SLOWNESS_TIMEOUT));
    RaftServerConfigKeys.setCloseThreshold(properties, duration(STOOD_STILL_MAX));
  }

  private static void addLogSizes(RaftProperties properties, ReplicaConfig config, double share) {
    int configuredBytes = config.limits().segmentBytes();
    long segmentBytes =
        Math.min(
            Math.min(configuredBytes, SEGMENT_BYTES_MAX),
            Math.max(ReplicaLimits.SEGMENT_BYTES_MIN, (long) (configuredBytes * share)));
    Log.setSegmentSizeMax(properties, SizeInBytes.valueOf(segmentBytes));
    Log.setPreallocatedSize(
        properties, SizeInBytes.valueOf(Math.min(PREALLOCATED_BYTES_MAX, segmentBytes)));
    Log.setSegmentCacheSizeMax(
        properties,
        SizeInBytes.valueOf((long) (CACHE_BYTES_MAX * share / config.policy().shards())));
  }

  private static void addLog(RaftProperties properties, ReplicaLimits limits) {
    Log.setWriteBufferSize(properties, SizeInBytes.valueOf(WRITE_BUFFER_BYTES));
    Log.setSegmentCacheNumMax(properties, CACHED_SEGMENTS);
    // Halves entries and fsyncs; a restarted node learns the commit index from the leader.
    Log.setLogMetadataEnabled(properties, false);
    // With it, an append could be mistaken for another that starts at the same index.
    Log.setAppendEntriesComposeEnabled(properties, false);
    Log.setCorruptionPolicy(properties, Log.CorruptionPolicy.EXCEPTION); // LogCheck decides first
    Log.setPurgeGap(properties, limits.purgeGap());
    Log.Appender.setBufferByteLimit(properties, SizeInBytes.valueOf(ENTRY_BYTES_MAX));
    Log.Appender.setBufferElementLimit(properties, APPEND_ENTRIES_MAX);
    // Snapshots come over HTTP, and are checked first.
    Log.Appender.setInstallSnapshotEnabled(properties, false);
    Log.Appender.setRetryPolicy(properties, absentRetries(limits));
  }

  /**
   * The leader's retry policy for a silent member: pairs of a mean pause and a count. After the
   * last pair Ratis stops pausing, so that count is unlimited. A pause may be half of its mean, and
   * must still reach the next heartbeat, a quarter of the election timeout after the last one,
   * because Ratis's appender spins until then. The default backs off to 5 s, and after 84 minutes
   * takes a whole core.
   */
  private static String absentRetries(ReplicaLimits limits) {
    return "1ms,1," + limits.electionMin().toMillis() / 2 + "ms," + Integer.MAX_VALUE;
  }

  /** The trigger of snapshots is {@link SnapshotTaker}; Ratis's own serves only the clean stop. */
  private static void addSnapshots(RaftProperties properties) {
    Snapshot.setAutoTriggerEnabled(properties, true);
    Snapshot.setAutoTriggerThreshold(properties, Long.MAX_VALUE);
    Snapshot.setTriggerWhenStopEnabled(properties, true);
    Snapshot.setTriggerWhenRemoveEnabled(properties, false);
    Snapshot.setCreationGap(properties, 1);
  }

  private static void addReadsAndWrites(RaftProperties properties) {
    RaftServerConfigKeys.Read.setOption(properties, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
    // Ratis's own check is not enough: ReadIndexQuorum comes before each read.
    RaftServerConfigKeys.Read.setLeaderHeartbeatCheckEnabled(properties, false);
    RaftServerConfigKeys.Read.setLeaderLeaseEnabled(properties, false);
    RaftServerConfigKeys.Read.setTimeout(properties, duration(READ_TIMEOUT));
    RaftServerConfigKeys.Write.setElementLimit(properties, PENDING_WRITES_MAX);
    RaftServerConfigKeys.Write.setByteLimit(
        properties, SizeInBytes.valueOf(PENDING_WRITE_BYTES_MAX));
    RaftServerConfigKeys.RetryCache.setExpiryTime(properties, duration(RETRY_CACHE_EXPIRY));
  }

  static TimeDuration duration(Duration duration) {
    return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
  }
}
