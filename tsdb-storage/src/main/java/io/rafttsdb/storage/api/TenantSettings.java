package io.rafttsdb.storage.api;

import io.rafttsdb.storage.model.Labels;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Who shares the cluster, and how much each may store; part of {@link IngestSettings} since {@link
 * ClusterVersions#TENANTS}.
 *
 * @param label whose values are the tenants; empty if there are none
 * @param seriesMax limit on the series of a tenant in the Head; 0 for none
 * @param overrides that limit for some tenants, by name
 * @param tenantsMax limit on the tenants with series in a shard's Head
 * @param labelBytesMax limit on the names and values of a tenant's series
 * @param exemplarsMax how many exemplars a tenant keeps
 */
public record TenantSettings(
    String label,
    long seriesMax,
    Map<String, Long> overrides,
    int tenantsMax,
    int labelBytesMax,
    int exemplarsMax) {

  public static final String LABEL = "tenant_label";
  public static final String SERIES_MAX = "max_series_per_tenant";
  public static final String OVERRIDES = "max_series_overrides";
  public static final String TENANTS_MAX = "max_tenants";
  public static final String LABEL_BYTES_MAX = "max_tenant_label_bytes";
  public static final String EXEMPLARS_MAX = "max_exemplars_per_tenant";

  /** Names the tenant in a node's own metrics, which stay the operator's. */
  public static final String METRIC_LABEL = "tenant_name";

  /** The highest value of {@link #tenantsMax}. */
  public static final int COUNT_MAX = 5_000;

  /** The exemplars of all shards and tenants, like Prometheus's storage.exemplars.max_exemplars. */
  public static final int ALL_EXEMPLARS_MAX = 100_000;

  public static final String NAME_FORM = "1 to 128 letters, digits, '-', '_' and '.'";

  private static final int LABEL_BYTES_MIN = 512;
  private static final String NO_LIMIT = "none";
  private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9_.-]{1,128}");

  /**
   * Without labels that have another meaning, and the words of someone who takes the setting for a
   * switch.
   */
  private static final Pattern LABEL_NAME =
      Pattern.compile(
          "(?!__|(le|quantile|job|instance|"
              + METRIC_LABEL
              + "|true|false|on|off|none)$)[a-zA-Z_][a-zA-Z0-9_]{0,62}");

  public static final TenantSettings NONE =
      new TenantSettings("", 0, Map.of(), 1_000, 8 << 10, 10_000);

  public TenantSettings {
    overrides = Map.copyOf(overrides);
    check(
        label.isEmpty() || LABEL_NAME.matcher(label).matches(),
        LABEL,
        "a label name without another meaning, such as tenant",
        label);
    check(seriesMax >= 0, SERIES_MAX, "0 or more", seriesMax);
    check(
        overrides.size() <= COUNT_MAX,
        OVERRIDES,
        "at most " + COUNT_MAX + " tenants",
        overrides.size());
    check(tenantsMax >= 1 && tenantsMax <= COUNT_MAX, TENANTS_MAX, "1 to " + COUNT_MAX, tenantsMax);
    check(
        labelBytesMax >= LABEL_BYTES_MIN,
        LABEL_BYTES_MAX,
        LABEL_BYTES_MIN + " or more",
        labelBytesMax);
    check(
        exemplarsMax >= 1 && exemplarsMax <= ALL_EXEMPLARS_MAX,
        EXEMPLARS_MAX,
        "1 to " + ALL_EXEMPLARS_MAX,
        exemplarsMax);
  }

  private static void check(boolean isRight, String setting, String expected, Object got) {
    if (!isRight) {
      throw new IllegalArgumentException(
          setting + ": expected " + expected + ", got \"" + got + "\"");
    }
  }

  /** {@link #NONE} while the settings are unknown. */
  public static TenantSettings in(@Nullable Settings settings) {
    return settings == null ? NONE : settings.ingest().tenants();
  }

  /** See {@link #NAME_FORM}. */
  public static boolean isName(String tenant) {
    return NAME.matcher(tenant).matches();
  }

  /**
   * Gives a series to a tenant. Another value that it has for the label is kept as Prometheus keeps
   * it in a scrape, or series that differ only in it would merge.
   */
  public static Labels withTenant(Labels sent, String label, String tenant) {
    String value = sent.get(label);
    Labels.Builder labels = sent.toBuilder().set(label, tenant);
    if (!value.isEmpty() && !value.equals(tenant)) {
      String name = label;
      do {
        name = "exported_" + name;
      } while (sent.has(name));
      labels.set(name, value);
    }
    return labels.build();
  }

  public boolean isOn() {
    return !label.isEmpty();
  }

  /**
   * The tenant that can read a series, or empty. Only the operator can store a value that is no
   * name.
   */
  public String tenantOf(Labels series) {
    if (!isOn()) {
      return "";
    }
    String value = series.get(label);
    return isName(value) ? value : "";
  }

  /** 0 if the tenant has no limit. */
  public long seriesMaxOf(String tenant) {
    return overrides.getOrDefault(tenant, seriesMax);
  }

  /** As users give and see them. */
  public String overridesText() {
    return new TreeMap<>(overrides)
        .entrySet().stream()
            .map(each ->
                each.getKey()
                    + "="
                    + (each.getValue() == 0 ? NO_LIMIT : each.getValue().toString()))
            .collect(Collectors.joining(","));
  }

  Map<String, String> texts() {
    return Map.of(
        LABEL,
        label,
        SERIES_MAX,
        Long.toString(seriesMax),
        OVERRIDES,
        overridesText(),
        TENANTS_MAX,
        Integer.toString(tenantsMax),
        LABEL_BYTES_MAX,
        Integer.toString(labelBytesMax),
        EXEMPLARS_MAX,
        Integer.toString(exemplarsMax));
  }

  /** Leaves out default values, so that old and new members store the same bytes. */
  void addTo(Labels.Builder stored) {
    Map<String, String> changed = new TreeMap<>(texts());
    changed.entrySet().removeAll(NONE.texts().entrySet());
    changed.forEach(stored::set);
  }

  /** Parses the texts by name; an empty one stands for the default. */
  static TenantSettings of(UnaryOperator<String> stored) {
    UnaryOperator<String> texts =
        name ->
            stored.apply(name).isEmpty() ? NONE.texts().getOrDefault(name, "") : stored.apply(name);
    return new TenantSettings(
        texts.apply(LABEL),
        Long.parseLong(texts.apply(SERIES_MAX)),
        parseOverrides(texts.apply(OVERRIDES)),
        Integer.parseInt(texts.apply(TENANTS_MAX)),
        Integer.parseInt(texts.apply(LABEL_BYTES_MAX)),
        Integer.parseInt(texts.apply(EXEMPLARS_MAX)));
  }

  private static Map<String, Long> parseOverrides(String text) {
    Map<String, Long> limits = new HashMap<>();
    for (String each : text.isBlank() ? new String[0] : text.split(",", -1)) {
      String[] pair = each.strip().split("=", 2);
      check(
          pair.length == 2
              && isName(pair[0])
              && pair[1].matches("\\d{1,18}|" + NO_LIMIT)
              && !limits.containsKey(pair[0]),
          OVERRIDES,
          "each tenant once, as in shop=500000,blog=none",
          each);
      limits.put(pair[0], pair[1].equals(NO_LIMIT) ? 0 : Long.parseLong(pair[1]));
    }
    return limits;
  }
}
