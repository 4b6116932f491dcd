package io.rafttsdb.node.rules.template;

import io.rafttsdb.promql.ast.Expr.Span;
import java.util.List;
import java.util.Map;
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
  final List<TemplateNode> body;

  /** Named templates, for {@code {{template}}}. */
  final Map<String, List<TemplateNode>> defined;

  Template(String text, List<TemplateNode> body, Map<String, List<TemplateNode>> defined) {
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
}
