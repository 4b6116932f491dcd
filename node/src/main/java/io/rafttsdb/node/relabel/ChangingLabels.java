package io.rafttsdb.node.relabel;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.rafttsdb.node.relabel.RelabelRules.LabelsTooLong;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.regex.RegexInput;
import io.rafttsdb.storage.regex.RegexTemplate;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * A label set while rules change it. Each rule can multiply its size, so every text is measured and
 * charged before it is made. For one thread.
 */
final class ChangingLabels implements AutoCloseable {

  /** Memory of a label without its characters, in this set and in a copy. */
  private static final int LABEL_BYTES = 192;

  private static final int CHARACTER_BYTES = 6;

  /** Ordinary label sets stay below this, and never touch the budget. */
  private static final long UNCHARGED_BYTES = 64 << 10;

  private final Map<String, String> labels = new TreeMap<>();
  private final long charactersMax;
  private final RequestBudget budget;
  private long characters;
  private long coveredBytes = UNCHARGED_BYTES;

  ChangingLabels(long charactersMax, RequestBudget budget) {
    this.charactersMax = charactersMax;
    this.budget = budget;
  }

  String get(String name) {
    return labels.getOrDefault(name, "");
  }

  /** An empty value removes the label; an empty name is ignored. */
  void set(String name, String value) {
    if (name.isEmpty()) {
      return;
    }
    String before = value.isEmpty() ? labels.remove(name) : labels.put(name, value);
    characters -= before == null ? 0 : name.length() + before.length();
    characters += value.isEmpty() ? 0 : name.length() + value.length();
    if (characters > charactersMax) {
      throw new LabelsTooLong(charactersMax);
    }
    reserve(0);
  }

  void removeIf(Predicate<String> isRemoved) {
    labels.keySet().stream().filter(isRemoved).toList().forEach(name -> set(name, ""));
  }

  Map<String, String> copy() {
    return new TreeMap<>(labels);
  }

  String joined(List<String> names, String separator) {
    long length = (long) separator.length() * Math.max(0, names.size() - 1);
    for (String name : names) {
      length += get(name).length();
    }
    reserve(length);
    return names.stream().map(this::get).collect(Collectors.joining(separator));
  }

  /** A matcher that checks the deadline while it reads a long text. */
  Matcher matcher(Pattern pattern, String text) {
    return pattern.matcher(RegexInput.of(text, budget::checkDeadline));
  }

  String expand(String template, Matcher match, Pattern pattern) {
    RegexTemplate parsed = new RegexTemplate(template);
    reserve(parsed.length(match, pattern));
    return parsed.expand(match, pattern);
  }

  /** Makes sure that a text of this length may exist beside the labels. */
  private void reserve(long length) {
    if (length > charactersMax) {
      throw new LabelsTooLong(charactersMax);
    }
    long bytes = (long) LABEL_BYTES * labels.size() + CHARACTER_BYTES * (characters + length);
    if (bytes > coveredBytes) {
      budget.checkDeadline();
      budget.charge(bytes + UNCHARGED_BYTES - coveredBytes);
      coveredBytes = bytes + UNCHARGED_BYTES;
    }
  }

  Labels build() {
    Labels.Builder built = new Labels.Builder();
    labels.forEach(built::set);
    return built.build();
  }

  @Override
  public void close() {
    if (coveredBytes > UNCHARGED_BYTES) {
      budget.release(coveredBytes - UNCHARGED_BYTES);
    }
  }
}
