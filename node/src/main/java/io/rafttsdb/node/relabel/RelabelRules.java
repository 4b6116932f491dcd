package io.rafttsdb.node.relabel;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RegexLimits;
import io.rafttsdb.storage.model.RegexSyntax;
import io.rafttsdb.storage.model.RegexTemplate;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.YAMLException;

/** Relabeling rules, applied in order to the labels of a series or an alert. Immutable. */
public final class RelabelRules {

  /** Limit in characters: the rules are a setting, which every node keeps in memory. */
  public static final int TEXT_MAX = 1 << 16;

  public static final int RULES_MAX = 1000;

  private static final String REGEX_DEFAULT = "(.*)";
  private static final String REPLACEMENT_DEFAULT = "$1";
  private static final Set<String> FIELDS =
      Set.of(
          "source_labels",
          "separator",
          "regex",
          "modulus",
          "target_label",
          "replacement",
          "action");

  /** The fields allowed in rules that only look at label names. */
  private static final Set<String> FIELDS_OF_NAMES = Set.of("regex", "action");

  private static final Set<String> FIELDS_OF_EQUAL =
      Set.of("source_labels", "target_label", "action");

  public static final RelabelRules NONE = new RelabelRules("", List.of());

  /** Written in lower case in the configuration. */
  private enum Action {
    REPLACE,
    KEEP,
    DROP,
    KEEPEQUAL,
    DROPEQUAL,
    HASHMOD,
    LABELMAP,
    LABELDROP,
    LABELKEEP,
    LOWERCASE,
    UPPERCASE;

    boolean needsTarget() {
      return switch (this) {
        case REPLACE, KEEPEQUAL, DROPEQUAL, HASHMOD, LOWERCASE, UPPERCASE -> true;
        case KEEP, DROP, LABELMAP, LABELDROP, LABELKEEP -> false;
      };
    }
  }

  private final String text;
  private final List<Rule> rules;

  private RelabelRules(String text, List<Rule> rules) {
    this.text = text;
    this.rules = List.copyOf(rules);
  }

  /**
   * Reads a list of {@code relabel_config}, in YAML.
   *
   * @throws IllegalArgumentException which says which rule is wrong, and how
   */
  public static RelabelRules parse(String yaml) {
    if (yaml.isBlank()) {
      return NONE;
    }
    if (yaml.length() > TEXT_MAX) {
      throw new IllegalArgumentException(
          "expected at most " + TEXT_MAX + " characters of rules, got " + yaml.length());
    }
    Object read;
    try {
      read = new Yaml(new SafeConstructor(new LoaderOptions())).load(yaml);
    } catch (YAMLException e) {
      throw new IllegalArgumentException("expected rules in YAML: " + e.getMessage(), e);
    }
    if (!(read instanceof List<?> list) || list.size() > RULES_MAX) {
      throw new IllegalArgumentException(
          "expected a list of at most " + RULES_MAX + " rules, each beginning with \"- \"");
    }
    List<Rule> rules = new ArrayList<>();
    for (Object each : list) {
      try {
        rules.add(rule(each));
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException("rule " + (rules.size() + 1) + ": " + e.getMessage(), e);
      }
    }
    return new RelabelRules(yaml, rules);
  }

  private static Rule rule(Object read) {
    if (!(read instanceof Map<?, ?> fields)) {
      throw new IllegalArgumentException("expected names and values, got " + read);
    }
    for (Object name : fields.keySet()) {
      if (!(name instanceof String text) || !FIELDS.contains(text)) {
        throw new IllegalArgumentException("no field " + name + ", expected some of " + FIELDS);
      }
    }
    Action action = action(text(fields, "action", "replace"));
    checkFields(action, fields.keySet());
    String target = text(fields, "target_label", "");
    long modulus = fields.get("modulus") instanceof Number number ? number.longValue() : 0;
    if (action.needsTarget() && target.isEmpty()) {
      throw new IllegalArgumentException(word(action) + " needs a target_label");
    }
    if (action == Action.HASHMOD && modulus <= 0) {
      throw new IllegalArgumentException("hashmod needs a modulus above 0");
    }
    return new Rule(
        action,
        sources(fields.get("source_labels")),
        text(fields, "separator", ";"),
        pattern(text(fields, "regex", REGEX_DEFAULT)),
        modulus,
        target,
        text(fields, "replacement", REPLACEMENT_DEFAULT));
  }

  private static void checkFields(Action action, Set<?> fields) {
    Set<String> allowed =
        switch (action) {
          case LABELDROP, LABELKEEP -> FIELDS_OF_NAMES;
          case KEEPEQUAL, DROPEQUAL -> FIELDS_OF_EQUAL;
          default -> FIELDS;
        };
    for (Object name : fields) {
      if (!allowed.contains((String) name)) {
        throw new IllegalArgumentException(
            word(action) + " takes " + allowed + " alone, not " + name);
      }
    }
  }

  private static String word(Action action) {
    return action.name().toLowerCase(Locale.ROOT);
  }

