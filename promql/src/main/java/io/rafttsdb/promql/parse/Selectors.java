package io.rafttsdb.promql.parse;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.MatrixSelector;
import io.rafttsdb.promql.ast.Expr.Modifiable;
import io.rafttsdb.promql.ast.Expr.Span;
import io.rafttsdb.promql.ast.Expr.Subquery;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.promql.ast.Modifiers;
import io.rafttsdb.promql.ast.Modifiers.At;
import io.rafttsdb.promql.ast.Modifiers.RangeEnds;
import io.rafttsdb.promql.ast.NumberText;
import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.promql.parse.Durations.Duration;
import io.rafttsdb.promql.parse.Tokens.Token;
import io.rafttsdb.promql.parse.Tokens.Token.Kind;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RegexCompiler;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Reads selectors, and the ranges and modifiers that follow an expression. */
final class Selectors {

  static final String LABEL_MATCHING = "label matching";
  private static final String AFTER_SELECTOR =
      " modifier must be preceded by an instant vector selector or range vector selector";

  /** Maximum distance of an {@code @} time from 1970, so that time arithmetic can't overflow. */
  static final double AT_SECONDS_MAX = 1e15;

  private final Tokens tokens;
  private final Durations durations;
  private final RegexCompiler regexes;
  private final boolean allowsRangeEnds; // anchored and smoothed are enabled

  Selectors(Tokens tokens, RegexCompiler regexes, boolean allowsRangeEnds) {
    this.regexes = regexes;
    this.tokens = tokens;
    this.allowsRangeEnds = allowsRangeEnds;
    this.durations = new Durations(tokens);
  }

  Expr vectorSelector() {
    Token first = tokens.peek();
    List<Matcher> matchers = new ArrayList<>();
    if (first.kind() != Kind.LEFT_BRACE) {
      tokens.take();
      matchers.add(new Matcher(Matcher.Type.EQUAL, Labels.METRIC_NAME, first.text()));
    }
    if (tokens.takeIf(Kind.LEFT_BRACE)) {
      while (!tokens.takeIf(Kind.RIGHT_BRACE)) {
        matchers.add(matcher());
        if (!tokens.takeIf(Kind.COMMA) && tokens.peek().kind() != Kind.RIGHT_BRACE) {
          throw tokens.unexpected(LABEL_MATCHING, "\",\" or \"}\"");
        }
      }
    }
    if (first.kind() != Kind.LEFT_BRACE) {
      checkOneName(first, matchers);
    }
    return new VectorSelector(matchers, Modifiers.NONE, tokens.spanFrom(first.start()));
  }

  private void checkOneName(Token name, List<Matcher> matchers) {
    for (Matcher matcher : matchers.subList(1, matchers.size())) {
      if (matcher.name().equals(Labels.METRIC_NAME)) {
        throw tokens.error(
            name.start(),
            String.format(
                Locale.ROOT,
                "metric name must not be set twice: %s or %s",
                Quoting.quote(name.text()),
                Quoting.quote(matcher.value())));
      }
    }
  }

  private Matcher matcher() {
    Token label = tokens.peek();
    if (label.kind() != Kind.WORD && label.kind() != Kind.STRING) {
      throw tokens.unexpected(LABEL_MATCHING, "identifier or \"}\"");
    }
    tokens.take();
    Matcher.Type type = tokens.peek().matcherType();
    if (label.kind() == Kind.STRING && type == null) {
      if (tokens.peek().kind() != Kind.COMMA && tokens.peek().kind() != Kind.RIGHT_BRACE) {
        throw tokens.unexpected(LABEL_MATCHING, "\",\" or \"}\"");
      }
      return new Matcher(Matcher.Type.EQUAL, Labels.METRIC_NAME, tokens.string(label));
    }
    if (type == null) {
      throw tokens.unexpected(LABEL_MATCHING, "label matching operator");
    }
    tokens.take();
    Token value = tokens.take(Kind.STRING, LABEL_MATCHING, "string");
    String name = label.kind() == Kind.STRING ? tokens.labelName(label) : label.text();
    String text = tokens.string(value);
    return tokens.read(label, () -> regexes.matcher(type, name, text));
  }

