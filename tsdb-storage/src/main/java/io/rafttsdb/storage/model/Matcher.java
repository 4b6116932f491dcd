package io.rafttsdb.storage.model;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One condition on a label. A label that a series lacks has the empty value. Regular expressions
 * follow RE2's rules, match the whole value, and a dot matches a newline too.
 */
public final class Matcher {

  public enum Type {
    EQUAL("="),
    NOT_EQUAL("!="),
    REGEX("=~"),
    NOT_REGEX("!~");

    private final String symbol;

    Type(String symbol) {
      this.symbol = symbol;
    }

    public String symbol() {
      return symbol;
    }
  }

  private final Type type;
  private final String name;
  private final String value;
  private final @Nullable Set<String> literals; // all matches, if the regex is literal
  private final @Nullable RegexAlternatives alternatives; // for a regex of many alternatives
  private final @Nullable Pattern pattern; // for any other regex

  public Matcher(Type type, String name, String value) {
    this.type = type;
    this.name = name;
    this.value = value;
    boolean isRegex = type == Type.REGEX || type == Type.NOT_REGEX;
    this.literals = isRegex ? LiteralRegex.values(value) : null;
    boolean isCompiled = isRegex && literals == null;
    try {
      this.alternatives = isCompiled ? RegexAlternatives.of(value) : null;
      this.pattern = isCompiled && alternatives == null ? RegexAlternatives.compile(value) : null;
    } catch (PatternSyntaxException e) {
      throw new IllegalArgumentException(
          "error parsing regexp: " + e.getDescription() + ": `" + e.getPattern() + "`", e);
    }
  }

  public Type type() {
    return type;
  }

  public String name() {
    return name;
  }

  public String value() {
    return value;
  }

  public boolean matches(String labelValue) {
    return switch (type) {
      case EQUAL -> value.equals(labelValue);
      case NOT_EQUAL -> !value.equals(labelValue);
      case REGEX -> matchesExpression(labelValue);
      case NOT_REGEX -> !matchesExpression(labelValue);
    };
  }

  public boolean matchesEmpty() {
    return matches("");
  }

  private boolean matchesExpression(String labelValue) {
    if (pattern != null) {
      return pattern.matcher(labelValue).matches();
    }
    return alternatives != null
        ? alternatives.matches(labelValue)
        : literals != null && literals.contains(labelValue);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Matcher matcher
        && type == matcher.type
        && name.equals(matcher.name)
        && value.equals(matcher.value);
  }

  @Override
  public int hashCode() {
    return (type.hashCode() * 31 + name.hashCode()) * 31 + value.hashCode();
  }

  /** As PromQL writes it: {@code job=~"a|b"}. */
  @Override
  public String toString() {
    return name + type.symbol + "\"" + value.replace("\\", "\\\\").replace("\"", "\\\"") + "\"";
  }
}
