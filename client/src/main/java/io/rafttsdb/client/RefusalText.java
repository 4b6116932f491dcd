package io.rafttsdb.client;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The text of a 400 response to a write: a line {@code REASON: series={LABELS} timestamp=MS} for
 * each of the first refused samples, the number of further ones, and a note that all others are
 * stored. Nodes of release 0.1.0 answer in no other form.
 *
 * @param more number of refused samples that have no line
 * @param areOthersStored false if the text is about the whole request
 */
record RefusalText(List<Line> lines, long more, boolean areOthersStored) {

  private static final Pattern SAMPLE = Pattern.compile("(.*?): (series=\\{.*} timestamp=-?\\d+)");
  private static final Pattern MORE = Pattern.compile("and (\\d{1,18}) more");
  private static final String FULL_HEAD = "no new series";
  private static final String END = "all other samples of the request are stored";
  private static final String ALL_REFUSED = " that were refused at once)";

  /**
   * One refusal.
   *
   * @param sample the line from {@code series=} on; empty if it names no sample
   */
  record Line(String reason, String sample) {}

  static RefusalText parse(String text) {
    if (!text.endsWith("\n" + END)) {
      return new RefusalText(List.of(), 0, false);
    }
    List<Line> lines = new ArrayList<>();
    long more = 0;
    for (String line : text.substring(0, text.length() - END.length()).lines().toList()) {
      Matcher sample = SAMPLE.matcher(line);
      Matcher rest = MORE.matcher(line);
      if (rest.matches()) {
        more = Long.parseLong(rest.group(1));
      } else {
        lines.add(
            sample.matches() ? new Line(sample.group(1), sample.group(2)) : new Line(line, ""));
      }
    }
    return new RefusalText(lines, more, true);
  }

  /** Whether a refusal may also mean samples that an earlier attempt has stored. */
  static boolean mayBeRepeat(String reason) {
    return reason.contains("out of bounds") || reason.contains("too old sample");
  }

  /** Whether an attempt at another moment may have stored a sample with this refusal. */
  static boolean mayChange(String reason) {
    return mayBeRepeat(reason)
        || reason.contains("new series")
        || reason.equals("other reasons")
        || reason.endsWith(ALL_REFUSED);
  }

  /** Whether each line is one refusal, so that {@link #count} is exact. */
  boolean isUnderstood() {
    return lines.stream()
        .allMatch(line -> !line.sample().isEmpty() || line.reason().startsWith(FULL_HEAD));
  }

  long count() {
    return lines.size() + more;
  }

  /** The reason of each refused sample by its position, if this text tells which they are. */
  Optional<Map<Integer, String>> byPosition(List<Pending> batch) {
    List<String> names = new ArrayList<>();
    for (Pending each : batch) {
      if (each instanceof Pending.OfSample sample) {
        names.add(name(sample));
      }
    }
    List<String> reasons = lines.stream().map(Line::reason).distinct().toList();
    if (names.size() <= 1) {
      return Optional.of(Map.of(0, String.join("\n", reasons)));
    }
    if (isUnderstood() && more > 0 && count() == names.size() && reasons.size() == 1) {
      String common = reasons.get(0) + " (as the first of " + names.size() + ALL_REFUSED;
      return Optional.of(
          IntStream.range(0, names.size()).boxed().collect(Collectors.toMap(i -> i, i -> common)));
    }
    Map<Integer, String> byPosition = new HashMap<>();
    for (Line line : lines) {
      int position = names.indexOf(line.sample());
      if (position >= 0 && position == names.lastIndexOf(line.sample())) {
        byPosition.put(position, line.reason());
      }
    }
    return byPosition.size() == count() ? Optional.of(byPosition) : Optional.empty();
  }

  /** How a line names a sample. */
  private static String name(Pending.OfSample pending) {
    String end = "} timestamp=" + pending.sample().timestampMs();
    return pending.series().labels().entrySet().stream()
        .map(label -> label.getKey() + "=\"" + escaped(label.getValue()) + "\"")
        .collect(Collectors.joining(", ", "series={", end));
  }

  private static String escaped(String value) {
    return value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
  }
}
