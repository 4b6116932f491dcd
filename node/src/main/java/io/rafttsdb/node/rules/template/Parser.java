package io.rafttsdb.node.rules.template;

import io.rafttsdb.node.rules.template.Lexer.Kind;
import io.rafttsdb.node.rules.template.Lexer.Token;
import io.rafttsdb.node.rules.template.Template.TemplateError;
import io.rafttsdb.node.rules.template.TemplateNode.Command;
import io.rafttsdb.node.rules.template.TemplateNode.Control;
import io.rafttsdb.node.rules.template.TemplateNode.Invocation;
import io.rafttsdb.node.rules.template.TemplateNode.Keyword;
import io.rafttsdb.node.rules.template.TemplateNode.Operand;
import io.rafttsdb.node.rules.template.TemplateNode.Operand.Constant;
import io.rafttsdb.node.rules.template.TemplateNode.Operand.Dot;
import io.rafttsdb.node.rules.template.TemplateNode.Operand.Field;
import io.rafttsdb.node.rules.template.TemplateNode.Operand.Function;
import io.rafttsdb.node.rules.template.TemplateNode.Operand.Parentheses;
import io.rafttsdb.node.rules.template.TemplateNode.Operand.Variable;
import io.rafttsdb.node.rules.template.TemplateNode.Pipeline;
import io.rafttsdb.node.rules.template.Values.Nil;
import io.rafttsdb.promql.parse.Literals;
import io.rafttsdb.storage.api.Refusal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Builds a template's syntax tree and rejects what {@link Expansion} can't execute. Variables are
 * checked here, so that an undefined one fails when the template is loaded.
 */
final class Parser {

  /** Maximum nesting of actions, parentheses and fields. */
  private static final int DEPTH_MAX = 100;

  private static final Set<String> KEYWORDS =
      Set.of(
          "if", "else", "end", "range", "with", "define", "template", "block", "break", "continue");

  private final String template;
  private final List<Token> tokens;
  private final Map<String, List<TemplateNode>> defined = new HashMap<>();
  private List<String> variables = new ArrayList<>(List.of("$"));
  private int at;
  private int ranges; // enclosing range actions
  private int depth;

  private Parser(String template) {
    this.template = template;
    this.tokens = Lexer.tokens(template);
    variables.addAll(Template.FIELDS.keySet());
  }

  /**
   * @throws TemplateError for the first fault
   */
  static Template parse(String template) {
    Parser parser = new Parser(template);
    List<TemplateNode> body = parser.nodes(true);
    if (parser.peek().kind() != Kind.END) {
      throw parser.unexpected(
          parser.tokens.get(parser.at + 1), "there is no matching opening action");
    }
    return new Template(template, body, Map.copyOf(parser.defined));
  }

  private Token peek() {
    return tokens.get(at);
  }

  private Token take() {
    return tokens.get(at++);
  }

  private boolean takeIf(Kind kind, String text) {
    boolean found = peek().is(kind, text);
    at += found ? 1 : 0;
    return found;
  }

  private TemplateError error(int offset, String problem) {
    return new TemplateError(template, offset, problem);
  }

  private TemplateError unexpected(Token token, String why) {
    String name =
        token.kind() == Kind.END
            ? "end of the template"
            : token.kind() == Kind.CLOSE ? "}}" : token.text();
    return error(token.offset(), "unexpected " + name + ", " + why);
  }

  private void descend(int offset) {
    if (++depth > DEPTH_MAX) {
      throw error(offset, "expected at most " + DEPTH_MAX + " levels within each other, got more");
    }
  }

  /** Parses up to the {@code {{end}}} or {@code {{else}}} of the enclosing action. */
  private List<TemplateNode> nodes(boolean top) {
    List<TemplateNode> nodes = new ArrayList<>();
    while (peek().kind() != Kind.END) {
      Token token = peek();
      if (token.kind() == Kind.TEXT) {
        nodes.add(new TemplateNode.Text(token.offset(), take().text()));
        continue;
      }
      Token word = tokens.get(at + 1);
      if (word.is(Kind.WORD, "end") || word.is(Kind.WORD, "else")) {
        break;
      }
      at++;
      if (top && takeIf(Kind.WORD, "define")) {
        String name = name("define");
        close();
        define(word, name);
      } else {
        nodes.add(action(word));
      }
    }
    return List.copyOf(nodes);
  }

