package io.rafttsdb.node.config;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueFactory;
import com.typesafe.config.ConfigValueType;
import io.rafttsdb.node.admission.HeapPlan;
import io.rafttsdb.node.config.NodeConfig.AlertmanagerAccess;
import io.rafttsdb.node.config.NodeConfig.BackupPolicy;
import io.rafttsdb.node.config.NodeConfig.QueryPolicy;
import io.rafttsdb.node.config.NodeConfig.SecurityFiles;
import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.BlockPolicy;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads a node's configuration: flags override the file, which overrides {@code reference.conf}.
 */
public final class ConfigReader {

  /** The configuration key of each command-line flag. */
  public static final Map<String, String> FLAGS =
      Map.ofEntries(
          Map.entry("--web.listen-address", "http-address"),
          Map.entry("--storage.tsdb.path", "storage.path"),
          Map.entry("--storage.tsdb.min-block-duration", "storage.min-block-duration"),
          Map.entry("--storage.tsdb.retention.time", "storage.retention-time"),
          Map.entry("--storage.tsdb.retention.size", "storage.retention-size"),
          Map.entry("--web.enable-admin-api", "admin-api"),
          Map.entry("--enable-feature", "enable-feature"),
          Map.entry("--query.timeout", "query.timeout"),
          Map.entry("--query.max-samples", "query.max-samples"),
          Map.entry("--query.max-concurrency", "query.max-concurrency"),
          Map.entry("--query.lookback-delta", "query.lookback-delta"));

  private static final Logger log = LoggerFactory.getLogger(ConfigReader.class);

  private static final String ROOT = "raft-tsdb";
  private static final String LEADER_LEASE = "leader-lease";

  /** The files from release 0.4.0's {@code init} set this key to what is now the default. */
  public static final String PROMOTE_ALL = "otlp.promote-all-resource-attributes";

  /** HOCON takes {@code 01} for the number 1, but in these keys it is the text that was typed. */
  private static final List<String> NAMES = List.of("name", "alertmanager.user");

  /** These keys too are read as typed. */
  private static final List<String> PATHS =
      List.of(
          "storage.path",
          "backup.directory",
          "alertmanager.secret-file",
          "alertmanager.authorities",
          "security.certificate",
          "security.private-key",
          "security.node-authorities",
          "security.users");

  private static final Pattern TYPOGRAPHIC_QUOTES =
      Pattern.compile(
          "^[\u201c\u201d\u201e\u2018\u2019\u201a\u00ab\u00bb]|[\u201c\u201d\u201f\u2018\u2019\u00ab\u00bb]$");
  private static final int RAFT_PORT_OFFSET = 1000;

  private final Config config;

  private ConfigReader(Config config) {
    this.config = config;
  }

  /**
   * Reads and validates the configuration. The keys of {@code flags} are those of {@link #FLAGS}.
   */
  public static NodeConfig read(@Nullable Path file, Map<String, String> flags) throws ConfigError {
    return read(file, flags, warning -> log.warn("{}", warning));
  }

  static NodeConfig read(@Nullable Path file, Map<String, String> flags, Consumer<String> warnings)
      throws ConfigError {
    Config reference =
        ConfigFactory.parseResources(ConfigReader.class.getClassLoader(), "reference.conf")
            .resolve();
    Config own = file == null ? ConfigFactory.empty() : ConfigFile.parse(file);
    try {
      own = own.resolve(ConfigDirectory.optionsFor(file));
    } catch (ConfigException e) {
      throw new ConfigError(String.valueOf(e.getMessage()), e);
    }
    if (own.hasPathOrNull(ROOT + "." + LEADER_LEASE)) {
      throw wrong(own.origin().description(), LEADER_LEASE, "no longer exists; remove it", null);
    }
    new ConfigFile.KnownKeys(reference).check("", own.root());
    Config given = flags(flags).withFallback(own);
    refuseTypographicQuotes(given);
    ConfigReader reader = new ConfigReader(given.withFallback(reference).getConfig(ROOT));
    refuseAmbiguousPaths(reader.config, Path.of(""));
    Optional.ofNullable(reader.optional("storage.retention-time", text -> text))
        .flatMap(PrometheusDuration::adviceOnMinutes)
        .ifPresent(advice -> warnings.accept("the retention time " + advice));
    if (!reader.bool(PROMOTE_ALL)) {
      warnings.accept(
          PROMOTE_ALL
              + " = false has no effect; remove it. `raft-tsdb settings"
              + " promote_resource_attributes=...` chooses the attributes");
    }
    return reader.node();
  }

