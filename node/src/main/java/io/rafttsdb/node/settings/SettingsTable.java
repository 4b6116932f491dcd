package io.rafttsdb.node.settings;

import static io.rafttsdb.node.settings.SettingsText.ADDRESSES;
import static io.rafttsdb.node.settings.SettingsText.ADDRESS_OR_EMPTY;
import static io.rafttsdb.node.settings.SettingsText.BYTES;
import static io.rafttsdb.node.settings.SettingsText.COPIES;
import static io.rafttsdb.node.settings.SettingsText.DURATION;
import static io.rafttsdb.node.settings.SettingsText.LABELS;
import static io.rafttsdb.node.settings.SettingsText.LABEL_OR_EMPTY;
import static io.rafttsdb.node.settings.SettingsText.LIMIT;
import static io.rafttsdb.node.settings.SettingsText.MILLISECONDS;
import static io.rafttsdb.node.settings.SettingsText.NO_LIMIT;
import static io.rafttsdb.node.settings.SettingsText.ON_OR_OFF;
import static io.rafttsdb.node.settings.SettingsText.POSITIVE_DURATION;
import static io.rafttsdb.node.settings.SettingsText.RELABELING;
import static io.rafttsdb.node.settings.SettingsText.TRUE_OR_FALSE;
import static io.rafttsdb.node.settings.SettingsText.WAIT_OR_NEVER;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.relabel.RelabelRules;
import io.rafttsdb.node.relabel.StoredRelabeling;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.Setting;
import io.rafttsdb.storage.api.Setting.Form;
import io.rafttsdb.storage.api.SettingValues;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import io.rafttsdb.storage.api.TenantLimit;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All settings that users see, in the order in which they are shown. Those that apply reads come
 * from {@link Settings}, and get here their typed form and their value in a new cluster.
 */
public final class SettingsTable {

  /** A line of the help, and a section of docs/settings.md. It also decides on the store. */
  public enum Topic {
    STORAGE("Storage"),
    LIMITS("Series limits and relabeling"),
    TENANTS("Tenants"),
    PROTOCOLS("Write protocols"),
    PAIRS("HA pairs"),
    /** These are key-values of shard 0. */
    RULES("Rules and alerts"),
    /** These are part of the placement table. */
    PLACEMENT("Placement");

    private final String title;

    Topic(String title) {
      this.title = title;
    }

    public String title() {
      return title;
    }

    /** Whether every shard has these settings in its log. */
    boolean isOfShards() {
      return this != RULES && this != PLACEMENT;
    }
  }

  private record Row(Topic topic, Setting<?> setting) {}

  /** Filled by the definitions below, and never changed afterwards. */
  private static final List<Row> ROWS = new ArrayList<>();

  static {
    add(Topic.STORAGE, Settings.BLOCK_RANGE.typedAs(MILLISECONDS));
    add(Topic.STORAGE, Settings.OUT_OF_ORDER_WINDOW.typedAs(MILLISECONDS).startsAs("0s"));
    add(
        Topic.STORAGE,
        Settings.RETENTION_TIME
            .typedAs(MILLISECONDS.with(NO_LIMIT, Settings.UNLIMITED))
            .startsAs("15d"));
    add(Topic.STORAGE, Settings.RETENTION_SIZE.typedAs(BYTES.with(NO_LIMIT, Settings.UNLIMITED)));
    add(Topic.STORAGE, Settings.RANGE_FACTOR);
    add(Topic.PAIRS, Settings.REPLICA_LABEL.startsAs("__replica__"));
    add(Topic.PAIRS, Settings.CLUSTER_LABEL.startsAs("cluster"));
    add(Topic.PAIRS, Settings.FAILOVER_TIMEOUT.typedAs(MILLISECONDS).startsAs("1m"));
    add(Topic.PAIRS, Settings.CLUSTERS_MAX);
    add(
        Topic.LIMITS,
        Settings.RELABEL_CONFIGS.typedAs(SettingsText::rules, StoredRelabeling::typed));
    add(Topic.LIMITS, Settings.SERIES_MAX.typedAs(LIMIT));
    add(Topic.LIMITS, Settings.SERIES_OF_METRIC_MAX.typedAs(LIMIT));
  }

