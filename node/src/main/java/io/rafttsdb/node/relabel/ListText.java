package io.rafttsdb.node.relabel;

import static java.util.stream.Collectors.joining;

import io.rafttsdb.node.yaml.YamlTree;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.List;
import java.util.stream.IntStream;
import org.yaml.snakeyaml.DumperOptions.FlowStyle;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.SequenceNode;

/**
 * Adds and removes whole lines in the text of a YAML list. That is right only for a list as people
 * usually write it, with a dash before each item, so the caller must check the result.
 */
final class ListText {

  private ListText() {}

  /** Removing the item again gives the same text as before. */
  static String appended(String yaml, String item) {
    int indent =
        YamlTree.compose(yaml, RequestBudget.UNLIMITED) instanceof SequenceNode list
            ? list.getStartMark().getColumn()
            : 0;
    String line = " ".repeat(indent) + "- " + item;
    return yaml.isEmpty() || yaml.endsWith("\n") ? yaml + line + "\n" : yaml + "\n" + line;
  }

  /** Comments on the item's lines go with it, and those above and below stay. */
  static String without(String yaml, int index) {
    if (!(YamlTree.compose(yaml, RequestBudget.UNLIMITED) instanceof SequenceNode list)
        || index >= list.getValue().size()) {
      return yaml;
    }
    Node item = list.getValue().get(index);
    int first = item.getStartMark().getLine();
    int last = lastLine(item);
    List<String> lines = List.of(yaml.split("\n", -1));
    return IntStream.range(0, lines.size())
        .filter(line -> line < first || line > last)
        .mapToObj(lines::get)
        .collect(joining("\n"));
  }

  /** A collection without brackets ends only where the next begins, after that one's comments. */
  private static int lastLine(Node rule) {
    Node last = rule;
    if (last instanceof MappingNode fields && fields.getFlowStyle() == FlowStyle.BLOCK) {
      last = fields.getValue().getLast().getValueNode();
    }
    if (last instanceof SequenceNode labels && labels.getFlowStyle() == FlowStyle.BLOCK) {
      last = labels.getValue().getLast();
    }
    Mark end = last.getEndMark();
    return end.getColumn() == 0 ? end.getLine() - 1 : end.getLine();
  }
}
