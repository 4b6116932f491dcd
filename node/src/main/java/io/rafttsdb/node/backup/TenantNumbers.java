package io.rafttsdb.node.backup;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.StringJoiner;

/**
 * Names tenants by their places in a sorted list, as in {@code 0-41,43}. A thousand teams share
 * most of their metadata, and their names would make a description too large to read.
 */
record TenantNumbers(List<String> names) {

  String text(List<String> tenants) {
    int[] numbers =
        tenants.stream().mapToInt(each -> Collections.binarySearch(names, each)).sorted().toArray();
    StringJoiner ranges = new StringJoiner(",");
    for (int first = 0, last = 0; first < numbers.length; first = ++last) {
      while (last + 1 < numbers.length && numbers[last + 1] == numbers[last] + 1) {
        last++;
      }
      ranges.add(numbers[first] + (last == first ? "" : "-" + numbers[last]));
    }
    return ranges.toString();
  }

  List<String> parse(String text) throws IOException {
    List<String> tenants = new ArrayList<>();
    int next = 0;
    for (String range : text.split(",", -1)) {
      int dash = range.indexOf('-');
      int first = number(dash < 0 ? range : range.substring(0, dash), next);
      next = number(range.substring(dash + 1), first) + 1;
      tenants.addAll(names.subList(first, next));
    }
    return tenants;
  }

  private int number(String text, int min) throws IOException {
    try {
      int number = Integer.parseInt(text);
      if (number >= min && number < names.size()) {
        return number;
      }
    } catch (NumberFormatException _) {
      // told below
    }
    throw new IOException(
        "expected the number of a tenant, from "
            + min
            + " to "
            + (names.size() - 1)
            + ", got "
            + text);
  }
}