  public static final Setting<String> BUCKET_LABEL =
      add(
          Topic.PROTOCOLS,
          Setting.of("influx_bucket_label", "", LABEL_OR_EMPTY).startsAs("bucket"));
  public static final Setting<List<String>> PROMOTED_ATTRIBUTES =
      add(
          Topic.PROTOCOLS,
          Setting.of("promote_resource_attributes", "", PromotedAttributes.PROMOTED)
              .typedAs(SettingsList::ofAttributes, SettingsList::typedAttributes)
              .startsAs(PromotedAttributes.WILDCARD));
  public static final Setting<List<String>> IGNORED_ATTRIBUTES =
      add(
          Topic.PROTOCOLS,
          Setting.of(
                  "ignore_resource_attributes",
                  PromotedAttributes.DESCRIPTIVE,
                  PromotedAttributes.IGNORED)
              .typedAs(SettingsList::ofValues, SettingsList::ofValues));
  public static final Setting<Boolean> INSTANCE_FROM_HOST =
      add(
          Topic.PROTOCOLS,
          Setting.of("otlp_instance_from_host", "false", TRUE_OR_FALSE).startsAs("true"));
  public static final Setting<Boolean> DISTINCT_SOURCES =
      add(
          Topic.PROTOCOLS,
          Setting.of(Settings.DISTINCT_SOURCES, "false", TRUE_OR_FALSE).startsAs("true"));
  public static final Setting<Boolean> START_TIME_ZEROS =
      add(Topic.PROTOCOLS, Setting.of("start_time_zeros", "true", TRUE_OR_FALSE));

  static {
    add(Topic.STORAGE, Settings.BLOCK_ENCODING.startsAs("dense"));
    add(
        Topic.STORAGE,
        Settings.RETENTION_FILTER.typedAs(
            new Form<>(RetentionFilterText::parse, RetentionFilterText::format)));
    add(Topic.TENANTS, Settings.TENANT_LABEL);
    add(Topic.TENANTS, TenantLimit.SERIES.common().typedAs(LIMIT));
    add(Topic.TENANTS, TenantLimit.SERIES.overrides().typedAs(SettingsList::ofPairs, text -> text));
    add(Topic.TENANTS, Settings.TENANTS_MAX);
    add(Topic.TENANTS, Settings.TENANT_LABEL_BYTES_MAX);
    add(Topic.TENANTS, Settings.TENANT_EXEMPLARS_MAX);
    add(Topic.TENANTS, TenantLimit.RULES.common().typedAs(LIMIT));
    add(Topic.TENANTS, TenantLimit.SAMPLE_RATE.common().typedAs(LIMIT));
    add(Topic.TENANTS, TenantLimit.QUERY_SAMPLES.common().typedAs(LIMIT));
  }

  static final Setting<Duration> INTERVAL =
      add(Topic.RULES, Setting.of("evaluation_interval", "1m", POSITIVE_DURATION));
  static final Setting<Duration> QUERY_OFFSET =
      add(Topic.RULES, Setting.of("rule_query_offset", "10s", DURATION));
  static final Setting<Duration> CATCH_UP =
      add(Topic.RULES, Setting.of("rules_catch_up", "1h", DURATION));
  public static final Setting<Duration> LOOKBACK =
      add(Topic.RULES, Setting.of("rule_lookback_delta", "5m", POSITIVE_DURATION));
  static final Setting<String> EXTERNAL_URL =
      add(Topic.RULES, Setting.of("external_url", "", ADDRESS_OR_EMPTY));
  public static final Setting<SortedMap<String, String>> EXTERNAL_LABELS =
      add(
          Topic.RULES,
          Setting.of("external_labels", "", LABELS)
              .typedAs(SettingsList::ofPairs, SettingsList::typedPairs));
  public static final Setting<RelabelRules> ALERT_RELABEL_CONFIGS =
      add(
          Topic.RULES,
          Setting.of("alert_relabel_configs", "", RELABELING)
              .typedAs(SettingsText::rules, StoredRelabeling::typed));
  public static final Setting<List<URI>> ALERTMANAGERS =
      add(
          Topic.RULES,
          Setting.of("alertmanagers", "", ADDRESSES)
              .typedAs(SettingsList::ofValues, text -> text.replace(",", ", ")));

