package io.rafttsdb.node.rules.template;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A node of a template's syntax tree. Offsets count UTF-16 units from 0. */
sealed interface TemplateNode {

  int offset();

  record Text(int offset, String text) implements TemplateNode {}

  /** {@code {{pipeline}}}; one that only sets a variable writes nothing. */
  record Output(int offset, Pipeline pipeline) implements TemplateNode {}

  /** {@code {{keyword pipeline}} body {{else}} otherwise {{end}}}. */
  record Control(
      int offset,
      Keyword keyword,
      Pipeline pipeline,
      List<TemplateNode> body,
      List<TemplateNode> otherwise)
      implements TemplateNode {}

  enum Keyword {
    IF,
    WITH,
    RANGE
  }

  /** {@code {{template "name" pipeline}}}. */
  record Invocation(int offset, String name, @Nullable Pipeline argument) implements TemplateNode {}

  record Break(int offset) implements TemplateNode {}

  record Continue(int offset) implements TemplateNode {}

  /**
   * Commands, each of which gets the previous one's result as its last argument.
   *
   * @param variables assigned the result; two only in {@code range}
   * @param declares whether the variables are new
   */
  record Pipeline(int offset, List<String> variables, boolean declares, List<Command> commands) {}

  /** A function with its arguments, or a value alone. */
  record Command(List<Operand> words) {}

  sealed interface Operand {

    int offset();

    record Constant(int offset, Object value) implements Operand {}

    record Dot(int offset) implements Operand {}

    record Variable(int offset, String name) implements Operand {}

    record Function(int offset, String name) implements Operand {}

    record Parentheses(int offset, Pipeline inner) implements Operand {}

    /** {@code of.field}; the last field of several is the outermost. */
    record Field(int offset, Operand of, String name) implements Operand {}
  }
}
