package io.rafttsdb.node.rules;

import io.rafttsdb.node.text.JsonObject;
import java.io.IOException;
import java.util.List;

/**
 * The evaluation progress of a group. It is replicated, so every node gives the same answer.
 *
 * @param slotMs time of the last evaluated slot
 * @param sampleMs timestamp of the samples that it recorded
 * @param next name of the member that evaluates the next slot
 * @param evaluatedMs when the last slot was evaluated
 * @param nanos how long that took
 * @param missed slots skipped since the group was created
 * @param records metric names that it recorded
 */
public record GroupStatus(
    long slotMs,
    long sampleMs,
    String next,
    long evaluatedMs,
    long nanos,
    long missed,
    List<String> records,
    List<RuleStatus> rules) {

  /** An error may quote a long expression or label set, and the status goes into the log. */
  private static final int ERROR_LENGTH_MAX = 4 << 10;

  private static final int ALL_ERRORS_LENGTH_MAX = 512 << 10;

  public GroupStatus {
    records = List.copyOf(records);
    long failed = rules.stream().filter(rule -> !rule.isOk()).count();
    int lengthMax = (int) Math.max(1, ALL_ERRORS_LENGTH_MAX / Math.max(1, failed));
    rules = rules.stream().map(rule -> rule.with(cut(rule.error, lengthMax))).toList();
  }

  private static String cut(String error, int lengthMax) {
    if (error.length() <= lengthMax) {
      return error;
    }
    boolean splitsPair = Character.isHighSurrogate(error.charAt(lengthMax - 1));
    return error.substring(0, splitsPair ? lengthMax - 1 : lengthMax) + "...";
  }

  /** The same status, with this error for each rule that has none. */
  GroupStatus failed(String error) {
    List<RuleStatus> all =
        rules.stream().map(rule -> rule.isOk() ? rule.with(error) : rule).toList();
    return new GroupStatus(slotMs, sampleMs, next, evaluatedMs, nanos, missed, records, all);
  }

  GroupStatus continuedBy(String member) {
    return new GroupStatus(slotMs, sampleMs, member, evaluatedMs, nanos, missed, records, rules);
  }

  /**
   * The last evaluation of a rule.
   *
   * @param error empty on success
   * @param results number of series or alerts produced
   * @param read number of series that its selectors matched; -1 if it has none or the query failed
   */
  public record RuleStatus(String error, long evaluatedMs, long nanos, int results, int read) {

    public RuleStatus {
      error = cut(error, ERROR_LENGTH_MAX);
    }

    private RuleStatus with(String otherError) {
      return new RuleStatus(otherError, evaluatedMs, nanos, results, read);
    }

    public boolean isOk() {
      return error.isEmpty();
    }

    /** Hints at a misspelled metric name: such a rule records nothing and never fires. */
    boolean findsNothing() {
      return read == 0;
    }

    private JsonObject json() {
      return new JsonObject()
          .with("error", error)
          .with("evaluatedMs", evaluatedMs)
          .with("nanos", nanos)
          .with("series", results)
          .with("read", read);
    }

    private static RuleStatus of(JsonObject json) throws IOException {
      return new RuleStatus(
          json.text("error"),
          json.number("evaluatedMs"),
          json.number("nanos"),
          (int) json.number("series"),
          json.has("read") ? (int) json.number("read") : -1); // absent in older entries
    }
  }

  JsonObject json() {
    return new JsonObject()
        .with("slotMs", slotMs)
        .with("sampleMs", sampleMs)
        .with("next", next)
        .with("evaluatedMs", evaluatedMs)
        .with("nanos", nanos)
        .with("missed", missed)
        .with("records", records)
        .with("rules", rules.stream().map(RuleStatus::json).toList());
  }

  static GroupStatus of(JsonObject json) throws IOException {
    return new GroupStatus(
        json.number("slotMs"),
        json.number("sampleMs"),
        json.text("next"),
        json.number("evaluatedMs"),
        json.number("nanos"),
        json.number("missed"),
        json.texts("records"),
        json.list("rules", RuleStatus::of));
  }
}