  static final Setting<Integer> REPLICAS = add(Topic.PLACEMENT, Setting.of("replicas", "", COPIES));
  static final Setting<Boolean> BALANCE =
      add(Topic.PLACEMENT, Setting.of("balance", "", ON_OR_OFF));
  static final Setting<Optional<Duration>> REPLACE_AFTER =
      add(Topic.PLACEMENT, Setting.of("replace_after", "", WAIT_OR_NEVER));
  static final Setting<Long> MOVE_RATE =
      add(
          Topic.PLACEMENT,
          Setting.of(
              "move_rate",
              "",
              BYTES.checked(bytes -> bytes >= 1L << 20 && bytes <= 16L << 30, "1MB to 16GB")));

  /** The names of the settings that hold relabeling rules. */
  public static final List<String> WITH_RELABELING =
      List.of(ALERT_RELABEL_CONFIGS.name(), Settings.RELABEL_CONFIGS.name());

  private SettingsTable() {}

  private static <T> Setting<T> add(Topic topic, Setting<T> setting) {
    // Only the shards store settings when a cluster begins.
    if (setting.first() != null && !topic.isOfShards()) {
      throw new IllegalStateException(setting + " can't have a first value");
    }
    ROWS.add(new Row(topic, setting));
    return setting;
  }

  static List<Setting<?>> settings(Predicate<Topic> isWanted) {
    return ROWS.stream()
        .filter(row -> isWanted.test(row.topic))
        .<Setting<?>>map(Row::setting)
        .toList();
  }

  /** The names of the settings that can be changed: all but the block range. */
  public static List<String> names(Predicate<Topic> isWanted) {
    return settings(isWanted).stream()
        .map(Setting::name)
        .filter(name -> !name.equals(Settings.BLOCK_RANGE.name()))
        .toList();
  }

  /** The names of those settings in a change that users can set. */
  static List<String> namesIn(SettingsChange change) {
    return Stream.concat(
            names(Topic::isOfShards).stream().filter(change.texts()::containsKey),
            change.texts().keySet().stream().filter(SettingsTable::isOverride).sorted())
        .toList();
  }

  /** Whether the name is that of one tenant's own limit: {@code NAME.TENANT}. */
  static boolean isOverride(String name) {
    return TenantLimit.overriddenBy(name) != null;
  }

