package io.rafttsdb.node.template;

import io.rafttsdb.node.template.Parser.Parsed;
import java.util.List;

/** A parsed template. Immutable; it can be expanded any number of times, on any thread. */
public final class Template {

  /** Maximum length in characters of a template, its output and any intermediate string. */
  public static final int LENGTH_MAX = 1 << 16;

  /** What Prometheus declares before each template of an alert. */
  private static final List<String> VARIABLES =
      List.of("$", "$labels", "$externalLabels", "$externalURL", "$value");

  private final String text;
  private final Parsed parsed;

  private Template(String text, Parsed parsed) {
    this.text = text;
    this.parsed = parsed;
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
    return new Template(text, Parser.parse(text, VARIABLES));
  }

  /**
   * Expands the template for an alert.
   *
   * @throws TemplateError if an argument has the wrong type, a query fails, or the length or step
   *     limit is exceeded
   */
  public String expand(AlertValues alert) {
    return new Expansion(text, parsed.defined(), alert).expand(parsed.body(), VARIABLES);
  }
}
