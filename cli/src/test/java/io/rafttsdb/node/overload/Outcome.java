package io.rafttsdb.node.overload;

import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/** How a request or a rule ended, with the beginning of the node's reply. */
record Outcome(Kind kind, String text) {

  /** From best to worst. */
  enum Kind {
    ANSWERED,
    REFUSED,
    FAILED
  }

  private static final Set<Integer> REFUSING_STATUSES = Set.of(400, 413, 414, 422, 431, 503);

  /**
   * A limit is named by its value, or by the key or flag that sets it, or in Prometheus's words.
   */
  private static final Pattern NAMES_A_LIMIT =
      Pattern.compile(
          "(at most|more than|longer than|limit of|limited to|may have|of the) \\d"
              + "|the \\d+ MiB of memory that this node has"
              + "|storage\\.head-bytes-max|query\\.(timeout|max-samples|max-concurrency)"
              + "|timed out after \\d+ s"
              + "|\\d+ rule groups are already running"
              + "|would load too many samples into memory");

  private static final int SHOWN_LENGTH_MAX = 400;

  Outcome {
    text = text.substring(0, Math.min(text.length(), SHOWN_LENGTH_MAX)).replaceAll("\\s+", " ");
  }

  static Outcome answered(String text) {
    return new Outcome(Kind.ANSWERED, text);
  }

  static Outcome failed(String text) {
    return new Outcome(Kind.FAILED, text);
  }

  /** An error is a refusal only if it names a limit. */
  static Outcome ofError(String message) {
    return NAMES_A_LIMIT.matcher(message).find()
        ? new Outcome(Kind.REFUSED, message)
        : failed("names no limit: " + message);
  }

  static Outcome of(NodeProcess.Reply reply) {
    String text = reply.status() + " " + reply.text();
    if (reply.status() / 100 != 2) {
      return REFUSING_STATUSES.contains(reply.status()) ? ofError(text) : failed(text);
    }
    if (text.contains("\"result\":[]")) {
      return failed("the query found nothing, so it tests nothing: " + text);
    }
    // OTLP reports refused points with 200.
    boolean isPartial = text.contains("partialSuccess") || reply.isOtlpRefusal();
    return isPartial ? ofError(text) : answered(text);
  }

  static Outcome worst(List<Outcome> outcomes) {
    return outcomes.stream().max(Comparator.comparing(Outcome::kind)).orElseThrow();
  }
}
