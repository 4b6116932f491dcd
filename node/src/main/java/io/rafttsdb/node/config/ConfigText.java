package io.rafttsdb.node.config;

import io.rafttsdb.node.config.NodeConfig.AlertmanagerAccess;
import io.rafttsdb.node.config.NodeConfig.BackupPolicy;
import io.rafttsdb.node.config.NodeConfig.MemberAddress;
import io.rafttsdb.node.config.NodeConfig.SecurityFiles;
import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.storage.model.Settings;
import io.rafttsdb.storage.model.Settings.SettingsChange;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Formats a node's configuration for display. */
public final class ConfigText {

  /** Strings that need no quotes in YAML. */
  private static final Pattern PLAIN = Pattern.compile("[a-z][a-zA-Z0-9_./-]*|[0-9]+[a-zA-Z]*");

  private static final String NOTHING = "null";

  private ConfigText() {}

  /** The effective value of each key of {@code reference.conf}, except the members. */
  static Map<String, String> of(NodeConfig config) {
    Map<String, String> texts = new LinkedHashMap<>();
    texts.put("name", config.name());
    texts.put("http-address", config.httpBind().toString());
    texts.put("raft-address", config.raftBind().toString());
    texts.put("join", Boolean.toString(config.join()));
    texts.put("shards", orNothing(config.shards(), String::valueOf));
    texts.put("admin-api", Boolean.toString(config.adminApi()));
    texts.put("leader-priority", Integer.toString(config.leaderPriority()));
    texts.put("leader-lease", Boolean.toString(config.leaderLease()));
    texts.put(
        "enable-feature",
        config.features().stream().map(Feature::word).sorted().collect(Collectors.joining(",")));
    SecurityFiles security = config.security();
    texts.put("security.certificate", file(security, SecurityFiles::certificate));
    texts.put("security.private-key", file(security, SecurityFiles::privateKey));
    texts.put("security.node-authorities", file(security, SecurityFiles::nodeAuthorities));
    texts.put("security.users", file(security, SecurityFiles::users));
    texts.put("storage.path", config.storagePath().toString());
    texts.put(
        "storage.min-block-duration", orNothing(config.blockRange(), PrometheusDuration::format));
    SettingsChange settings = config.settings();
    texts.put(
        "storage.retention-time", orNothing(settings.retentionMs(), ConfigText::milliseconds));
    texts.put(
        "storage.retention-size", orNothing(settings.retentionBytes(), PrometheusSize::format));
    texts.put(
        "storage.out-of-order-window",
        orNothing(settings.outOfOrderWindowMs(), ConfigText::milliseconds));
    texts.put("storage.block-range-factor", orNothing(settings.rangeFactor(), String::valueOf));
    texts.put(
        "storage.background-bytes-per-second",
        Long.toString(config.blockPolicy().bytesPerSecond()));
    texts.put("storage.head-bytes-max", Long.toString(config.headBytesMax()));
    texts.put("storage.snapshot-log-bytes", Long.toString(config.snapshotLogBytes()));
    texts.put("storage.free-bytes-margin", Long.toString(config.freeBytesMargin()));
    texts.put("query.slow-log-threshold", PrometheusDuration.format(config.slowQueryThreshold()));
    texts.put("query.cache-bytes-max", Long.toString(config.queryCacheBytesMax()));
    texts.put("rule_files", String.join(", ", config.ruleFiles()));
    AlertmanagerAccess alertmanagers = config.alertmanagers();
    texts.put("alertmanager.user", orNothing(alertmanagers.user(), user -> user));
    texts.put("alertmanager.secret-file", orNothing(alertmanagers.secretFile(), Path::toString));
    texts.put("alertmanager.authorities", orNothing(alertmanagers.authorities(), Path::toString));
    BackupPolicy backups = config.backups();
    texts.put("backup.directory", orNothing(backups.directory(), Path::toString));
    texts.put("backup.interval", PrometheusDuration.format(backups.interval()));
    texts.put("backup.keep", Integer.toString(backups.keep()));
    texts.put("backup.keep-for", orNothing(backups.keepFor(), PrometheusDuration::format));
    Duration interval = config.selfMonitoringInterval();
    texts.put("self-monitoring.enabled", Boolean.toString(interval != null));
    texts.put("self-monitoring.interval", orNothing(interval, PrometheusDuration::format));
    return texts;
  }

  private static String file(
      @Nullable SecurityFiles security, Function<SecurityFiles, Path> which) {
    return orNothing(security, files -> which.apply(files).toString());
  }

  private static <T> String orNothing(@Nullable T value, Function<? super T, String> writer) {
    return value == null ? NOTHING : writer.apply(value);
  }

  private static String milliseconds(long ms) {
    return PrometheusDuration.format(Duration.ofMillis(ms));
  }