  private TemplateNode action(Token word) {
    int offset = word.offset();
    if (word.kind() == Kind.WORD && KEYWORDS.contains(word.text())) {
      at++;
      return switch (word.text()) {
        case "if", "with", "range" -> control(word);
        case "template" -> {
          String name = name("template");
          yield new Invocation(offset, name, argument());
        }
        case "block" -> {
          String name = name("block");
          Invocation invocation = new Invocation(offset, name, pipeline(false));
          close();
          define(word, name);
          yield invocation;
        }
        case "break", "continue" -> {
          close();
          if (ranges == 0) {
            throw unexpected(word, "expected it inside a range");
          }
          yield word.text().equals("break")
              ? new TemplateNode.Break(offset)
              : new TemplateNode.Continue(offset);
        }
        default -> throw unexpected(word, "expected it outside of other actions");
      };
    }
    Pipeline pipeline = pipeline(false);
    close();
    return new TemplateNode.Output(offset, pipeline);
  }

  private @Nullable Pipeline argument() {
    Pipeline argument = peek().kind() == Kind.CLOSE ? null : pipeline(false);
    close();
    return argument;
  }

  private void close() {
    if (peek().kind() != Kind.CLOSE) {
      throw unexpected(peek(), "expected }}");
    }
    at++;
  }

  private String name(String of) {
    Token token = take();
    if (token.kind() != Kind.STRING) {
      throw unexpected(token, "expected the name of the template in quotes after " + of);
    }
    return string(token);
  }

  private void define(Token word, String name) {
    List<String> outer = variables;
    int outerRanges = ranges;
    variables = new ArrayList<>(List.of("$"));
    ranges = 0;
    descend(word.offset());
    List<TemplateNode> body = nodes(false);
    depth--;
    end(word);
    variables = outer;
    ranges = outerRanges;
    if (defined.putIfAbsent(name, body) != null) {
      throw error(word.offset(), "a template \"" + name + "\" is defined already");
    }
  }

  /** Consumes {@code {{end}}}. */
  private void end(Token of) {
    if (peek().kind() == Kind.END) {
      throw error(of.offset(), "expected {{end}} for this " + of.text());
    }
    at++;
    if (!takeIf(Kind.WORD, "end")) {
      throw unexpected(peek(), "expected {{end}}");
    }
    close();
  }

  private Control control(Token word) {
    Keyword keyword = Keyword.valueOf(word.text().toUpperCase(Locale.ROOT));
    descend(word.offset());
    int outside = variables.size();
    int outerRanges = ranges;
    Pipeline pipeline = pipeline(keyword == Keyword.RANGE);
    close();
    ranges += keyword == Keyword.RANGE ? 1 : 0;
    List<TemplateNode> body = nodes(false);
    ranges = outerRanges;
    List<TemplateNode> otherwise = otherwise(word);
    variables.subList(outside, variables.size()).clear();
    depth--;
    return new Control(word.offset(), keyword, pipeline, body, otherwise);
  }

  /** Consumes the {@code {{else}}} branch of an action, if it has one, and its {@code {{end}}}. */
  private List<TemplateNode> otherwise(Token word) {
    List<TemplateNode> nodes = List.of();
    if (peek().kind() == Kind.OPEN && tokens.get(at + 1).is(Kind.WORD, "else")) {
      at += 2;
      if (!word.text().equals("range") && peek().is(Kind.WORD, word.text())) {
        return List.of(control(take())); // consumes the shared {{end}}
      }
      close();
      nodes = nodes(false);
    }
    end(word);
    return nodes;
  }

  private Pipeline pipeline(boolean ofRange) {
    int offset = peek().offset();
    descend(offset);
    List<String> targets = targets(ofRange);
    boolean declares = !targets.isEmpty() && take().isSymbol(":=");
    List<Command> commands = new ArrayList<>();
    do {
      commands.add(command(!commands.isEmpty()));
    } while (takeIf(Kind.SYMBOL, "|"));
    if (declares) {
      variables.addAll(targets);
    }
    depth--;
    return new Pipeline(offset, targets, declares, List.copyOf(commands));
  }

  /** Consumes the variables before {@code :=} or {@code =}, but not the operator. */
  private List<String> targets(boolean ofRange) {
    Token first = peek();
    if (first.kind() != Kind.VARIABLE) {
      return List.of();
    }
    int count = ofRange && tokens.get(at + 1).isSymbol(",") ? 2 : 1;
    Token last = tokens.get(at + 2 * (count - 1));
    Token sets = tokens.get(at + 2 * count - 1);
    if (last.kind() != Kind.VARIABLE || !(sets.isSymbol(":=") || sets.isSymbol("="))) {
      return List.of();
    }
    at += 2 * count - 1;
    List<String> targets = count == 1 ? List.of(first.text()) : List.of(first.text(), last.text());
    if (sets.isSymbol("=")) {
      targets.forEach(name -> checkVariable(name, first.offset()));
    }
    return targets;
  }

