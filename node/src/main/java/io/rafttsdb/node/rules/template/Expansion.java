package io.rafttsdb.node.rules.template;

import io.rafttsdb.node.rules.template.Functions.Call;
import io.rafttsdb.node.rules.template.GoTime.GoDuration;
import io.rafttsdb.node.rules.template.Template.TemplateError;
import io.rafttsdb.node.rules.template.TemplateNode.Command;
import io.rafttsdb.node.rules.template.TemplateNode.Control;
import io.rafttsdb.node.rules.template.TemplateNode.Invocation;
import io.rafttsdb.node.rules.template.TemplateNode.Operand;
import io.rafttsdb.node.rules.template.TemplateNode.Operand.Constant;
import io.rafttsdb.node.rules.template.TemplateNode.Operand.Dot;
import io.rafttsdb.node.rules.template.TemplateNode.Operand.Field;
import io.rafttsdb.node.rules.template.TemplateNode.Operand.Function;
import io.rafttsdb.node.rules.template.TemplateNode.Operand.Parentheses;
import io.rafttsdb.node.rules.template.TemplateNode.Operand.Variable;
import io.rafttsdb.node.rules.template.TemplateNode.Pipeline;
import io.rafttsdb.node.rules.template.Values.Arguments;
import io.rafttsdb.node.rules.template.Values.Nil;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** One execution of a template. */
final class Expansion {

  /**
   * Each node, each operand and each 64 characters of a function's string arguments cost one step.
   */
  private static final int STEPS_MAX = 200_000;

  private static final int CHARACTERS_PER_STEP = 64;

  private static final int STEPS_PER_DEADLINE_CHECK = 256;

  /** Maximum nesting of template calls, actions and pipelines. */
  private static final int DEPTH_MAX = 200;

  private final Template template;
  private final AlertValues alert;
  private final ExpansionMemory memory;
  private final Regexes regexes;
  private final BoundedText out = new BoundedText();
  private Deque<Binding> variables = new ArrayDeque<>(); // the newest first
  private int steps;
  private int checkedSteps;
  private int depth;

  Expansion(Template template, AlertValues alert, ExpansionMemory memory, Regexes regexes) {
    this.template = template;
    this.regexes = regexes;
    this.memory = memory;
    this.alert = alert;
  }

  /** A variable; a later one of the same name shadows it. */
  private static final class Binding {
    private final String name;
    private Object value;

    Binding(String name, Object value) {
      this.name = name;
      this.value = value;
    }
  }

  /** How a list of nodes ended. */
  private enum End {
    ALL,
    BREAK,
    CONTINUE
  }

  String expand() {
    variables.push(new Binding("$", alert));
    Template.FIELDS.forEach((name, field) -> variables.push(new Binding(name, field.apply(alert))));
    walk(template.body, alert);
    return out.toString();
  }

  private TemplateError error(int offset, String problem) {
    return new TemplateError(template.text, offset, problem);
  }

  private void step(int offset, int count) {
    steps += count;
    if (steps > STEPS_MAX) {
      throw error(offset, "expected at most " + STEPS_MAX + " steps, got more");
    }
    if (steps - checkedSteps >= STEPS_PER_DEADLINE_CHECK) {
      checkedSteps = steps;
      alert.budget().checkDeadline();
    }
  }

  private void descend(int offset) {
    if (++depth > DEPTH_MAX) {
      throw error(offset, "expected at most " + DEPTH_MAX + " levels within each other, got more");
    }
  }

  private void popVariables(int outside) {
    while (variables.size() > outside) {
      variables.pop();
    }
  }

  private End walk(List<TemplateNode> nodes, Object dot) {
    End end = End.ALL;
    for (int i = 0; i < nodes.size() && end == End.ALL; i++) {
      TemplateNode node = nodes.get(i);
      step(node.offset(), 1);
      switch (node) {
        case TemplateNode.Text(int offset, String text) -> write(offset, text);
        case TemplateNode.Output(int offset, Pipeline pipeline) -> {
          Object value = pipeline(pipeline, dot);
          if (pipeline.variables().isEmpty()) {
            write(offset, value);
          }
        }
        case Invocation invocation -> invoke(invocation, dot);
        case Control control -> end = control(control, dot);
        case TemplateNode.Break _ -> end = End.BREAK;
        case TemplateNode.Continue _ -> end = End.CONTINUE;
      }
    }
    return end;
  }

