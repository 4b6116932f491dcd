package io.rafttsdb.node.relabel;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.rafttsdb.node.yaml.NoBreakSpace;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RegexCompiler;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.regex.RegexLimits;
import io.rafttsdb.storage.regex.RegexSyntax;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.error.YAMLException;

/** Relabeling rules, applied in order to the labels of a series or an alert. Immutable. */
public final class RelabelRules {

  /** Limit in characters: the rules are a setting, which every node keeps in memory. */
  public static final int TEXT_MAX = 1 << 16;

  public static final int RULES_MAX = 1000;

  /** Limit on what rules may make of a series' labels; more than a series can be stored with. */
  private static final int SERIES_CHARACTERS_MAX = 4 << 20;

  /** An alert's labels may grow to this many times their size, plus {@link #ALERT_CHARACTERS}. */
  private static final int ALERT_GROWTH_MAX = 4;

  private static final int ALERT_CHARACTERS = 4 << 10;

  public static final RelabelRules NONE = new RelabelRules("", List.of(), List.of());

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

    List<String> fields() {
      return switch (this) {
        case LABELDROP, LABELKEEP -> List.of("regex", "action");
        case KEEPEQUAL, DROPEQUAL -> List.of("source_labels", "target_label", "action");
        default -> RelabelConfig.FIELDS;
      };
    }
  }

  private final String text;
  private final List<RelabelConfig> configs;
  private final List<Rule> rules;

  private RelabelRules(String text, List<RelabelConfig> configs, List<Rule> rules) {
    this.text = text;
    this.configs = List.copyOf(configs);
    this.rules = List.copyOf(rules);
  }

  /**
   * Checks rules that a user wants to set. They must pass limits that stored rules need not, since
   * those may be older than the limits.
   *
   * @throws IllegalArgumentException which says what is wrong
   */
  public static void check(String yaml) {
    RegexCompiler regexes = new RegexCompiler(RequestBudget.UNLIMITED);
    RelabelRules _ =
        parse(
            yaml,
            text -> {
              YamlSize.check(text);
              return RelabelConfig.read(text);
            },
            regexes::anchored);
  }

  /**
   * Reads a list of {@code relabel_config} in its {@link StoredRelabeling stored form}, which
   * chooses the reader. The other reader steps in for a text that only it takes.
   *
   * @throws IllegalArgumentException which says which rule is wrong, and how
   */
  public static RelabelRules parse(String stored) {
    Map<String, Pattern> patterns = new HashMap<>(); // an alias may repeat a long one
    Function<String, Pattern> compiler =
        regex -> patterns.computeIfAbsent(regex, RelabelRules::compile);
    Function<String, List<RelabelConfig>> asWritten =
        text -> RelabelConfig.read(StoredRelabeling.typed(text));
    boolean isEarlier = !StoredRelabeling.isMarked(stored);
    try {
      return parse(stored, isEarlier ? RelabelConfig::readAsEarlier : asWritten, compiler);
    } catch (IllegalArgumentException e) {
      return parse(stored, isEarlier ? asWritten : RelabelConfig::readAsEarlier, compiler);
    }
  }

  private static Pattern compile(String regex) {
    RegexLimits.check(regex);
    return RegexSyntax.compileAnchored(regex);
  }

  private static RelabelRules parse(
      String yaml,
      Function<String, List<RelabelConfig>> reader,
      Function<String, Pattern> compiler) {
    if (yaml.isBlank()) {
      return NONE;
    }
    if (yaml.length() > TEXT_MAX) {
      throw new IllegalArgumentException(
          "expected at most " + TEXT_MAX + " characters of rules, got " + yaml.length());
    }
    try {
      List<RelabelConfig> configs = reader.apply(yaml);
      return new RelabelRules(
          yaml, configs, RelabelConfig.numbered(configs, config -> rule(config, compiler)));
    } catch (YAMLException e) {
      throw new IllegalArgumentException(
          "expected rules in YAML: " + e.getMessage() + NoBreakSpace.hint(yaml), e);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(e.getMessage() + NoBreakSpace.hint(yaml), e);
    }
  }

  private static Rule rule(RelabelConfig config, Function<String, Pattern> compiler) {
    Action action = action(config.action());
    for (String field : RelabelConfig.FIELDS) {
      if (config.changes(field) && !action.fields().contains(field)) {
        throw new IllegalArgumentException(
            word(action) + " accepts only " + action.fields() + ", not " + field);
      }
    }
    if (action.needsTarget() && config.target().isEmpty()) {
      throw new IllegalArgumentException(word(action) + " needs a target_label");
    }
    if (action == Action.HASHMOD && config.modulus() <= 0) {
      throw new IllegalArgumentException("hashmod needs a modulus above 0");
    }
    return new Rule(
        action,
        config.sources(),
        config.separator(),
        pattern(config.regex(), compiler),
        config.modulus(),
        config.target(),
        config.replacement());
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

  private static Pattern pattern(String regex, Function<String, Pattern> compiler) {
    try {
      return compiler.apply(regex);
    } catch (PatternSyntaxException e) {
      throw new IllegalArgumentException(
          "regex " + regex + " is invalid: " + e.getDescription(), e);
    }
  }

  /** The stored form that the rules were parsed from. */
  public String text() {
    return text;
  }

  /** The rules as the reader that the stored form chose has read them. */
  List<RelabelConfig> configs() {
    return configs;
  }

  public boolean isEmpty() {
    return rules.isEmpty();
  }

  /**
   * An alert's relabeled labels; null if it is dropped or has no labels left. If they would grow
   * beyond their limit they stay as they are, so that the alert is still sent.
   */
  public @Nullable Labels apply(Labels labels) {
    try {
      long charactersMax = (long) ALERT_GROWTH_MAX * labels.canonical().length + ALERT_CHARACTERS;
      return apply(labels, charactersMax, RequestBudget.UNLIMITED);
    } catch (LabelsTooLong e) {
      return labels;
    }
  }

  /**
   * A series' relabeled labels; null if it is dropped or has no labels left.
   *
   * @throws LabelsTooLong if they grow too large to be stored
   */
  public @Nullable Labels applyToSeries(Labels labels, RequestBudget budget) {
    return apply(labels, Math.max(SERIES_CHARACTERS_MAX, labels.canonical().length), budget);
  }

  private @Nullable Labels apply(Labels labels, long charactersMax, RequestBudget budget) {
    try (ChangingLabels changed = new ChangingLabels(charactersMax, budget)) {
      labels.forEach(changed::set);
      for (Rule rule : rules) {
        budget.checkDeadline();
        if (!rule.apply(changed)) {
          return null;
        }
      }
      Labels left = changed.build();
      return left.isEmpty() ? null : left;
    }
  }

  /** The message is for the sender. Has no stack trace. */
  public static final class LabelsTooLong extends RuntimeException {
    private static final long serialVersionUID = 1L;

    LabelsTooLong(long charactersMax) {
      super(
          "the relabeling rules make labels of more than " + charactersMax + " characters",
          null,
          false,
          false);
    }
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
    boolean apply(ChangingLabels labels) {
      String value = labels.joined(sources, separator);
      switch (action) {
        case REPLACE -> replace(value, labels);
        case KEEP -> {
          return labels.matcher(pattern, value).matches();
        }
        case DROP -> {
          return !labels.matcher(pattern, value).matches();
        }
        case KEEPEQUAL -> {
          return labels.get(target).equals(value);
        }
        case DROPEQUAL -> {
          return !labels.get(target).equals(value);
        }
        case HASHMOD -> labels.set(target, Long.toUnsignedString(remainder(value)));
        case LABELMAP -> map(labels);
        case LABELDROP -> labels.removeIf(name -> labels.matcher(pattern, name).matches());
        case LABELKEEP -> labels.removeIf(name -> !labels.matcher(pattern, name).matches());
        case LOWERCASE -> labels.set(target, value.toLowerCase(Locale.ROOT));
        case UPPERCASE -> labels.set(target, value.toUpperCase(Locale.ROOT));
      }
      return true;
    }

    private void replace(String value, ChangingLabels labels) {
      Matcher match = labels.matcher(pattern, value);
      if (match.matches()) {
        String name = labels.expand(target, match, pattern);
        labels.set(name, labels.expand(replacement, match, pattern));
      }
    }

    private void map(ChangingLabels labels) {
      for (Map.Entry<String, String> label : labels.copy().entrySet()) {
        Matcher match = labels.matcher(pattern, label.getKey());
        if (match.matches()) {
          labels.set(labels.expand(replacement, match, pattern), label.getValue());
        }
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
        throw new IllegalStateException("this JVM does not support MD5", e);
      }
    }
  }
}
