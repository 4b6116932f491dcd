package io.rafttsdb.node.settings;

import java.util.List;

/** The rules of {@code receive_relabel_configs} in their order, each as a line of YAML. */
public record RelabelingReport(List<String> rules) {

  /**
   * The answer to adding or removing a rule.
   *
   * @param changed false if the rule to add was there already
   * @param number the rule's place in the list, from 1
   * @param count the number of rules afterwards
   */
  public record Edit(boolean changed, int number, String rule, int count) {}
}