  private void write(int offset, Object value) {
    try {
      out.append(value == Nil.NIL ? "<no value>" : Format.print(List.of(value)));
    } catch (IllegalArgumentException e) {
      throw error(offset, String.valueOf(e.getMessage()));
    }
  }

  private End control(Control control, Object dot) {
    descend(control.offset());
    int outside = variables.size();
    Object value = pipeline(control.pipeline(), dot);
    End end =
        switch (control.keyword()) {
          case RANGE -> range(control, value, dot);
          case IF -> walk(Values.isTrue(value) ? control.body() : control.otherwise(), dot);
          case WITH ->
              Values.isTrue(value) ? walk(control.body(), value) : walk(control.otherwise(), dot);
        };
    popVariables(outside);
    depth--;
    return end;
  }

  private End range(Control range, Object over, Object dot) {
    Iterator<? extends Map.Entry<?, ?>> entries = entries(range, over);
    if (!entries.hasNext()) {
      return walk(range.otherwise(), dot);
    }
    List<String> names = range.pipeline().variables();
    End end = End.ALL;
    while (end != End.BREAK && entries.hasNext()) {
      Map.Entry<?, ?> entry = entries.next();
      step(range.offset(), 1);
      int outside = variables.size();
      for (int i = 0; i < names.size(); i++) {
        set(
            range.pipeline(),
            names.get(i),
            i == names.size() - 1 ? entry.getValue() : entry.getKey());
      }
      end = walk(range.body(), entry.getValue());
      popVariables(outside);
    }
    return End.ALL;
  }

  /** The keys and values that a range goes over; lazy, since a number may be huge. */
  private Iterator<? extends Map.Entry<?, ?>> entries(Control range, Object over) {
    return switch (over) {
      case Nil _ -> Collections.emptyIterator();
      case Long _ when range.pipeline().variables().size() > 1 ->
          throw error(range.offset(), "a number gives one variable at a time, not two");
      case Long count -> LongStream.range(0, count).mapToObj(i -> Map.entry(i, i)).iterator();
      case Map<?, ?> map -> map.entrySet().iterator();
      case Arguments(var values, _) -> values.entrySet().iterator();
      case List<?> list ->
          IntStream.range(0, list.size())
              .mapToObj(i -> Map.entry((long) i, list.get(i)))
              .iterator();
      default -> throw error(range.offset(), "range can't go over a " + Values.type(over));
    };
  }

  private void invoke(Invocation invocation, Object dot) {
    List<TemplateNode> body = template.defined.get(invocation.name());
    if (body == null) {
      throw error(invocation.offset(), "template \"" + invocation.name() + "\" is not defined");
    }
    descend(invocation.offset());
    Pipeline argument = invocation.argument();
    Object value = argument == null ? Nil.NIL : pipeline(argument, dot);
    Deque<Binding> outer = variables;
    variables = new ArrayDeque<>();
    variables.push(new Binding("$", value));
    walk(body, value);
    variables = outer;
    depth--;
  }

  /** Evaluates a pipeline and assigns the value to its variables. */
  private Object pipeline(Pipeline pipeline, Object dot) {
    descend(pipeline.offset());
    List<Object> piped = List.of();
    for (Command command : pipeline.commands()) {
      piped = List.of(command(command, dot, piped));
    }
    Object value = piped.getFirst();
    pipeline.variables().forEach(name -> set(pipeline, name, value));
    depth--;
    return value;
  }

  private void set(Pipeline pipeline, String name, Object value) {
    if (pipeline.declares()) {
      variables.push(new Binding(name, value));
    } else {
      binding(name, pipeline.offset()).value = value;
    }
  }

