package io.rafttsdb.node.config;

import io.rafttsdb.promql.QueryLimits;
import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.storage.api.BlockPolicy;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The validated configuration of one node. {@code reference.conf} explains each value and {@link
 * ConfigReader} reads them. Only the code that wires up the node gets the whole record.
 *
 * @param members with the addresses at which other nodes reach them; the first coordinates the
 *     bootstrap. A node that waits to be added lists only itself
 * @param isListed whether the key {@code members} names this node
 * @param blockRange null: the cluster's value, two hours in a new cluster
 * @param shards of a new cluster; null: one
 * @param replicas of a new cluster, see {@link ShardCounts}; null: all
 * @param zone empty: none
 * @param groupCommitWaitMax zero: no write waits for others
 * @param selfMonitoringInterval null: no self-monitoring
 * @param slowQueryThreshold zero: no query is logged
 * @param queryCacheBytesMax for results of range queries; 0 disables the cache
 * @param ruleFiles files, directories and patterns
 * @param security null: no TLS, and anyone who can reach this node may do anything
 * @param issuers whose tokens are accepted; empty without security
 */
public record NodeConfig(
    String name,
    Address httpBind,
    Address raftBind,
    boolean join,
    List<MemberAddress> members,
    boolean isListed,
    Path storagePath,
    @Nullable Duration blockRange,
    @Nullable Integer shards,
    @Nullable Integer replicas,
    SettingsChange settings,
    BlockPolicy blockPolicy,
    long headBytesMax,
    long snapshotLogBytes,
    long freeBytesMargin,
    boolean adminApi,
    List<String> allowedOrigins,
    Set<Feature> features,
    int leaderPriority,
    String zone,
    int groupCommitEntriesPerSecond,
    Duration groupCommitWaitMax,
    @Nullable Duration selfMonitoringInterval,
    boolean hostMetrics,
    QueryPolicy queries,
    Duration slowQueryThreshold,
    long queryCacheBytesMax,
    List<String> ruleFiles,
    AlertmanagerAccess alertmanagers,
    BackupPolicy backups,
    HealingPolicy healing,
    @Nullable SecurityFiles security,
    List<IssuerConfig> issuers) {

  /** More voters gain nothing and slow down every write. */
  public static final int MEMBERS_MAX = 9;

  private static final int LEADER_PRIORITY_MAX = 9;

  private static final Duration GROUP_COMMIT_WAIT_LIMIT = Duration.ofMillis(500);

  static final long HEAD_BYTES_MIN = 16L << 20;
  static final long SNAPSHOT_LOG_BYTES_MIN = 64L << 10;
  static final long SNAPSHOT_LOG_BYTES_MAX = 16L << 30;
  public static final Duration SELF_MONITORING_MIN = Duration.ofSeconds(1);
  static final Duration SELF_MONITORING_MAX = Duration.ofHours(1);

  public NodeConfig {
    members = List.copyOf(members);
    features = Set.copyOf(features);
    ruleFiles = List.copyOf(ruleFiles);
    allowedOrigins = allowedOrigins.stream().map(NodeConfig::origin).toList();
    MemberAddress.checkName(name);
    checkMembers(name, members);
    checkBackups(backups, storagePath);
    if (httpBind.equals(raftBind)) {
      throw new IllegalArgumentException(
          "http-address and raft-address are both " + httpBind + ", expected two ports");
    }
    Settings _ = settings.over(new Settings(blockRangeMs(blockRange), 0));
    if (shards != null && (shards < 1 || shards > Piece.COUNT_MAX)) {
      throw wrong("shards", shards, "1 to " + Piece.COUNT_MAX);
    }
    if (leaderPriority < 0 || leaderPriority > LEADER_PRIORITY_MAX) {
      throw wrong("leader-priority", leaderPriority, "0 to " + LEADER_PRIORITY_MAX);
    }
    checkZone(zone);
    if (groupCommitEntriesPerSecond < 1) {
      throw wrong("group-commit-entries-per-second", groupCommitEntriesPerSecond, "at least 1");
    }
    if (groupCommitWaitMax.compareTo(GROUP_COMMIT_WAIT_LIMIT) > 0) {
      throw wrong("group-commit-wait-max", groupCommitWaitMax, "0 to 500ms");
    }
    if (headBytesMax < HEAD_BYTES_MIN) {
      throw wrong("storage.head-bytes-max", headBytesMax + " bytes", "at least " + HEAD_BYTES_MIN);
    }
    if (snapshotLogBytes < SNAPSHOT_LOG_BYTES_MIN || snapshotLogBytes > SNAPSHOT_LOG_BYTES_MAX) {
      throw wrong("storage.snapshot-log-bytes", snapshotLogBytes + " bytes", "64KiB to 16GiB");
    }
    if (freeBytesMargin < 0) {
      throw wrong("storage.free-bytes-margin", freeBytesMargin + " bytes", "0 or more");
    }
    if (selfMonitoringInterval != null
        && (selfMonitoringInterval.compareTo(SELF_MONITORING_MIN) < 0
            || selfMonitoringInterval.compareTo(SELF_MONITORING_MAX) > 0)) {
      throw wrong("self-monitoring.interval", selfMonitoringInterval, "1s to 1h");
    }
  }

  private static IllegalArgumentException wrong(String key, Object value, String expected) {
    Object shown = value instanceof Duration time ? PrometheusDuration.format(time) : value;
    return new IllegalArgumentException(key + " of " + shown + ", expected " + expected);
  }

  public static void checkZone(String zone) {
    if (!zone.matches("[A-Za-z0-9._-]{0,63}")) {
      throw wrong("zone", zone, "at most 63 letters, digits, dots, hyphens and underscores");
    }
  }

  /** As a browser spells it. */
  private static String origin(String text) {
    String origin = text.toLowerCase(Locale.ROOT).replaceFirst("/$", "");
    if (!origin.matches("https?://[^/*?#@\\s]+")) {
      throw wrong("allowed-origins", text, "origins such as https://tools.example.org");
    }
    return origin.replaceFirst(origin.startsWith("https") ? ":443$" : ":80$", "");
  }

  private static void checkBackups(BackupPolicy backups, Path storagePath) {
    Path directory = backups.directory();
    Path data = storagePath.toAbsolutePath().normalize();
    if (directory != null && directory.toAbsolutePath().normalize().startsWith(data)) {
      throw wrong(
          "backup.directory",
          directory,
          "one outside of storage.path, which a backup should outlive");
    }
  }

  private static void checkMembers(String name, List<MemberAddress> members) {
    if (members.isEmpty() || members.size() > MEMBERS_MAX) {
      throw new IllegalArgumentException(
          members.size()
              + " members, expected 1 to "
              + MEMBERS_MAX
              + ". For a larger cluster, set replicas = 3, start the other nodes with join = true,"
              + " and add them with raft-tsdb add-node");
    }
    Set<String> names = new HashSet<>();
    Set<Address> addresses = new HashSet<>();
    for (MemberAddress member : members) {
      if (!names.add(member.name())) {
        throw new IllegalArgumentException("members has " + member.name() + " twice");
      }
      for (Address address : List.of(member.http(), member.raft())) {
        if (address.isWildcard()) {
          throw new IllegalArgumentException(
              "member "
                  + member.name()
                  + " has the address "
                  + address
                  + ", which no other node can reach; use a host name or a specific IP address");
        }
        if (!addresses.add(address)) {
          throw new IllegalArgumentException("members has the address " + address + " twice");
        }
      }
    }
    if (!names.contains(name)) {
      throw new IllegalArgumentException(
          "this node's name, " + name + ", is not among members " + names);
    }
  }

  /** The shards and replicas of a new cluster. */
  public ShardCounts firstCounts() {
    return new ShardCounts(
        shards == null ? 1 : shards, replicas == null ? ShardCounts.ALL_NODES : replicas);
  }

  /** The block range of a new cluster. */
  public long firstBlockRangeMs() {
    return blockRangeMs(blockRange);
  }

  private static long blockRangeMs(@Nullable Duration range) {
    return range == null ? Settings.BLOCK_RANGE_DEFAULT_MS : range.toMillis();
  }

  /** False for a node that was set up to stay alone, as on a laptop. */
  public boolean mayHavePeers() {
    return isListed || join || !raftBind.isLoopback();
  }

  /** The listen addresses beyond loopback that lack TLS and users. This resolves their names. */
  public List<Address> insecureAddresses() {
    return security != null
        ? List.of()
        : Stream.of(httpBind, raftBind).filter(bind -> !bind.resolvesToLoopback()).toList();
  }

  public MemberAddress self() {
    return members.stream().filter(member -> member.name().equals(name)).findFirst().orElseThrow();
  }

  /** This node's limits on the queries of its clients. They do not apply to rules. */
  public record QueryPolicy(
      Duration timeout,
      long samplesMax,
      long concurrencyMax,
      Duration lookback,
      boolean isRemoteShardsOnly) {

    /** Prometheus's defaults. */
    public static final QueryPolicy DEFAULT =
        new QueryPolicy(
            QueryLimits.DEFAULT.timeout(),
            QueryLimits.DEFAULT.samplesMax(),
            20,
            QueryLimits.DEFAULT.lookback());

    /** Each query has a thread, and the HTTP server admits hardly more requests. */
    private static final int CONCURRENCY_MAX = 1000;

    public QueryPolicy(Duration timeout, long samplesMax, long concurrencyMax, Duration lookback) {
      this(timeout, samplesMax, concurrencyMax, lookback, false);
    }

    public QueryPolicy {
      checkDuration("query.timeout", timeout);
      checkDuration("query.lookback-delta", lookback);
      if (samplesMax < 1) {
        throw wrong("query.max-samples", samplesMax, "1 or more");
      }
      if (concurrencyMax < 1 || concurrencyMax > CONCURRENCY_MAX) {
        throw wrong("query.max-concurrency", concurrencyMax, "1 to " + CONCURRENCY_MAX);
      }
    }

    private static void checkDuration(String key, Duration value) {
      if (value.toMillis() < 1 || value.compareTo(Duration.ofDays(366)) > 0) {
        throw wrong(key, value, "1ms to 366d");
      }
    }

    public QueryLimits limits() {
      return new QueryLimits(samplesMax, timeout, lookback);
    }
  }

  /** Whether this node lets the cluster replace its files, and at most how often. */
  public record HealingPolicy(boolean isEnabled, boolean includesEmpty, Duration interval) {}

  /** Scheduled backups; disabled if there is neither a directory nor a bucket. */
  public record BackupPolicy(
      @Nullable Path directory,
      @Nullable BucketAddress bucket,
      Duration interval,
      int keep,
      @Nullable Duration keepFor,
      BackupEncoding encoding,
      boolean isApiEnabled) {

    private static final Duration INTERVAL_MIN = Duration.ofSeconds(1);
    private static final Duration INTERVAL_MAX = Duration.ofDays(366);

    /** A schedule alone, without {@code backup.api}. */
    public BackupPolicy(
        @Nullable Path directory, Duration interval, int keep, @Nullable Duration keepFor) {
      this(directory, null, interval, keep, keepFor, BackupEncoding.PROMETHEUS, false);
    }

    public BackupPolicy {
      if (interval.compareTo(INTERVAL_MIN) < 0 || interval.compareTo(INTERVAL_MAX) > 0) {
        throw wrong("backup.interval", interval, "1s to 366d");
      }
      if (keep < 1) {
        throw wrong("backup.keep", keep, "1 or more");
      }
      if (keepFor != null && keepFor.compareTo(interval) < 0) {
        throw wrong(
            "backup.keep-for",
            keepFor,
            "at least backup.interval, " + PrometheusDuration.format(interval));
      }
    }
  }

  /**
   * The credentials that a node presents to Alertmanagers, and the CAs that it trusts for them.
   *
   * @param user null: the secret is a bearer token
   * @param secretFile null: no credentials
   * @param authorities CA certificates in PEM; null: the JVM's trust store
   */
  public record AlertmanagerAccess(
      @Nullable String user, @Nullable Path secretFile, @Nullable Path authorities) {

    public AlertmanagerAccess {
      if (user != null && secretFile == null) {
        throw new IllegalArgumentException(
            "alertmanager.user needs the file with its password, alertmanager.secret-file");
      }
      if (user != null && user.indexOf(':') >= 0) {
        throw wrong("alertmanager.user", user, "no colon");
      }
    }
  }

  /**
   * The files for TLS and authentication; a node has all of them or none.
   *
   * @param certificate this node's certificate, then any intermediates; PEM
   * @param privateKey the key of that certificate; PEM
   * @param nodeAuthorities the CAs whose certificates identify nodes; PEM
   * @param users the users of the HTTP API; written by {@code raft-tsdb user}
   */
  public record SecurityFiles(
      Path certificate, Path privateKey, Path nodeAuthorities, Path users) {}
}
