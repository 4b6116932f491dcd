package io.rafttsdb.node.relabel;

import io.rafttsdb.node.yaml.YamlTree;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.stream.Stream;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;

/** Limits what a YAML text expands to, without expanding it: nested aliases grow exponentially. */
final class YamlSize {

  /** Values, and the characters of their texts. */
  static final int EXPANDED_MAX = 4 << 20;

  private final IdentityHashMap<Node, Long> sizes = new IdentityHashMap<>();

  private YamlSize() {}

  /** Throws IllegalArgumentException if it is too large, and YAMLException if it is no YAML. */
  static void check(String yaml) {
    Node root = YamlTree.compose(yaml, RequestBudget.UNLIMITED);
    if (root != null) {
      long _ = new YamlSize().of(root);
    }
  }

  private long of(Node node) {
    // Until its size is known a node counts as too large, so an alias inside of it is refused.
    Long known = sizes.putIfAbsent(node, EXPANDED_MAX + 1L);
    if (known != null) {
      return known;
    }
    long size = 1 + (node instanceof ScalarNode scalar ? scalar.getValue().length() : 0L);
    for (Node child : children(node)) {
      size += of(child);
    }
    if (size > EXPANDED_MAX) {
      throw new IllegalArgumentException(
          "the aliases of the rules expand to more than "
              + EXPANDED_MAX
              + " characters: use fewer, and do not nest them");
    }
    sizes.put(node, size);
    return size;
  }

  private static List<Node> children(Node node) {
    return switch (node) {
      case SequenceNode list -> list.getValue();
      case MappingNode map ->
          map.getValue().stream()
              .flatMap(entry -> Stream.of(entry.getKeyNode(), entry.getValueNode()))
              .toList();
      default -> List.of();
    };
  }
}