  private static Action action(String name) {
    for (Action action : Action.values()) {
      if (word(action).equals(name.toLowerCase(Locale.ROOT))) {
        return action;
      }
    }
    throw new IllegalArgumentException("unknown action " + name);
  }

  private static List<String> sources(@Nullable Object read) {
    if (read == null) {
      return List.of();
    }
    if (!(read instanceof List<?> list)) {
      throw new IllegalArgumentException("expected source_labels as a list, got " + read);
    }
    return list.stream().map(String::valueOf).toList();
  }

  private static String text(Map<?, ?> fields, String name, String otherwise) {
    Object value = fields.get(name);
    if (value instanceof List<?> || value instanceof Map<?, ?>) {
      throw new IllegalArgumentException("expected one text as " + name + ", got " + value);
    }
    return !fields.containsKey(name) ? otherwise : value == null ? "" : value.toString();
  }

  private static Pattern pattern(String regex) {
    try {
      RegexLimits.check(regex);
      return RegexSyntax.compileAnchored(regex);
    } catch (PatternSyntaxException e) {
      throw new IllegalArgumentException(
          "regex " + regex + " can't be read: " + e.getDescription(), e);
    }
  }

  /** The YAML that the rules were parsed from. */
  public String text() {
    return text;
  }

  public boolean isEmpty() {
    return rules.isEmpty();
  }

  /** The relabeled labels; null if the series is dropped or has no labels left. */
  public @Nullable Labels apply(Labels labels) {
    Map<String, String> changed = new TreeMap<>();
    labels.forEach(changed::put);
    for (Rule rule : rules) {
      if (!rule.apply(changed)) {
        return null;
      }
    }
    Labels.Builder built = new Labels.Builder();
    changed.forEach(built::set);
    Labels left = built.build();
    return left.isEmpty() ? null : left;
  }

  /**
   * One rule, with the defaults of <a
   * href="https://prometheus.io/docs/prometheus/latest/configuration/configuration/#relabel_config">
   * Prometheus</a>.
   *
   * @param sources labels whose values are joined and compared with the pattern
   * @param pattern matches a whole value
   * @param modulus only for {@link Action#HASHMOD}
   */
  private record Rule(
      Action action,
      List<String> sources,
      String separator,
      Pattern pattern,
      long modulus,
      String target,
      String replacement) {

    /**
     * Changes the labels in place; an empty value removes a label.
     *
     * @return false where the series is dropped
     */
    boolean apply(Map<String, String> labels) {
      String value =
          sources.stream()
              .map(name -> labels.getOrDefault(name, ""))
              .collect(Collectors.joining(separator));
      switch (action) {
        case REPLACE -> replace(value, labels);
        case KEEP -> {
          return pattern.matcher(value).matches();
        }
        case DROP -> {
          return !pattern.matcher(value).matches();
        }
        case KEEPEQUAL -> {
          return labels.getOrDefault(target, "").equals(value);
        }
        case DROPEQUAL -> {
          return !labels.getOrDefault(target, "").equals(value);
        }
        case HASHMOD -> set(labels, target, Long.toUnsignedString(remainder(value)));
        case LABELMAP -> map(labels);
        case LABELDROP -> labels.keySet().removeIf(name -> pattern.matcher(name).matches());
        case LABELKEEP -> labels.keySet().removeIf(name -> !pattern.matcher(name).matches());
        case LOWERCASE -> set(labels, target, value.toLowerCase(Locale.ROOT));
        case UPPERCASE -> set(labels, target, value.toUpperCase(Locale.ROOT));
      }
      return true;
    }

    private void replace(String value, Map<String, String> labels) {
      Matcher match = pattern.matcher(value);
      if (match.matches()) {
        String name = new RegexTemplate(target).expand(match, pattern);
        set(labels, name, new RegexTemplate(replacement).expand(match, pattern));
      }
    }

    private void map(Map<String, String> labels) {
      for (Map.Entry<String, String> label : new TreeMap<>(labels).entrySet()) {
        Matcher match = pattern.matcher(label.getKey());
        if (match.matches()) {
          set(labels, new RegexTemplate(replacement).expand(match, pattern), label.getValue());
        }
      }
    }

    private static void set(Map<String, String> labels, String name, String value) {
      if (name.isEmpty()) {
        return;
      }
      if (value.isEmpty()) {
        labels.remove(name);
      } else {
        labels.put(name, value);
      }
    }

    /** The last eight bytes of the MD5, unsigned, modulo the modulus, as in Prometheus. */
    private long remainder(String value) {
      try {
        byte[] hash =
            MessageDigest.getInstance("MD5").digest(value.getBytes(StandardCharsets.UTF_8));
        return Long.remainderUnsigned(
            ByteBuffer.wrap(hash).getLong(hash.length - Long.BYTES), modulus);
      } catch (NoSuchAlgorithmException e) {
        throw new IllegalStateException("every Java platform has MD5", e);
      }
    }
  }
}
