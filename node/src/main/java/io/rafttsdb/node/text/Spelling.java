package io.rafttsdb.node.text;

import java.util.Collection;
import java.util.Comparator;
import java.util.TreeSet;

/** Suggests the word that a typo was meant to be. */
public final class Spelling {

  private Spelling() {}

  /** The closest known word; empty if its edit distance exceeds {@code distanceMax}. */
  public static String closest(String word, Collection<String> known, int distanceMax) {
    return new TreeSet<>(known)
        .stream()
            .filter(each -> Math.abs(each.length() - word.length()) <= distanceMax)
            .min(Comparator.comparingInt(each -> distance(each, word)))
            .filter(each -> distance(each, word) <= distanceMax)
            .orElse("");
  }

  /** Levenshtein distance. */
  private static int distance(String left, String right) {
    int[] previous = new int[right.length() + 1];
    int[] current = new int[right.length() + 1];
    for (int j = 0; j <= right.length(); j++) {
      previous[j] = j;
    }
    for (int i = 1; i <= left.length(); i++) {
      current[0] = i;
      for (int j = 1; j <= right.length(); j++) {
        int change = left.charAt(i - 1) == right.charAt(j - 1) ? 0 : 1;
        current[j] = Math.min(Math.min(current[j - 1], previous[j]) + 1, previous[j - 1] + change);
      }
      int[] spare = previous;
      previous = current;
      current = spare;
    }
    return previous[right.length()];
  }
}
