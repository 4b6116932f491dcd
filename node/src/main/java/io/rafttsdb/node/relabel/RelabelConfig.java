package io.rafttsdb.node.relabel;

import io.rafttsdb.node.yaml.YamlTree;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.DumperOptions.FlowStyle;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * One rule as it was read, with Prometheus's defaults. The readers throw IllegalArgumentException
 * or YAMLException.
 *
 * @param modulus 0 unless it is a number
 * @param written the names of the fields that the text gives
 */
record RelabelConfig(
    String action,
    List<String> sources,
    String separator,
    String regex,
    long modulus,
    String target,
    String replacement,
    Set<String> written) {

  private static final String SEPARATOR_DEFAULT = ";";
  private static final String REGEX_DEFAULT = "(.*)";
  private static final String REPLACEMENT_DEFAULT = "$1";

  static final List<String> FIELDS =
      List.of(
          "source_labels",
          "separator",
          "regex",
          "modulus",
          "target_label",
          "replacement",
          "action");

  /** Merges use the stack. */
  private static final int MERGES_MAX = 50;

  /** Whether the field has another value than its default. */
  boolean changes(String field) {
    return switch (field) {
      case "source_labels" -> !sources.isEmpty();
      case "separator" -> !separator.equals(SEPARATOR_DEFAULT);
      case "regex" -> !regex.equals(REGEX_DEFAULT);
      case "modulus" -> modulus != 0;
      case "target_label" -> !target.isEmpty();
      case "replacement" -> !replacement.equals(REPLACEMENT_DEFAULT);
      default -> written.contains(field);
    };
  }

  /** Whether it drops series or labels whatever they are, as when a field is forgotten. */
  boolean filtersBlindly() {
    boolean takesAll = Set.of(REGEX_DEFAULT, ".*").contains(regex);
    boolean takesAllNames = takesAll || Set.of("(.+)", ".+").contains(regex);
    return switch (action.toLowerCase(Locale.ROOT)) {
      case "drop", "keep" ->
          sources.isEmpty()
              || (sources.equals(List.of(Labels.METRIC_NAME)) ? takesAllNames : takesAll);
      case "labeldrop" -> takesAllNames;
      default -> false;
    };
  }

  /** Reads each value as the text that was written. */
  static List<RelabelConfig> read(String yaml) {
    Node root = YamlTree.compose(yaml, RequestBudget.UNLIMITED);
    if (root == null || YamlTree.isNothing(root)) {
      return List.of();
    }
    Map<Node, Map<String, Node>> known = new HashMap<>();
    return each(
        root instanceof SequenceNode list ? list.getValue() : null, rule -> read(rule, known));
  }

  /** Reads a single rule as it was written, which may be the only item of a list. */
  static RelabelConfig readOne(String yaml) {
    Node root = YamlTree.compose(yaml, RequestBudget.UNLIMITED);
    Node rule =
        root instanceof SequenceNode list && list.getValue().size() == 1
            ? list.getValue().getFirst()
            : root;
    if (!(rule instanceof MappingNode mapping) || mapping.getValue().isEmpty()) {
      throw new IllegalArgumentException(
          "expected one rule, such as {source_labels: [__name__], regex: clicks_total, action: drop}");
    }
    return read(rule, new HashMap<>());
  }

  private static RelabelConfig read(Node rule, Map<Node, Map<String, Node>> known) {
    Map<String, @Nullable Object> values = new HashMap<>();
    fields(rule, known, 0).forEach((name, value) -> values.put(name, value(name, value)));
    return of(values);
  }

  /**
   * Reads as the releases before cluster version 8 do, which take {@code yes} for {@code true} and
   * {@code 1.10} for {@code 1.1}.
   */
  static List<RelabelConfig> readAsEarlier(String yaml) {
    Object root = new Yaml(new SafeConstructor(new LoaderOptions())).load(yaml);
    return each(
        root instanceof List<?> list ? list : null,
        rule -> {
          if (!(rule instanceof Map<?, ?> fields)) {
            throw new IllegalArgumentException("expected a mapping, got " + shown(rule));
          }
          return of(fields);
        });
  }

  /** YAML that both readers read as these rules. */
  static String write(List<RelabelConfig> rules) {
    return dump(rules.stream().map(RelabelConfig::writtenValues).toList(), FlowStyle.AUTO);
  }

  /** One line of YAML that both readers read as this rule. */
  String line() {
    return dump(writtenValues(), FlowStyle.FLOW).strip();
  }

  private static String dump(Object values, FlowStyle style) {
    DumperOptions options = new DumperOptions();
    options.setDefaultFlowStyle(style);
    options.setNonPrintableStyle(DumperOptions.NonPrintableStyle.ESCAPE);
    options.setSplitLines(false);
    return new Yaml(options).dump(values);
  }

  /** Whether the rules are equal, whichever defaults each of them spells out. */
  boolean means(RelabelConfig other) {
    return normalized().equals(other.normalized());
  }

  private RelabelConfig normalized() {
    String word = action.toLowerCase(Locale.ROOT);
    return new RelabelConfig(
        word, sources, separator, regex, modulus, target, replacement, Set.of());
  }

  private Map<String, Object> writtenValues() {
    Map<String, Object> values = new LinkedHashMap<>();
    values.put("source_labels", new ArrayList<>(sources));
    values.put("separator", separator);
    values.put("regex", regex);
    values.put("modulus", modulus);
    values.put("target_label", target);
    values.put("replacement", replacement);
    values.put("action", action);
    values.keySet().retainAll(written);
    return values;
  }

  private static <T> List<RelabelConfig> each(
      @Nullable List<T> rules, Function<T, RelabelConfig> reader) {
    if (rules == null || rules.size() > RelabelRules.RULES_MAX) {
      throw new IllegalArgumentException(
          "expected a list of at most "
              + RelabelRules.RULES_MAX
              + " rules, each beginning with \"- \"");
    }
    return numbered(rules, reader);
  }

  /** Converts each rule; a failure says which. */
  static <T, R> List<R> numbered(List<T> rules, Function<T, R> converter) {
    List<R> done = new ArrayList<>();
    for (T each : rules) {
      try {
        done.add(converter.apply(each));
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException("rule " + (done.size() + 1) + ": " + e.getMessage(), e);
      }
    }
    return done;
  }

  /** A rule's own fields, and those that it merges in with {@code <<}. */
  private static Map<String, Node> fields(
      Node rule, Map<Node, Map<String, Node>> known, int depth) {
    Map<String, Node> fields = known.get(rule);
    if (fields != null) {
      return fields;
    }
    if (!(rule instanceof MappingNode mapping)) {
      throw new IllegalArgumentException("expected a mapping, got " + shown(flat(rule)));
    }
    if (depth > MERGES_MAX) {
      throw new IllegalArgumentException("expected at most " + MERGES_MAX + " nested merges");
    }
    fields = new HashMap<>();
    for (NodeTuple pair : mapping.getValue()) {
      Node value = pair.getValueNode();
      if (pair.getKeyNode().getTag().equals(Tag.MERGE)) {
        for (Node other : value instanceof SequenceNode list ? list.getValue() : List.of(value)) {
          fields(other, known, depth + 1).forEach(fields::putIfAbsent);
        }
      } else {
        fields.put(name(flat(pair.getKeyNode())), value);
      }
    }
    known.put(rule, fields);
    return fields;
  }

  /** A field's value in the form that {@link #of} takes. */
  private static @Nullable Object value(String name, Node value) {
    if (YamlTree.isNothing(value)) {
      return null;
    }
    if (name.equals("modulus") && value instanceof ScalarNode number) {
      return YamlTree.number(number.getValue());
    }
    return value instanceof SequenceNode list && name.equals("source_labels")
        ? list.getValue().stream().map(RelabelConfig::flat).toList()
        : flat(value);
  }

  /** A scalar's text, or an empty collection of the node's kind: aliases are never expanded. */
  private static Object flat(Node node) {
    if (node instanceof ScalarNode scalar) {
      return scalar.getValue();
    }
    return node instanceof SequenceNode ? List.of() : Map.of();
  }

  private static RelabelConfig of(Map<?, ?> fields) {
    Set<String> written =
        fields.keySet().stream().map(RelabelConfig::name).collect(Collectors.toUnmodifiableSet());
    return new RelabelConfig(
        text(fields, "action", "replace"),
        sources(fields.get("source_labels")),
        text(fields, "separator", SEPARATOR_DEFAULT),
        text(fields, "regex", REGEX_DEFAULT),
        fields.get("modulus") instanceof Number number ? number.longValue() : 0,
        text(fields, "target_label", ""),
        text(fields, "replacement", REPLACEMENT_DEFAULT),
        written);
  }

  private static String name(@Nullable Object key) {
    if (!(key instanceof String name) || !FIELDS.contains(name)) {
      throw new IllegalArgumentException(
          "unknown field " + shown(key) + ", expected one or more of " + FIELDS);
    }
    return name;
  }

  private static List<String> sources(@Nullable Object read) {
    if (read == null) {
      return List.of();
    }
    if (!(read instanceof List<?> list)) {
      throw new IllegalArgumentException("expected source_labels as a list, got " + shown(read));
    }
    // A collection among them has always been accepted, as the name of a label that nobody has.
    return list.stream().map(name -> isCollection(name) ? "" : String.valueOf(name)).toList();
  }

  private static boolean isCollection(@Nullable Object read) {
    return read instanceof Collection<?> || read instanceof Map<?, ?>;
  }

  /** A collection is never printed, since its aliases would be expanded. */
  private static String shown(@Nullable Object read) {
    if (!isCollection(read)) {
      return String.valueOf(read);
    }
    return read instanceof List<?> ? "a list" : "a mapping";
  }

  private static String text(Map<?, ?> fields, String name, String otherwise) {
    Object value = fields.get(name);
    if (value instanceof List<?> || value instanceof Map<?, ?>) {
      throw new IllegalArgumentException(
          "expected a single string for " + name + ", got " + shown(value));
    }
    return fields.containsKey(name) ? Objects.toString(value, "") : otherwise;
  }
}