  private void checkVariable(String name, int offset) {
    if (!variables.contains(name)) {
      throw error(offset, "undefined variable " + name);
    }
  }

  private Command command(boolean piped) {
    Token first = peek();
    List<Operand> words = new ArrayList<>();
    while (!isEndOfCommand(peek())) {
      if (!words.isEmpty() && !peek().spaced()) {
        throw unexpected(peek(), "expected a space before it");
      }
      words.add(operand());
    }
    if (words.isEmpty()) {
      throw unexpected(first, "expected a value");
    }
    Operand head = words.getFirst();
    if (piped && (head instanceof Constant || head instanceof Dot)) {
      throw unexpected(first, "expected a function after |");
    }
    if (head instanceof Constant constant && constant.value() == Nil.NIL) {
      throw unexpected(first, "expected a value");
    }
    if (head instanceof Function function && function.name().equals("printf")) {
      checkFormat(words);
    }
    return new Command(List.copyOf(words));
  }

  private void checkFormat(List<Operand> words) {
    if (words.size() > 1
        && words.get(1) instanceof Constant(int offset, Object value)
        && value instanceof String format) {
      String unsupported = Format.unsupported(format);
      if (!unsupported.isEmpty()) {
        throw error(offset, unsupported + " of printf is not supported");
      }
    }
  }

  private static boolean isEndOfCommand(Token token) {
    return token.kind() == Kind.CLOSE || token.isSymbol("|") || token.isSymbol(")");
  }

  private Operand operand() {
    Token token = take();
    int offset = token.offset();
    Operand operand =
        switch (token.kind()) {
          case STRING -> new Constant(offset, string(token));
          case CHARACTER -> new Constant(offset, character(token));
          case NUMBER -> new Constant(offset, number(token));
          case WORD -> word(token);
          case FIELD -> new Field(offset, new Dot(offset), token.text());
          case VARIABLE -> {
            checkVariable(token.text(), offset);
            yield new Variable(offset, token.text());
          }
          case SYMBOL -> {
            if (token.text().equals(".")) {
              yield new Dot(offset);
            }
            if (!token.text().equals("(")) {
              throw unexpected(token, "expected a value");
            }
            Pipeline inner = pipeline(false);
            if (!takeIf(Kind.SYMBOL, ")")) {
              throw unexpected(peek(), "expected )");
            }
            yield new Parentheses(offset, inner);
          }
          default -> throw unexpected(token, "expected a value");
        };
    return fields(operand);
  }

  private Operand fields(Operand operand) {
    Operand last = operand;
    int outside = depth;
    while (peek().kind() == Kind.FIELD && !peek().spaced()) {
      Token field = take();
      if (operand instanceof Constant || operand instanceof Dot) {
        throw unexpected(field, "this value has no fields");
      }
      descend(field.offset());
      last = new Field(field.offset(), last, field.text());
    }
    depth = outside;
    return last;
  }

  private Operand word(Token token) {
    String word = token.text();
    return switch (word) {
      case "true", "false" -> new Constant(token.offset(), word.equals("true"));
      case "nil" -> new Constant(token.offset(), Nil.NIL);
      default -> {
        if (KEYWORDS.contains(word)) {
          throw unexpected(token, "expected it at the beginning of an action");
        }
        Optional<Refusal> refusal = Functions.refusal(word);
        if (refusal.isPresent()) {
          throw error(token.offset(), "function " + word + " " + refusal.get().reason());
        }
        yield new Function(token.offset(), word);
      }
    };
  }

  private String string(Token token) {
    try {
      return Literals.string(token.text());
    } catch (IllegalArgumentException e) {
      throw error(token.offset(), String.valueOf(e.getMessage()));
    }
  }

  private long character(Token token) {
    String one = string(token);
    if (one.codePointCount(0, one.length()) != 1) {
      throw unexpected(token, "expected one character in single quotes");
    }
    return one.codePointAt(0);
  }

  private Object number(Token token) {
    if (token.text().endsWith("i")) {
      throw error(token.offset(), "complex numbers are not supported, got " + token.text());
    }
    Object number = Values.parseNumber(token.text());
    if (number == Nil.NIL) {
      throw unexpected(token, "expected a number");
    }
    return number;
  }
}
