package io.rafttsdb.storage.api;

import io.rafttsdb.storage.model.Texts;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Which attributes of an OTLP resource become labels of all its series.
 *
 * @param isAll whether all do that are not ignored; false before {@link ClusterVersions#OTLP}
 * @param names these do in any case. They are literal, also a {@code *} of an earlier release
 * @param ignored attributes that only describe; a {@code *} at the end stands for any rest
 */
public record PromotedAttributes(boolean isAll, List<String> names, List<String> ignored) {

  public static final String WILDCARD = "*";

  /** {@link #isAll} in a stored list. Releases up to 0.3.0 could store a *, but no brackets. */
  public static final String STORED_ALL = "[*]";

  /** An empty {@link #ignored} as it is stored, where no text stands for the default. */
  public static final String STORED_NONE = ",";

  /** Part of the format, since it is not stored: a change would rename series. */
  private static final List<String> DESCRIPTIVE =
      List.of(
          "telemetry.*",
          "os.*",
          "process.*",
          "webengine.*",
          "service.version",
          "host.arch",
          "host.cpu.*",
          "host.image.*",
          "host.ip",
          "host.mac",
          "host.type",
          "container.command*",
          "container.image.*",
          "container.runtime*",
          "k8s.pod.start_time");

  private static final int NAMES_MAX = 100;

  /** Without the characters of a list that was pasted from YAML. */
  private static final Pattern NAME = Pattern.compile("[^,\\s\\[\\]\"']+");

  public PromotedAttributes {
    names = checked(ProtocolSettings.PROMOTED_ATTRIBUTES, names);
    ignored = checked(ProtocolSettings.IGNORED_ATTRIBUTES, ignored);
    for (String pattern : ignored) {
      if (pattern.substring(0, pattern.length() - 1).contains(WILDCARD)) {
        throw ProtocolSettings.invalid(
            ProtocolSettings.IGNORED_ATTRIBUTES, "a * only at the end of a name", pattern);
      }
    }
  }

  public static PromotedAttributes only(List<String> names) {
    return new PromotedAttributes(false, names, DESCRIPTIVE);
  }

  private static List<String> checked(String setting, List<String> names) {
    if (names.size() > NAMES_MAX) {
      throw ProtocolSettings.invalid(setting, "at most " + NAMES_MAX + " names", names.size());
    }
    for (String name : names) {
      Texts.checkEncodable(name, setting);
      if (!ProtocolSettings.isName(name, NAME)) {
        throw ProtocolSettings.invalid(
            setting,
            "comma-separated attribute names of up to "
                + ProtocolSettings.NAME_LENGTH_MAX
                + " characters",
            name);
      }
    }
    return List.copyOf(names);
  }

  public boolean ignores(String key) {
    for (String pattern : ignored) {
      boolean matches =
          pattern.endsWith(WILDCARD)
              ? key.regionMatches(0, pattern, 0, pattern.length() - 1)
              : key.equals(pattern);
      if (matches) {
        return true;
      }
    }
    return false;
  }

  /** The stored form of {@link #isAll} and {@link #names}. */
  public String storedNames() {
    return Stream.concat(isAll ? Stream.of(STORED_ALL) : Stream.empty(), names.stream())
        .collect(Collectors.joining(","));
  }

  String storedIgnored() {
    return ignored.isEmpty() ? STORED_NONE : String.join(",", ignored);
  }

  static PromotedAttributes of(String storedNames, String storedIgnored) {
    List<String> names = items(storedNames);
    return new PromotedAttributes(
        names.contains(STORED_ALL),
        names.stream().filter(name -> !name.equals(STORED_ALL)).toList(),
        storedIgnored.isEmpty() ? DESCRIPTIVE : items(storedIgnored));
  }

  private static List<String> items(String stored) {
    return Stream.of(stored.split(",", -1))
        .map(String::strip)
        .filter(name -> !name.isEmpty())
        .distinct()
        .toList();
  }
}
