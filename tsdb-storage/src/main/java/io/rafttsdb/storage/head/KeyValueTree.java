package io.rafttsdb.storage.head;

import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.model.Labels.Bytewise;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Key-values by key, as an immutable AVL tree. A change copies one path and shares the rest, so the
 * cost of a rule group's commit does not grow with the number of groups.
 */
final class KeyValueTree {
  static final KeyValueTree EMPTY = new KeyValueTree(null);

  private static final class Node {
    final @Nullable Node left;
    final KeyValue entry;
    final @Nullable Node right;
    final int height;
    final int size;

    Node(@Nullable Node left, KeyValue entry, @Nullable Node right) {
      this.left = left;
      this.entry = entry;
      this.right = right;
      this.height = 1 + Math.max(height(left), height(right));
      this.size = 1 + size(left) + size(right);
    }
  }

  private final @Nullable Node root;

  private KeyValueTree(@Nullable Node root) {
    this.root = root;
  }

  int size() {
    return size(root);
  }

  private static int size(@Nullable Node node) {
    return node == null ? 0 : node.size;
  }

  int height() {
    return height(root);
  }

  private static int height(@Nullable Node node) {
    return node == null ? 0 : node.height;
  }

  @Nullable KeyValue get(String key) {
    Node node = root;
    while (node != null) {
      int order = Bytewise.ORDER.compare(key, node.entry.key());
      if (order == 0) {
        return node.entry;
      }
      node = order < 0 ? node.left : node.right;
    }
    return null;
  }

  /** Sorted by key. */
  List<KeyValue> startingWith(String prefix) {
    List<KeyValue> found = new ArrayList<>();
    collect(root, prefix, found);
    return found;
  }

  private static void collect(@Nullable Node node, String prefix, List<KeyValue> found) {
    if (node == null) {
      return;
    }
    if (node.entry.key().startsWith(prefix)) {
      collect(node.left, prefix, found);
      found.add(node.entry);
      collect(node.right, prefix, found);
    } else {
      boolean isBefore = Bytewise.ORDER.compare(prefix, node.entry.key()) < 0;
      collect(isBefore ? node.left : node.right, prefix, found);
    }
  }

  KeyValueTree with(KeyValue entry) {
    return new KeyValueTree(changed(root, entry.key(), entry));
  }

  KeyValueTree without(String key) {
    return new KeyValueTree(changed(root, key, null));
  }

  /** A null entry removes the key. */
  private static @Nullable Node changed(@Nullable Node node, String key, @Nullable KeyValue entry) {
    if (node == null) {
      return entry == null ? null : new Node(null, entry, null);
    }
    int order = Bytewise.ORDER.compare(key, node.entry.key());
    if (order < 0) {
      return balanced(changed(node.left, key, entry), node.entry, node.right);
    } else if (order > 0) {
      return balanced(node.left, node.entry, changed(node.right, key, entry));
    } else if (entry != null) {
      return new Node(node.left, entry, node.right);
    }
    Node next = node.right;
    if (next == null) {
      return node.left;
    }
    while (next.left != null) {
      next = next.left;
    }
    return balanced(node.left, next.entry, changed(node.right, next.entry.key(), null));
  }

  /** The heights of the two sides may differ by two. */
  private static Node balanced(@Nullable Node left, KeyValue entry, @Nullable Node right) {
    if (left != null && left.height > height(right) + 1) {
      if (height(left.left) >= height(left.right)) {
        return new Node(left.left, left.entry, new Node(left.right, entry, right));
      }
      Node top = Objects.requireNonNull(left.right);
      return new Node(
          new Node(left.left, left.entry, top.left), top.entry, new Node(top.right, entry, right));
    }
    if (right != null && right.height > height(left) + 1) {
      if (height(right.right) >= height(right.left)) {
        return new Node(new Node(left, entry, right.left), right.entry, right.right);
      }
      Node top = Objects.requireNonNull(right.left);
      return new Node(
          new Node(left, entry, top.left),
          top.entry,
          new Node(top.right, right.entry, right.right));
    }
    return new Node(left, entry, right);
  }
}