  /** Release 0.1.0 read the path {@code 01} as {@code 1}. A node must not start beside its data. */
  static void refuseAmbiguousPaths(Config config, Path workingDirectory) throws ConfigError {
    for (String key : PATHS) {
      if (config.hasPath(key) && config.getAnyRef(key) instanceof Number number) {
        String typed = config.getString(key);
        if (!typed.equals("" + number) && Files.exists(workingDirectory.resolve("" + number))) {
          throw wrong(
              config.getValue(key).origin().description(),
              key,
              "may mean \""
                  + typed
                  + "\", or \""
                  + number
                  + "\", which exists and which release 0.1.0 used; write the right one in quotes",
              null);
        }
      }
    }
  }

  /** Word processors substitute curly quotes, which HOCON would keep as part of the value. */
  private static void refuseTypographicQuotes(Config config) throws ConfigError {
    for (Map.Entry<String, ConfigValue> entry : config.entrySet()) {
      String text = String.valueOf(entry.getValue().unwrapped());
      if (TYPOGRAPHIC_QUOTES.matcher(text).find()) {
        throw wrong(
            entry.getValue().origin().description(),
            entry.getKey().substring(ROOT.length() + 1),
            "expected straight quotes (\") or none, got " + text,
            null);
      }
    }
  }

  private static Config flags(Map<String, String> flags) {
    Config config = ConfigFactory.empty();
    for (Map.Entry<String, String> flag : new TreeMap<>(flags).entrySet()) {
      String key = FLAGS.get(flag.getKey());
      if (key == null) {
        throw new IllegalArgumentException(
            "no configuration key matches the flag " + flag.getKey());
      }
      ConfigValue value = ConfigValueFactory.fromAnyRef(flag.getValue(), flag.getKey());
      config = config.withValue(ROOT + "." + key, value);
    }
    return config;
  }

  private NodeConfig node() throws ConfigError {
    String name = string(config, "name", "name");
    Address http = value("http-address", Address::parse);
    Address raft =
        config.hasPath("raft-address") ? value("raft-address", Address::parse) : nextTo(http);
    boolean join = bool("join");
    List<MemberAddress> members = members();
    if (join) {
      members = members.stream().filter(member -> member.name().equals(name)).toList();
    }
    boolean isListed = !members.isEmpty();
    if (!isListed) {
      members = List.of(alone(name, http, raft));
      if (!join) {
        raft = reachable(raft); // no member will ever connect to another address
      }
    }
    try {
      return new NodeConfig(
          name,
          http,
          raft,
          join,
          members,
          isListed,
          value("storage.path", ConfigReader::path),
          optional("storage.min-block-duration", PrometheusDuration::parse),
          optional("shards", Integer::valueOf),
          optional("replicas", ShardCounts::parseReplicas),
          settings(),
          blockPolicy(),
          headBytesMax(),
          bytes("storage.snapshot-log-bytes"),
          bytes("storage.free-bytes-margin"),
          // With users, the role admin already guards these routes.
          config.hasPath("admin-api") ? bool("admin-api") : security() != null,
          typed("allowed-origins", config::getStringList, "a list of origins"),
          value("enable-feature", ConfigReader::features),
          value("leader-priority", Integer::parseInt),
          value("zone", text -> text),
          value("group-commit-entries-per-second", Integer::parseInt),
          value(
              "group-commit-wait-max",
              text -> text.equals("0") ? Duration.ZERO : PrometheusDuration.parse(text)),
          bool("self-monitoring.enabled")
              ? value("self-monitoring.interval", PrometheusDuration::parse)
              : null,
          bool("host-metrics"),
          queries(),
          value("query.slow-log-threshold", PrometheusDuration::parse),
          config.hasPath("query.cache-bytes-max")
              ? bytes("query.cache-bytes-max")
              : HeapPlan.queryCacheBytesMaxOf(Runtime.getRuntime().maxMemory()),
          typed("rule_files", config::getStringList, "a list of files"),
          new AlertmanagerAccess(
              optional("alertmanager.user", text -> text),
              optional("alertmanager.secret-file", ConfigReader::readable),
              optional("alertmanager.authorities", ConfigReader::readable)),
          backups(),
          new NodeConfig.HealingPolicy(
              bool("self-healing.enabled"),
              bool("self-healing.empty-directory"),
              value("self-healing.interval", PrometheusDuration::parse)),
          security(),
          issuers());
    } catch (IllegalArgumentException e) {
      throw new ConfigError("configuration: " + e.getMessage(), e);
    }
  }

