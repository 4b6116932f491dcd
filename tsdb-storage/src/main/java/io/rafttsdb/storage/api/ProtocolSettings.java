package io.rafttsdb.storage.api;

import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Texts;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * How the write protocols are translated to series; part of {@link IngestSettings} since {@link
 * ClusterVersions#SENDERS}.
 *
 * @param bucketLabel the label for the InfluxDB bucket or database of a write; empty for none
 * @param promotedAttributes OTLP resource attributes that become labels of all its series
 * @param instanceFromHost whether an OTLP resource without a service instance gets its {@code
 *     instance} label from its pod or host
 * @param startTimeZeros whether the start time of a counter is stored as a sample of 0
 */
public record ProtocolSettings(
    String bucketLabel,
    List<String> promotedAttributes,
    boolean instanceFromHost,
    boolean startTimeZeros) {

  public static final String BUCKET_LABEL = "influx_bucket_label";
  public static final String PROMOTED_ATTRIBUTES = "promote_resource_attributes";
  public static final String INSTANCE_FROM_HOST = "otlp_instance_from_host";
  public static final String START_TIME_ZEROS = "start_time_zeros";

  public static final List<String> NAMES =
      List.of(BUCKET_LABEL, PROMOTED_ATTRIBUTES, INSTANCE_FROM_HOST, START_TIME_ZEROS);

  private static final int PROMOTED_MAX = 100;
  private static final int NAME_LENGTH_MAX = 256;

  /** Without the words of someone who takes the setting for a switch. */
  private static final Pattern LABEL_NAME =
      Pattern.compile("(?!__|(true|false|on|off|none)$)[a-zA-Z_][a-zA-Z0-9_]*");

  /** Without the characters of a list that was pasted from YAML. */
  private static final Pattern ATTRIBUTE_NAME = Pattern.compile("[^,\\s\\[\\]\"']+");

  /** What releases without these settings do, so that an upgrade renames no series. */
  public static final ProtocolSettings LEGACY = new ProtocolSettings("", List.of(), false, true);

  /** For new clusters. The attributes tell apart sources with the same pod or host, or none. */
  public static final ProtocolSettings DEFAULT =
      new ProtocolSettings(
          "bucket",
          List.of(
              "k8s.cluster.name",
              "k8s.namespace.name",
              "k8s.container.name",
              "k8s.volume.name",
              "container.name",
              "k8s.deployment.name",
              "k8s.replicaset.name",
              "k8s.statefulset.name",
              "k8s.daemonset.name",
              "k8s.job.name",
              "k8s.cronjob.name",
              "k8s.hpa.name"),
          true,
          true);

  public ProtocolSettings {
    promotedAttributes = List.copyOf(promotedAttributes);
    if (!bucketLabel.isEmpty() && !isName(bucketLabel, LABEL_NAME)) {
      throw invalid(
          BUCKET_LABEL, "a label name such as bucket, or an empty value for no label", bucketLabel);
    }
    if (promotedAttributes.size() > PROMOTED_MAX) {
      throw invalid(
          PROMOTED_ATTRIBUTES, "at most " + PROMOTED_MAX + " names", promotedAttributes.size());
    }
    for (String name : promotedAttributes) {
      Texts.checkEncodable(name, PROMOTED_ATTRIBUTES);
      if (!isName(name, ATTRIBUTE_NAME)) {
        throw invalid(
            PROMOTED_ATTRIBUTES,
            "comma-separated attribute names of up to " + NAME_LENGTH_MAX + " characters",
            name);
      }
    }
  }

  private static boolean isName(String text, Pattern form) {
    return text.length() <= NAME_LENGTH_MAX && form.matcher(text).matches();
  }

  private static IllegalArgumentException invalid(String setting, String expected, Object got) {
    return new IllegalArgumentException(
        setting + ": expected " + expected + ", got \"" + got + "\"");
  }

  /** The values by name, as users give and see them. */
  public Map<String, String> texts() {
    Map<String, String> texts = new LinkedHashMap<>();
    texts.put(BUCKET_LABEL, bucketLabel);
    texts.put(PROMOTED_ATTRIBUTES, String.join(",", promotedAttributes));
    texts.put(INSTANCE_FROM_HOST, Boolean.toString(instanceFromHost));
    texts.put(START_TIME_ZEROS, Boolean.toString(startTimeZeros));
    return texts;
  }

  /** Leaves out {@link #LEGACY} values, so that old and new members store the same bytes. */
  void addTo(Labels.Builder stored) {
    Map<String, String> changed = texts();
    changed.entrySet().removeAll(LEGACY.texts().entrySet());
    changed.forEach(stored::set);
  }

  /** Parses the texts by name; an empty one stands for the {@link #LEGACY} value. */
  static ProtocolSettings of(UnaryOperator<String> texts) {
    return new ProtocolSettings(
        texts.apply(BUCKET_LABEL),
        Stream.of(texts.apply(PROMOTED_ATTRIBUTES).split(",", -1))
            .map(String::strip)
            .filter(name -> !name.isEmpty())
            .distinct()
            .toList(),
        texts.apply(INSTANCE_FROM_HOST).equals("true"),
        !texts.apply(START_TIME_ZEROS).equals("false"));
  }
}
