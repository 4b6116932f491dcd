package io.rafttsdb.node.template;

import io.rafttsdb.promql.ast.Expr.Span;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/** A parsed template. Immutable; it can be expanded any number of times, on any thread. */
public final class Template {

  /** Maximum length in characters of a template, its output and any intermediate string. */
  public static final int LENGTH_MAX = 1 << 16;

  /** An upper bound on the memory of the tokens and the syntax tree, per character. */
  private static final int PARSED_BYTES_PER_CHARACTER = 128;

  /** What Prometheus declares before each template of an alert, beside {@code $}. */
  static final Map<String, Function<AlertValues, Object>> FIELDS =
      Map.of(
          "$labels",
          AlertValues::labels,
          "$externalLabels",
          AlertValues::externalLabels,
          "$externalURL",
          AlertValues::externalUrl,
          "$value",
          AlertValues::value);

  final String text;
  final List<Node> body;

  /** Named templates, for {@code {{template}}}. */
  final Map<String, List<Node>> defined;

  Template(String text, List<Node> body, Map<String, List<Node>> defined) {
    this.text = text;
    this.body = body;
    this.defined = defined;
  }

  /**
   * Parses a template and checks all that does not depend on values.
   *
   * @throws TemplateError for the first fault, including an unsupported feature of Go's templates
   */
  public static Template parse(String text) {
    if (text.length() > LENGTH_MAX) {
      throw new TemplateError(
          text, 0, "expected at most " + LENGTH_MAX + " characters, got " + text.length());
    }
    return Parser.parse(text);
  }

  /** The memory to charge before {@link #parse}, and for as long as its result is kept. */
  public static long parsedBytes(String text) {
    return text.contains("{{")
        ? (long) PARSED_BYTES_PER_CHARACTER * Math.min(text.length(), LENGTH_MAX)
        : 0;
  }

  /**
   * Expands the template for an alert. Intermediate values are charged to the alert's budget until
   * the call ends; a refusal or a timeout of the budget is passed on as it is.
   *
   * @throws TemplateError if an argument has the wrong type, a query fails, or the length or step
   *     limit is exceeded
   */
  public String expand(AlertValues alert) {
    alert.budget().checkDeadline();
    try (ExpansionMemory memory = new ExpansionMemory(alert.budget());
        Regexes regexes = new Regexes(alert.budget())) {
      return new Expansion(this, alert, memory, regexes).expand();
    }
  }

  /**
   * The data that an alert's templates can use.
   *
   * @param labels {@code $labels}, those of the alert's series
   * @param externalUrl the cluster's URL for users
   * @param value {@code $value}: a Double, or the text of a native histogram
   * @param timeMs the evaluation time, which {@code now} returns
   * @param budget limits the memory and time of an expansion
   */
  public record AlertValues(
      SortedMap<String, String> labels,
      SortedMap<String, String> externalLabels,
      String externalUrl,
      Object value,
      long timeMs,
      Queries queries,
      RequestBudget budget) {

    public AlertValues {
      if (!(value instanceof Double || value instanceof String)) {
        throw new IllegalArgumentException("value " + value + ", expected a Double or a String");
      }
      labels = Collections.unmodifiableSortedMap(new TreeMap<>(labels));
      externalLabels = Collections.unmodifiableSortedMap(new TreeMap<>(externalLabels));
    }

    /** Implements the template function {@code query}. */
    public interface Queries {

      /**
       * Evaluates an expression at the time of the alert.
       *
       * @throws EvaluationError which becomes the template's error
       */
      List<Sample> query(String expr);

      /** Implements {@code sortByLabel}. An implementation that keeps results can keep this too. */
      default List<Sample> sorted(List<Sample> samples, String label) {
        return samples.stream().sorted(Comparator.comparing(each -> each.label(label))).toList();
      }
    }

    /**
     * One series of a query result.
     *
     * @param labels including {@code __name__}
     */
    public record Sample(SortedMap<String, String> labels, double value) {
      public Sample {
        labels = Collections.unmodifiableSortedMap(new TreeMap<>(labels));
      }

      String label(String name) {
        return labels.getOrDefault(name, "");
      }
    }
  }

  /** A template can't be parsed or expanded. The message begins with line and column. */
  public static final class TemplateError extends IllegalArgumentException {

    private static final long serialVersionUID = 1L;

    private final int offset;

    TemplateError(String template, int offset, String problem) {
      super(new Span(offset, offset).place(template) + ": " + problem);
      this.offset = offset;
    }

    /** The position in the template, in UTF-16 units from 0. */
    public int offset() {
      return offset;
    }
  }

  /** A string builder that throws when the text would exceed {@link Template#LENGTH_MAX}. */
  static final class BoundedText {

    private final StringBuilder text = new StringBuilder();

    BoundedText append(CharSequence more) {
      checkRoom(more.length());
      text.append(more);
      return this;
    }

    BoundedText append(char more, int count) {
      checkRoom(count);
      text.repeat(more, count);
      return this;
    }

    void checkRoom(long more) {
      if (more > Template.LENGTH_MAX - text.length()) {
        throw new IllegalArgumentException(
            "expected text of at most " + Template.LENGTH_MAX + " characters, got more");
      }
    }

    @Override
    public String toString() {
      return text.toString();
    }
  }
}