  private QueryPolicy queries() throws ConfigError {
    return new QueryPolicy(
        value("query.timeout", PrometheusDuration::parse),
        value("query.max-samples", ConfigReader::wholeNumber),
        value("query.max-concurrency", ConfigReader::wholeNumber),
        value("query.lookback-delta", PrometheusDuration::parse),
        bool("query.remote-shards-only"));
  }

  private static long wholeNumber(String text) {
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("expected a whole number, got \"" + text + "\"", e);
    }
  }

  private BackupPolicy backups() throws ConfigError {
    BucketAddress.Server server =
        new BucketAddress.Server(
            optional("backup.s3.endpoint", BucketAddress::parseEndpoint),
            optional("backup.s3.region", text -> text),
            bool("backup.s3.path-style"),
            optional("backup.s3.authorities", ConfigReader::readable),
            optional("backup.s3.encryption", BucketAddress::parseEncryption));
    boolean isBucket =
        config.hasPath("backup.directory") && value("backup.directory", BucketAddress::isUrl);
    return new BackupPolicy(
        isBucket ? null : optional("backup.directory", ConfigReader::path),
        isBucket ? value("backup.directory", url -> BucketAddress.parse(url, server)) : null,
        value("backup.interval", PrometheusDuration::parse),
        value("backup.keep", Integer::parseInt),
        optional("backup.keep-for", PrometheusDuration::parse),
        value("backup.encoding", BackupEncoding::parse),
        bool("backup.api"));
  }

  /** All four files or none: a forgotten one would leave open a node that looks secured. */
  private @Nullable SecurityFiles security() throws ConfigError {
    List<Path> files = new ArrayList<>();
    List<String> missing = new ArrayList<>();
    for (String key : List.of("certificate", "private-key", "node-authorities", "users")) {
      Path file = optional("security." + key, ConfigReader::path);
      if (file == null) {
        missing.add(key);
      } else {
        files.add(file);
      }
    }
    if (files.isEmpty()) {
      return null;
    }
    if (!missing.isEmpty()) {
      throw new ConfigError(
          "configuration: "
              + ROOT
              + ".security has no "
              + String.join(", ", missing)
              + ": expected all four files, or none");
    }
    return new SecurityFiles(files.get(0), files.get(1), files.get(2), files.get(3));
  }

  private List<IssuerConfig> issuers() throws ConfigError {
    String key = IssuersReader.KEY;
    List<? extends Config> issuers = typed(key, config::getConfigList, "a list of objects");
    if (!issuers.isEmpty() && security() == null) {
      String place = config.getValue(key).origin().description();
      throw wrong(place, key, "needs TLS and users: set the four files of security too", null);
    }
    return IssuersReader.read(issuers);
  }

  /** Only the settings that the configuration names; the cluster keeps the others. */
  private SettingsChange settings() throws ConfigError {
    Duration window = optional("storage.out-of-order-window", PrometheusDuration::parse);
    Duration time = optional("storage.retention-time", PrometheusDuration::parse);
    return SettingsChange.NONE
        .and(Settings.OUT_OF_ORDER_WINDOW, window == null ? null : window.toMillis())
        .and(Settings.RETENTION_TIME, time == null ? null : time.toMillis())
        .and(Settings.RETENTION_SIZE, optional("storage.retention-size", PrometheusSize::parse))
        .and(Settings.RANGE_FACTOR, optional("storage.block-range-factor", Integer::parseInt))
        .and(Settings.BLOCK_ENCODING, optional("storage.block-encoding", BlockEncoding::parse));
  }

  private BlockPolicy blockPolicy() throws ConfigError {
    return new BlockPolicy(bytes("storage.background-bytes-per-second"), 1);
  }

  /**
   * Checks at start-up a file that is first needed much later, when a failure would go unnoticed.
   */
  static Path readable(String text) {
    Path file = path(text);
    if (!Files.isReadable(file) || Files.isDirectory(file)) {
      throw new IllegalArgumentException("expected a file that this node can read, got " + file);
    }
    return file;
  }

  /**
   * Expands a leading {@code ~}, since paths in files and in {@code --flag=~/x} bypass the shell.
   */
  private static Path path(String text) {
    if (!text.startsWith("~")) {
      return Path.of(text);
    }
    if (text.length() > 1 && text.charAt(1) != '/') {
      throw new IllegalArgumentException(
          "expected a path, got \"" + text + "\": write another user's directory in full");
    }
    return Path.of(System.getProperty("user.home") + text.substring(1));
  }

  /** Parses comma-separated names; a blank string means none. */
  private static Set<Feature> features(String names) {
    Set<Feature> features = EnumSet.noneOf(Feature.class);
    for (String name : names.isBlank() ? new String[0] : names.split(",", -1)) {
      features.add(
          Feature.of(name.strip())
              .orElseThrow(() ->
                  new IllegalArgumentException(
                      "unknown feature \"" + name + "\", expected one of: " + Feature.words())));
    }
    return features;
  }

  private Address nextTo(Address http) throws ConfigError {
    try {
      return http.withPort(http.port() + RAFT_PORT_OFFSET);
    } catch (IllegalArgumentException e) {
      throw wrong(
          "http-address",
          "raft-address is not set, and its default is invalid: " + e.getMessage(),
          e);
    }
  }

  /** The only member of a single-node cluster; wildcard addresses become loopback. */
  private MemberAddress alone(String name, Address http, Address raft) throws ConfigError {
    try {
      return new MemberAddress(name, reachable(http), reachable(raft));
    } catch (IllegalArgumentException e) {
      throw wrong("name", String.valueOf(e.getMessage()), e);
    }
  }

  private static Address reachable(Address bound) {
    return bound.isWildcard() ? new Address("127.0.0.1", bound.port()) : bound;
  }

  private List<MemberAddress> members() throws ConfigError {
    List<? extends Config> configs =
        typed("members", config::getConfigList, "a list of { name, http, raft }");
    List<MemberAddress> members = new ArrayList<>();
    for (int i = 0; i < configs.size(); i++) {
      members.add(member(configs.get(i), "members[" + i + "]"));
    }
    return members;
  }

  private static MemberAddress member(Config member, String place) throws ConfigError {
    for (String key : List.of("name", "http", "raft")) {
      if (!member.hasPath(key)) {
        throw wrong(member.origin().description(), place + "." + key, "is missing", null);
      }
    }
    try {
      return new MemberAddress(
          string(member, "name", place + ".name"),
          Address.parse(string(member, "http", place + ".http")),
          Address.parse(string(member, "raft", place + ".raft")));
    } catch (IllegalArgumentException e) {
      throw wrong(member.origin().description(), place, String.valueOf(e.getMessage()), e);
    }
  }

  private long headBytesMax() throws ConfigError {
    if (!config.hasPath("storage.head-bytes-max")) {
      long fit = HeapPlan.headBytesMaxOf(Runtime.getRuntime().maxMemory());
      return Math.max(NodeConfig.HEAD_BYTES_MIN, fit);
    }
    return bytes("storage.head-bytes-max");
  }

  /** A number without a unit is in bytes. */
  private long bytes(String key) throws ConfigError {
    return value(
        key, text -> text.matches("\\d{1,18}") ? Long.parseLong(text) : PrometheusSize.parse(text));
  }

  private boolean bool(String key) throws ConfigError {
    return value(
        key,
        text ->
            switch (text.toLowerCase(Locale.ROOT)) {
              case "true", "yes", "on" -> true;
              case "false", "no", "off" -> false;
              default ->
                  throw new IllegalArgumentException(
                      "expected true or false, got \"" + text + "\"");
            });
  }

  /** A value that HOCON itself converts. */
  private <T> T typed(String key, Function<String, T> getter, String expected) throws ConfigError {
    try {
      return getter.apply(key);
    } catch (ConfigException e) {
      throw wrong(key, "expected " + expected + ": " + e.getMessage(), e);
    }
  }

  private <T> @Nullable T optional(String key, Function<String, T> reader) throws ConfigError {
    return config.hasPath(key) ? value(key, reader) : null;
  }

  private <T> T value(String key, Function<String, T> reader) throws ConfigError {
    String text = string(config, key, key);
    try {
      return reader.apply(text);
    } catch (IllegalArgumentException e) {
      throw wrong(key, String.valueOf(e.getMessage()), e);
    }
  }

  private static String string(Config config, String key, String shown) throws ConfigError {
    try {
      ConfigValue value = config.getValue(key);
      if (value.valueType() == ConfigValueType.OBJECT
          || value.valueType() == ConfigValueType.LIST) {
        throw wrong(value.origin().description(), shown, "expected one value", null);
      }
      boolean isText = NAMES.contains(key) || PATHS.contains(key);
      return isText ? config.getString(key) : String.valueOf(value.unwrapped());
    } catch (ConfigException e) {
      throw wrong(config.origin().description(), shown, String.valueOf(e.getMessage()), e);
    }
  }

  private ConfigError wrong(String key, String what, Throwable cause) {
    return wrong(config.getValue(key).origin().description(), key, what, cause);
  }

  static ConfigError wrong(String place, String key, String what, @Nullable Throwable cause) {
    return new ConfigError(place + ": " + ROOT + "." + key + ": " + what, cause);
  }
}
