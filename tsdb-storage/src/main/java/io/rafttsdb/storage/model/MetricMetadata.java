package io.rafttsdb.storage.model;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;

/** Metadata of a metric family, named without its series' suffixes. The texts may be empty. */
public record MetricMetadata(String family, MetricType type, String help, String unit) {

  /** Memory accounted in addition to the texts. */
  private static final int FIXED_BYTES = 128;

  /** Between a tenant and the family's name. No tenant's name has it. */
  private static final char TENANT_END = 0x1f;

  public MetricMetadata {
    Texts.checkEncodable(family, "the name of a metric family");
    Texts.checkEncodable(help, "a help text");
    Texts.checkEncodable(unit, "a unit");
  }

  /** What the stored families of a tenant begin with. */
  public static String prefixOf(String tenant) {
    return tenant + TENANT_END;
  }

  /** Empty if it is no tenant's. */
  public String tenant() {
    return tenantOf(family);
  }

  /** Of a stored name; empty if it is no tenant's. */
  public static String tenantOf(String family) {
    return family.substring(0, Math.max(0, family.indexOf(TENANT_END)));
  }

  /** A stored name as its tenant has sent it. */
  public static String withoutTenant(String family) {
    int end = family.indexOf(TENANT_END);
    return end <= 0 ? family : family.substring(end + 1);
  }

  public MetricMetadata withoutTenant() {
    return tenant().isEmpty() ? this : new MetricMetadata(withoutTenant(family), type, help, unit);
  }

  /** Under the name that is stored for a tenant, which is empty for none. */
  public MetricMetadata withTenant(String tenant) {
    return tenant.isEmpty()
        ? this
        : new MetricMetadata(prefixOf(tenant) + family, type, help, unit);
  }

  public int bytes() {
    return FIXED_BYTES + utf8Bytes(family) + utf8Bytes(help) + utf8Bytes(unit);
  }

  private static int utf8Bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }

  /** The type of a metric family, numbered as in remote write. */
  public enum MetricType {
    UNKNOWN(0),
    COUNTER(1),
    GAUGE(2),
    HISTOGRAM(3),
    GAUGEHISTOGRAM(4),
    SUMMARY(5),
    INFO(6),
    STATESET(7);

    private final int number;
    private final String text = name().toLowerCase(Locale.ROOT);

    MetricType(int number) {
      this.number = number;
    }

    /** Looks up a type by the number used in messages, log entries and images. */
    public static MetricType of(int number) {
      for (MetricType type : values()) {
        if (type.number == number) {
          return type;
        }
      }
      throw new IllegalArgumentException("invalid metric type " + number + ", expected 0 to 7");
    }

    /** Like {@link #of} for untrusted input: an invalid number gives {@link #UNKNOWN}. */
    public static MetricType orUnknown(long number) {
      return number < 0 || number >= values().length ? UNKNOWN : of((int) number);
    }

    public int number() {
      return number;
    }

    public String text() {
      return text;
    }
  }

  /** The metadata of metric families, sorted bytewise, as of one log entry. */
  public record SelectedMetadata(long index, List<MetricMetadata> families) {
    public SelectedMetadata {
      families = List.copyOf(families);
    }
  }
}