  /** The settings of a new cluster whose configuration names none. */
  public static Settings defaults() {
    SettingsChange first = SettingsChange.NONE;
    for (Row row : ROWS) {
      String text = row.setting.first();
      first = text == null ? first : first.andTyped(row.setting, text);
    }
    return first.over(new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0));
  }

  /** The settings of a new cluster. A size limit alone disables the default time limit. */
  public static Settings first(NodeConfig config, long blockRangeMs) {
    return meantBy(config.settings()).over(defaults().with(Settings.BLOCK_RANGE, blockRangeMs));
  }

  /**
   * Stands in for settings that an existing cluster has lost. Its blocks become dense only if the
   * configuration says so, since that can't be undone.
   */
  public static Settings inPlaceOfLost(NodeConfig config, long blockRangeMs) {
    Settings first = first(config, blockRangeMs);
    return config.settings().get(Settings.BLOCK_ENCODING) == null
        ? first.with(BlockEncoding.PROMETHEUS)
        : first;
  }

  /** As in Prometheus, a configuration with a retention size and no time means no limit on time. */
  static SettingsChange meantBy(SettingsChange named) {
    return named.get(Settings.RETENTION_SIZE) != null && named.get(Settings.RETENTION_TIME) == null
        ? named.and(Settings.RETENTION_TIME, Settings.UNLIMITED)
        : named;
  }

  /**
   * The overrides of series are shown only in their list. Otherwise a program that edits the list
   * and sends all settings back would have its change undone.
   */
  public static Map<String, String> texts(Settings settings) {
    Map<String, String> texts = print(Topic::isOfShards, settings.values());
    for (TenantLimit limit : EnumSet.complementOf(EnumSet.of(TenantLimit.SERIES))) {
      new TreeMap<>(settings.get(limit.overrides()))
          .forEach((tenant, max) -> texts.put(limit.settingOf(tenant), LIMIT.printer().apply(max)));
    }
    return texts;
  }

  public static Map<String, String> texts(RuleSettings settings) {
    return print(Topic.RULES::equals, settings.values());
  }

  public static Map<String, String> texts(Placement table) {
    return print(Topic.PLACEMENT::equals, PlacementSettings.in(table));
  }

  private static Map<String, String> print(Predicate<Topic> isWanted, SettingValues values) {
    Map<String, String> texts = new LinkedHashMap<>();
    settings(isWanted).forEach(each -> texts.put(each.name(), values.typed(each)));
    return texts;
  }

  /** Parses those of the typed texts that belong to some topics of the shards. */
  static SettingsChange change(Predicate<Topic> isWanted, Map<String, String> texts) {
    SettingsChange change = SettingsChange.NONE;
    for (Setting<?> each : settings(isWanted)) {
      String text = texts.get(each.name());
      change = text == null ? change : change.andTyped(each, text);
    }
    return change;
  }

  /** Reads back the printed settings of the storage, and ignores the others. */
  public static Settings ofBlocks(Map<String, String> texts) {
    return change(Topic.STORAGE::equals, texts)
        .over(new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0));
  }

  /** The settings in a backup: as they are shown, or stored if only that says how to read them. */
  public static Map<String, String> toSave(@Nullable Settings settings, RuleSettings rules) {
    Map<String, String> texts = new LinkedHashMap<>();
    if (settings != null) {
      texts.putAll(texts(settings));
      Stream.of(Settings.RELABEL_CONFIGS, PROMOTED_ATTRIBUTES)
          .forEach(each -> texts.put(each.name(), settings.values().stored(each)));
    }
    texts.putAll(texts(rules));
    Stream.of(ALERT_RELABEL_CONFIGS, EXTERNAL_LABELS)
        .forEach(each -> texts.put(each.name(), rules.values().stored(each)));
    return texts;
  }

  /** Turns a backup's settings into what the API must be given for them to mean the same. */
  public static Map<String, String> toSetAgain(Map<String, String> saved) {
    Map<String, String> texts = new LinkedHashMap<>(saved);
    for (String name : WITH_RELABELING) {
      texts.computeIfPresent(name, (_, stored) -> StoredRelabeling.toSetAgain(stored));
    }
    // A cluster from before dense blocks must not get them by a restore.
    texts.putIfAbsent(Settings.BLOCK_ENCODING.name(), BlockEncoding.PROMETHEUS.toString());
    texts.computeIfPresent(EXTERNAL_LABELS.name(), (_, stored) -> SettingsList.typedPairs(stored));
    texts.computeIfPresent(
        PROMOTED_ATTRIBUTES.name(), (_, stored) -> SettingsList.typedAttributes(stored));
    // The series of a backup without these settings must go on under the names that they have.
    print(Topic.PROTOCOLS::equals, SettingValues.NONE).forEach(texts::putIfAbsent);
    return texts;
  }

  /** A line for each of these settings with its old and new value. */
  public static List<String> differences(
      Collection<String> names, Map<String, String> before, Map<String, String> after) {
    return names.stream()
        .map(name -> {
          String old = shown(textOf(name, before));
          String now = shown(textOf(name, after));
          return name + (old.equals(now) ? " stays " : " changed from " + old + " to ") + now;
        })
        .toList();
  }

  /** A valid value as a node shows it once it is set, so that equal values have equal texts. */
  static String canonical(String name, String typed) {
    if (isOverride(name)) {
      return typed.isEmpty() ? "" : LIMIT.printer().apply(LIMIT.parser().apply(typed));
    }
    Setting<?> setting =
        settings(_ -> true).stream()
            .filter(each -> each.name().equals(name))
            .findAny()
            .orElseThrow();
    return SettingValues.NONE.with(Map.of(name, setting.parse(typed))).typed(setting);
  }

  /** One of the settings that a node shows; empty for an override that it does not have. */
  public static String textOf(String name, Map<String, String> texts) {
    if (TenantLimit.overriddenBy(name) != TenantLimit.SERIES) {
      return texts.getOrDefault(name, "");
    }
    return SettingsList.storedItems(texts.getOrDefault(TenantLimit.SERIES.overrides().name(), ""))
        .stream()
        .map(item -> item.split("=", 2))
        .filter(pair -> name.equals(TenantLimit.SERIES.settingOf(pair[0])))
        .map(pair -> pair[1])
        .findAny()
        .orElse("");
  }

  /** Keeps a value on one line. */
  public static String shown(String value) {
    return value.matches("[\\w.]+")
        ? value
        : '"' + new String(JsonStringEncoder.getInstance().quoteAsString(value)) + '"';
  }
}