  private Binding binding(String name, int offset) {
    return variables.stream()
        .filter(binding -> binding.name.equals(name))
        .findFirst()
        .orElseThrow(() -> error(offset, "undefined variable " + name));
  }

  /**
   * @param piped the value of the previous command, if any
   */
  private Object command(Command command, Object dot, List<Object> piped) {
    Operand first = command.words().getFirst();
    List<Operand> rest = command.words().subList(1, command.words().size());
    if (first instanceof Function function) {
      return call(function, rest, dot, piped);
    }
    if (first instanceof Field field) {
      return field(field, rest, dot, piped);
    }
    if (!rest.isEmpty() || !piped.isEmpty()) {
      throw error(first.offset(), "a value that is no function takes no arguments");
    }
    return operand(first, dot);
  }

  private Object operand(Operand operand, Object dot) {
    step(operand.offset(), 1);
    return switch (operand) {
      case Constant(_, Object value) -> value;
      case Dot _ -> dot;
      case Variable(int offset, String name) -> binding(name, offset).value;
      case Function function -> call(function, List.of(), dot, List.of());
      case Parentheses(_, Pipeline inner) -> pipeline(inner, dot);
      case Field field -> field(field, List.of(), dot, List.of());
    };
  }

  private List<Object> arguments(List<Operand> operands, Object dot, List<Object> piped) {
    List<Object> values = new ArrayList<>();
    for (Operand operand : operands) {
      values.add(operand(operand, dot));
    }
    values.addAll(piped);
    return values;
  }

  private Object call(Function function, List<Operand> operands, Object dot, List<Object> piped) {
    String name = function.name();
    if (name.equals("and") || name.equals("or")) {
      return shortCircuit(function, operands, dot, piped);
    }
    List<Object> values = arguments(operands, dot, piped);
    beforeCall(function.offset(), values);
    try {
      return memory.result(Functions.call(name, new Call(alert, regexes, values)));
    } catch (IllegalArgumentException | EvaluationError e) {
      throw error(function.offset(), name + ": " + e.getMessage());
    }
  }

  private void beforeCall(int offset, List<Object> arguments) {
    for (Object value : arguments) {
      step(offset, value instanceof String text ? text.length() / CHARACTERS_PER_STEP : 0);
    }
    memory.beforeCall(arguments);
  }

  /** The first value that is true for {@code or}, false for {@code and}; else the last. */
  private Object shortCircuit(
      Function function, List<Operand> operands, Object dot, List<Object> piped) {
    Object value = Nil.NIL;
    for (Operand operand : operands) {
      value = operand(operand, dot);
      if (Values.isTrue(value) == function.name().equals("or")) {
        return value;
      }
    }
    if (operands.isEmpty() && piped.isEmpty()) {
      throw error(function.offset(), function.name() + ": wrong number of arguments: 0");
    }
    return piped.isEmpty() ? value : piped.getFirst();
  }

  /** A struct field, a map value, or the result of a method of a time or duration. */
  private Object field(Field field, List<Operand> operands, Object dot, List<Object> piped) {
    Object of = operand(field.of(), dot);
    List<Object> values = arguments(operands, dot, piped);
    beforeCall(field.offset(), values);
    try {
      Object value = field(of, field.name(), values);
      return of instanceof GoTime || of instanceof GoDuration ? memory.result(value) : value;
    } catch (IllegalArgumentException e) {
      throw error(field.offset(), "." + field.name() + ": " + e.getMessage());
    }
  }

  private static Object field(Object of, String name, List<Object> arguments) {
    if (of instanceof GoTime time) {
      return time.call(name, arguments);
    }
    if (of instanceof GoDuration duration) {
      return duration.call(name, arguments);
    }
    if (!arguments.isEmpty()) {
      throw new IllegalArgumentException("it is no function, and takes no arguments");
    }
    if (of instanceof Map<?, ?> || of instanceof Arguments) {
      return Values.element(of, name);
    }
    Object value = Values.fields(of).get(name);
    if (value == null) {
      throw new IllegalArgumentException("a " + Values.type(of) + " has no such field");
    }
    return value;
  }
}
