package io.rafttsdb.node.template;

import java.util.Arrays;

/** Go compares values of one kind only: a whole number and one with a fraction are of two. */
final class Comparisons {

  private Comparisons() {}

  static boolean equal(Object left, Object right) {
    if (left == Nil.NIL || right == Nil.NIL) {
      return left.equals(right);
    }
    checkKinds(left, right);
    if (left instanceof Double a && right instanceof Double b) {
      return a.doubleValue() == b.doubleValue(); // false for NaN, unlike equals
    }
    return left.equals(right);
  }

  static boolean less(Object left, Object right) {
    checkKinds(left, right);
    return switch (left) {
      case Long a when right instanceof Long b -> a < b;
      case Double a when right instanceof Double b -> a < b;
      case String a when right instanceof String b -> compare(a, b) < 0;
      default -> throw new IllegalArgumentException(Values.type(left) + " has no order");
    };
  }

  static boolean lessOrEqual(Object left, Object right) {
    return less(left, right) || equal(left, right);
  }

  /** By code points, which is the order of UTF-8. */
  private static int compare(String left, String right) {
    return Arrays.compare(left.codePoints().toArray(), right.codePoints().toArray());
  }

  private static void checkKinds(Object left, Object right) {
    boolean basic =
        left instanceof Boolean
            || left instanceof Long
            || left instanceof Double
            || left instanceof String;
    if (!basic || left.getClass() != right.getClass()) {
      String hint = left instanceof Number && right instanceof Number ? ": write 5.0 for 5" : "";
      throw new IllegalArgumentException(
          "can't compare " + Values.type(left) + " with " + Values.type(right) + hint);
    }
  }
}