  /** Parses the range or modifier that follows an expression; null if there is none. */
  @Nullable Expr withSuffix(Expr expr) {
    if (tokens.peek().kind() == Kind.LEFT_BRACKET) {
      return range(expr);
    }
    if (tokens.takeWord("offset")) {
      return withOffset(expr, durations.offset());
    }
    if (tokens.takeIf(Kind.AT)) {
      return withAt(expr, at(expr));
    }
    if (tokens.peek().isWord(RangeEnds.ANCHORED.word())) {
      return withEnds(expr, RangeEnds.ANCHORED);
    }
    return tokens.peek().isWord(RangeEnds.SMOOTHED.word())
        ? withEnds(expr, RangeEnds.SMOOTHED)
        : null;
  }

  private Expr withEnds(Expr expr, RangeEnds ends) {
    int start = expr.span().start();
    if (!allowsRangeEnds) {
      throw tokens.error(start, ends.word() + " modifier is experimental and not enabled");
    }
    tokens.take();
    if (!(expr instanceof Modifiable selector) || expr instanceof Subquery) {
      throw tokens.error(start, ends.word() + AFTER_SELECTOR);
    }
    Modifiers modifiers = selector.modifiers();
    if (modifiers.ends() != RangeEnds.PLAIN && modifiers.ends() != ends) {
      throw tokens.error(start, "anchored and smoothed modifiers cannot be used together");
    }
    return selector.with(modifiers.withEnds(ends), tokens.spanFrom(start));
  }

  private Expr range(Expr expr) {
    Token open = tokens.take();
    Duration range = durations.inBrackets("number or duration");
    int stepStart = tokens.peek().start() + 1;
    if (tokens.takeIf(Kind.COLON)) {
      Duration step = new Duration(0, null);
      if (tokens.peek().kind() != Kind.RIGHT_BRACKET) {
        step = durations.inBrackets("number or duration or \"]\"");
      }
      Token close = tokens.take(Kind.RIGHT_BRACKET, "subquery selector", "\"]\"");
      Span span = expr.span().to(close.span());
      Span stepSpan = new Span(stepStart, close.start());
      return new Subquery(
          expr, range.ms(), range.expr(), step.ms(), step.expr(), stepSpan, Modifiers.NONE, span);
    }
    Token close = tokens.take(Kind.RIGHT_BRACKET, "subquery or range", "\":\" or \"]\"");
    if (!(expr instanceof VectorSelector selector)) {
      throw tokens.error(open.start(), "ranges only allowed for vector selectors");
    }
    if (selector.modifiers().hasOffset()) {
      throw tokens.error(open.start(), "no offset modifiers allowed before range");
    }
    if (selector.modifiers().at() != null) {
      throw tokens.error(open.start(), "no @ modifiers allowed before range");
    }
    return new MatrixSelector(selector, range.ms(), range.expr(), expr.span().to(close.span()));
  }

  private At at(Expr expr) {
    Token token = tokens.peek();
    boolean start = token.isWord("start");
    if (start || token.isWord("end")) {
      tokens.take();
      tokens.take(Kind.LEFT_PAREN, "@", "timestamp");
      tokens.take(Kind.RIGHT_PAREN, "@", "timestamp");
      return start ? new At.Start() : new At.End();
    }
    double seconds = tokens.signedNumber("@", "timestamp");
    if (!(Math.abs(seconds) <= AT_SECONDS_MAX)) {
      throw tokens.error(
          expr.span().start(),
          "timestamp out of bounds for @ modifier: " + NumberText.plain(seconds));
    }
    return new At.Time(Math.round(seconds * 1000));
  }

  private Expr withOffset(Expr expr, Duration offset) {
    int start = expr.span().start();
    Modifiable target = modifiable(expr, "offset");
    if (target.modifiers().hasOffset()) {
      throw tokens.error(start, "offset may not be set multiple times");
    }
    return target.with(
        target.modifiers().withOffset(offset.ms(), offset.expr()), tokens.spanFrom(start));
  }

  private Expr withAt(Expr expr, At at) {
    int start = expr.span().start();
    Modifiable target = modifiable(expr, "@");
    if (target.modifiers().at() != null) {
      throw tokens.error(start, "@ <timestamp> may not be set multiple times");
    }
    return target.with(target.modifiers().withAt(at), tokens.spanFrom(start));
  }

  private Modifiable modifiable(Expr expr, String modifier) {
    if (expr instanceof Modifiable target) {
      return target;
    }
    throw tokens.error(expr.span().start(), modifier + AFTER_SELECTOR + " or a subquery");
  }
}
