package io.rafttsdb.node.rules;

import java.util.List;
import java.util.stream.Collectors;

/** Invalid rules, with every fault in text order. */
@SuppressWarnings("serial") // never serialized
public final class RuleError extends IllegalArgumentException {

  private final List<Fault> faults;

  RuleError(List<Fault> faults) {
    super(faults.stream().map(Fault::toString).collect(Collectors.joining("\n")));
    this.faults = List.copyOf(faults);
  }

  public List<Fault> faults() {
    return faults;
  }

  /**
   * An error at one position.
   *
   * @param line from 1
   * @param column from 1, in characters
   * @param group the group's name; empty outside a group or if it has none
   * @param rule the rule's name, likewise
   * @param expected follows "expected" in the message
   * @param got follows "got" in the message
   */
  public record Fault(
      int line, int column, String group, String rule, String expected, String got) {

    /** {@code line:column: group "g", rule "r": expected ..., got ...}. */
    @Override
    public String toString() {
      StringBuilder text = new StringBuilder().append(line).append(':').append(column).append(": ");
      if (!group.isEmpty()) {
        text.append("group \"").append(group).append('"');
        text.append(rule.isEmpty() ? ": " : ", ");
      }
      if (!rule.isEmpty()) {
        text.append("rule \"").append(rule).append("\": ");
      }
      return text.append("expected ").append(expected).append(", got ").append(got).toString();
    }
  }
}