  /** The configuration as YAML, with the cluster's settings if the node already knows them. */
  public static String yaml(NodeConfig config, @Nullable Settings settings) {
    StringBuilder yaml = new StringBuilder("raft-tsdb:\n");
    String object = "";
    for (Map.Entry<String, String> entry : of(config).entrySet()) {
      String key = entry.getKey();
      int dot = key.indexOf('.');
      String within = dot < 0 ? "" : key.substring(0, dot);
      if (!within.isEmpty() && !within.equals(object)) {
        yaml.append("  ").append(within).append(":\n");
      }
      object = within;
      yaml.append(within.isEmpty() ? "  " : "    ").append(key.substring(dot + 1));
      yaml.append(": ").append(scalar(entry.getValue())).append('\n');
    }
    yaml.append("  members:\n");
    for (MemberAddress member : config.members()) {
      yaml.append("  - name: ").append(scalar(member.name())).append('\n');
      yaml.append("    http: ").append(scalar(member.http().toString())).append('\n');
      yaml.append("    raft: ").append(scalar(member.raft().toString())).append('\n');
    }
    if (settings != null) {
      yaml.append("cluster-settings:\n");
      SettingsText.of(settings)
          .forEach((name, value) ->
              yaml.append("  ").append(name).append(": ").append(scalar(value)).append('\n'));
    }
    return yaml.toString();
  }

  private static String scalar(String text) {
    if (PLAIN.matcher(text).matches()) {
      return text;
    }
    return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }

  /** The effective values of the server flags that map to keys, by name without the dashes. */
  public static Map<String, String> flags(NodeConfig config, @Nullable Settings settings) {
    Map<String, String> texts = of(config);
    Map<String, String> flags = new TreeMap<>();
    ConfigReader.FLAGS.forEach(
        (flag, key) -> flags.put(flag.substring("--".length()), texts.getOrDefault(key, "")));
    Settings present = settings == null ? config.firstSettings(blockRangeMs(config)) : settings;
    flags.put("storage.tsdb.min-block-duration", milliseconds(present.blockRangeMs()));
    flags.put("storage.tsdb.retention.time", retentionTime(present, "0s"));
    flags.put("storage.tsdb.retention.size", retentionSize(present, "0B"));
    return flags;
  }

  private static long blockRangeMs(NodeConfig config) {
    Duration range = config.blockRange();
    return range == null ? Settings.BLOCK_RANGE_DEFAULT_MS : range.toMillis();
  }

  /** The retention, such as {@code 15d or 10GB}; empty if it is unlimited. */
  public static String retention(Settings settings) {
    String time = retentionTime(settings, "");
    String size = retentionSize(settings, "");
    return time + (time.isEmpty() || size.isEmpty() ? "" : " or ") + size;
  }

  private static String retentionTime(Settings settings, String unlimited) {
    return settings.retentionMs() == Settings.UNLIMITED
        ? unlimited
        : milliseconds(settings.retentionMs());
  }

  private static String retentionSize(Settings settings, String unlimited) {
    return settings.retentionBytes() == Settings.UNLIMITED
        ? unlimited
        : PrometheusSize.format(settings.retentionBytes());
  }

  /**
   * Sizes in Prometheus's notation, {@code 512MB}, where both KB and KiB are 1,024 bytes. All sizes
   * in the configuration use it. Also accepts {@code 64mb}, {@code 1.5 GiB} and {@code 2G}.
   */
  public static final class PrometheusSize {

    private static final Pattern FORM =
        Pattern.compile(
            "(?<count>\\d{1,18}(?:\\.\\d{1,9})?)\\s*"
                + "(?:(?<unit>[KMGTPE])I?B?|B|(?<word>KILO|MEGA|GIGA|TERA|PETA|EXA|[KMGTPE]I?BI)?BYTES?)");

    private static final List<String> UNITS = List.of("", "K", "M", "G", "T", "P", "E");
    private static final int UNIT_BITS = 10;

    private PrometheusSize() {}

    /** Parses a number and a unit; the size must be below 8 EB. */
    public static long parse(String text) {
      Matcher matcher = FORM.matcher(text.strip().toUpperCase(Locale.ROOT));
      if (!matcher.matches()) {
        throw new IllegalArgumentException(
            "\"" + text + "\" is not a size, expected one as 512MB or 20GB");
      }
      String unit = matcher.group("unit") == null ? matcher.group("word") : matcher.group("unit");
      int shift = unit == null ? 0 : UNITS.indexOf(unit.substring(0, 1)) * UNIT_BITS;
      BigDecimal bytes =
          new BigDecimal(matcher.group("count")).multiply(new BigDecimal(1L << shift));
      if (bytes.compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) > 0) {
        throw new IllegalArgumentException("\"" + text + "\" is too large a size");
      }
      return bytes.longValue();
    }

    /** The shortest text that {@link #parse} reads as this size. */
    public static String format(long bytes) {
      int unit = 0;
      long count = bytes;
      while (count != 0 && count % (1 << UNIT_BITS) == 0 && unit < UNITS.size() - 1) {
        count >>= UNIT_BITS;
        unit++;
      }
      return count + UNITS.get(unit) + "B";
    }
  }
}
