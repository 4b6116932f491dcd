package io.rafttsdb.node.relabel;

import static java.util.stream.Collectors.joining;

import io.rafttsdb.node.yaml.NoBreakSpace;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.yaml.snakeyaml.error.YAMLException;

/**
 * Stored relabeling rules, of which one is added or removed. The others keep their meaning, and if
 * possible their text and comments. Rules are numbered from 1. Immutable.
 *
 * <p>The methods throw an IllegalArgumentException that says what is wrong with a rule.
 */
public final class RuleList {

  private final RelabelRules rules;

  private RuleList(RelabelRules rules) {
    this.rules = rules;
  }

  /** Reads the {@link StoredRelabeling stored form}. */
  public static RuleList of(String stored) {
    return new RuleList(RelabelRules.parse(stored));
  }

  public String stored() {
    return rules.text();
  }

  public int size() {
    return rules.configs().size();
  }

  /** A rule as a line of YAML, which means the same when it is added. */
  public String line(int number) {
    return rules.configs().get(number - 1).line();
  }

  public List<String> lines() {
    return IntStream.rangeClosed(1, size()).mapToObj(this::line).toList();
  }

  /** The numbers of the rules that are equal to this one. */
  public List<Integer> numbersOf(String rule) {
    RelabelConfig wanted = read(rule);
    return IntStream.rangeClosed(1, size())
        .filter(number -> rules.configs().get(number - 1).means(wanted))
        .boxed()
        .toList();
  }

  /** Adds a rule at the end, where it sees the labels as they would be stored. */
  public RuleList with(String rule) {
    RelabelConfig added = read(rule);
    if (added.filtersBlindly()) {
      throw new IllegalArgumentException(
          "the rule treats all series alike, and could drop every write: give it a regex that matches only what you mean, and a drop or keep also its source_labels");
    }
    List<RelabelConfig> wanted = new ArrayList<>(rules.configs());
    wanted.add(added);
    RuleList list = meaning(wanted, () -> ListText.appended(stored(), added.line()));
    // Some limits are on all rules together, and a restore must be able to set them again.
    RelabelRules.check(StoredRelabeling.toSetAgain(list.stored()));
    return list;
  }

  public RuleList without(int number) {
    List<RelabelConfig> wanted = new ArrayList<>(rules.configs());
    wanted.remove(number - 1);
    // Writes take a shorter way only if the text is empty.
    return wanted.isEmpty()
        ? of("")
        : meaning(wanted, () -> ListText.without(stored(), number - 1));
  }

  /**
   * Takes the edited text if it reads as the wanted rules, and otherwise writes them all anew. That
   * is needed for a list in brackets, or when an anchor goes with its rule.
   */
  private static RuleList meaning(List<RelabelConfig> wanted, Supplier<String> edited) {
    try {
      RuleList list = of(edited.get());
      return list.rules.configs().equals(wanted) ? list : written(wanted);
    } catch (IllegalArgumentException | YAMLException e) {
      return written(wanted);
    }
  }

  private static RuleList written(List<RelabelConfig> rules) {
    String text = rules.stream().map(each -> "- " + each.line()).collect(joining("\n"));
    RuleList list = of(StoredRelabeling.of(text));
    if (!list.rules.configs().equals(rules)) {
      throw new IllegalArgumentException(
          "the rules can't be edited without changing their meaning; set them all with `raft-tsdb settings`");
    }
    return list;
  }

  private static RelabelConfig read(String rule) {
    if (rule.length() > RelabelRules.TEXT_MAX) {
      throw new IllegalArgumentException(
          "expected at most " + RelabelRules.TEXT_MAX + " characters, got " + rule.length());
    }
    try {
      YamlSize.check(rule);
      return RelabelConfig.readOne(rule);
    } catch (YAMLException e) {
      throw new IllegalArgumentException(
          "expected a rule in YAML: " + e.getMessage() + NoBreakSpace.hint(rule), e);
    }
  }
}
