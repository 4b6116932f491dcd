package io.rafttsdb.node.rules.state;

import io.rafttsdb.node.admission.ClockGauge.ClockVerdict;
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
 * @param carryover what it left for later slots to do
 */
public record GroupStatus(
    long slotMs,
    long sampleMs,
    String next,
    long evaluatedMs,
    long nanos,
    long missed,
    List<String> records,
    List<RuleStatus> rules,
    Carryover carryover) {

  private static final int ALL_ERRORS_LENGTH_MAX = 512 << 10;

  /** For each rule of a group; one that fails alone may use it all. */
  private static final long TENANT_ERROR_LENGTH = 512;

  public GroupStatus {
    records = List.copyOf(records);
    rules = cut(rules, ALL_ERRORS_LENGTH_MAX);
  }

  private static List<RuleStatus> cut(List<RuleStatus> rules, long allErrorsLengthMax) {
    long failed = rules.stream().filter(rule -> !rule.isOk()).count();
    int lengthMax = (int) Math.max(1, allErrorsLengthMax / Math.max(1, failed));
    return rules.stream().map(rule -> rule.cutTo(lengthMax)).toList();
  }

  /** With errors that stay within a tenant's share of the store, even if all its rules fail. */
  GroupStatus ofTenant() {
    return with(cut(rules, TENANT_ERROR_LENGTH * rules.size()), nanos);
  }

  /** The same status, with this error for each rule that has none. */
  GroupStatus failed(String error) {
    List<RuleStatus> all =
        rules.stream().map(rule -> rule.error().isEmpty() ? rule.with(error) : rule).toList();
    return new GroupStatus(
        slotMs, sampleMs, next, evaluatedMs, nanos, missed, records, all, carryover);
  }

  public GroupStatus continuedBy(String member) {
    return new GroupStatus(
        slotMs, sampleMs, member, evaluatedMs, nanos, missed, records, rules, carryover);
  }

  public GroupStatus with(Carryover other) {
    return new GroupStatus(
        slotMs, sampleMs, next, evaluatedMs, nanos, missed, records, rules, other);
  }

  public GroupStatus with(List<RuleStatus> others, long otherNanos) {
    return new GroupStatus(
        slotMs, sampleMs, next, evaluatedMs, otherNanos, missed, records, others, carryover);
  }

  /** Whether the last slot lies further in the future than the members' clocks may differ. */
  public boolean isAheadOf(long nowMs) {
    return slotMs - nowMs > ClockVerdict.OFFSET_MAX.toMillis();
  }

  /** When the last slot was done. */
  public long finishedMs() {
    return evaluatedMs + nanos / 1_000_000;
  }

  /** Without the fields that came with cluster version 8; a refusal becomes the rule's error. */
  GroupStatus inFirstFormat() {
    List<RuleStatus> plain =
        rules.stream()
            .map(rule ->
                new RuleStatus(
                    rule.problem(),
                    rule.evaluatedMs(),
                    rule.nanos(),
                    rule.results(),
                    rule.read(),
                    0,
                    ""))
            .toList();
    return with(plain, nanos).with(Carryover.NONE);
  }

  public JsonObject json() {
    JsonObject json =
        new JsonObject()
            .with("slotMs", slotMs)
            .with("sampleMs", sampleMs)
            .with("next", next)
            .with("evaluatedMs", evaluatedMs)
            .with("nanos", nanos)
            .with("missed", missed)
            .with("records", records)
            .with("rules", rules.stream().map(RuleStatus::json).toList());
    return carryover.equals(Carryover.NONE) ? json : json.with("carryover", carryover.json());
  }

  public static GroupStatus of(JsonObject json) throws IOException {
    return new GroupStatus(
        json.number("slotMs"),
        json.number("sampleMs"),
        json.text("next"),
        json.number("evaluatedMs"),
        json.number("nanos"),
        json.number("missed"),
        json.texts("records"),
        json.list("rules", RuleStatus::of),
        json.has("carryover") ? Carryover.of(json.object("carryover")) : Carryover.NONE);
  }
}
