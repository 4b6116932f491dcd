package io.rafttsdb.node.rules.state;

import io.rafttsdb.node.text.JsonObject;
import java.io.IOException;

/**
 * The last evaluation of a rule.
 *
 * @param error empty on success
 * @param results number of series or alerts produced
 * @param read number of series that its selectors matched; -1 if it has none or the query failed
 * @param omitted number of alerts that found no room
 * @param refusal why results were not stored; empty if all were. It is known only after the slot is
 *     committed, so it has a field of its own, which the next slot starts with.
 */
public record RuleStatus(
    String error,
    long evaluatedMs,
    long nanos,
    int results,
    int read,
    int omitted,
    String refusal) {
  /** An error may quote a long expression or label set, and the status goes into the log. */
  private static final int ERROR_LENGTH_MAX = 4 << 10;

  public RuleStatus {
    error = cut(error, ERROR_LENGTH_MAX);
  }

  RuleStatus with(String otherError) {
    return new RuleStatus(otherError, evaluatedMs, nanos, results, read, omitted, refusal);
  }

  public RuleStatus refused(String why) {
    return new RuleStatus(error, evaluatedMs, nanos, results, read, omitted, why);
  }

  RuleStatus cutTo(int lengthMax) {
    return with(cut(error, lengthMax)).refused(cut(refusal, lengthMax));
  }

  /** What users are shown as the rule's error; empty if it is healthy. */
  public String problem() {
    return error.isEmpty() ? refusal : error;
  }

  public boolean isOk() {
    return problem().isEmpty();
  }

  /** Hints at a misspelled metric name: such a rule records nothing and never fires. */
  public boolean findsNothing() {
    return read == 0;
  }

  JsonObject json() {
    JsonObject json =
        new JsonObject()
            .with("error", error)
            .with("evaluatedMs", evaluatedMs)
            .with("nanos", nanos)
            .with("series", results)
            .with("read", read);
    if (omitted > 0) {
      json.with("omitted", omitted);
    }
    return refusal.isEmpty() ? json : json.with("refusal", refusal);
  }

  static RuleStatus of(JsonObject json) throws IOException {
    return new RuleStatus(
        json.text("error"),
        json.number("evaluatedMs"),
        json.number("nanos"),
        (int) json.number("series"),
        json.has("read") ? (int) json.number("read") : -1, // absent in older entries
        json.has("omitted") ? (int) json.number("omitted") : 0,
        json.has("refusal") ? json.text("refusal") : "");
  }

  private static String cut(String error, int lengthMax) {
    if (error.length() <= lengthMax) {
      return error;
    }
    boolean splitsPair = Character.isHighSurrogate(error.charAt(lengthMax - 1));
    return error.substring(0, splitsPair ? lengthMax - 1 : lengthMax) + "...";
  }
}
