package io.rafttsdb.node.overload;

import java.util.Collections;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * One row of the table.
 *
 * @param covers the routes, functions and operators that it stands for
 * @param attempts builds what each of so many clients does
 * @param mustAnswer whether it needs little memory if done well, so that alone it is not refused
 * @param fillsNode whether it leaves the node full, so that what follows needs a new one
 * @param family similar rows run eight at once together, which saves most of the table's time;
 *     empty if the row runs with eight clients of its own
 */
record Row(
    String name,
    List<String> covers,
    Setup setup,
    BiFunction<Limits, Integer, List<Attempt>> attempts,
    boolean mustAnswer,
    boolean fillsNode,
    String family) {

  /** What one client does. */
  @FunctionalInterface
  interface Attempt {
    Outcome run(NodeProcess node) throws Exception;
  }

  /** A row whose clients all do the same. */
  static Row of(String name, Setup setup, Function<Limits, Attempt> attempt) {
    return new Row(
        name,
        List.of(),
        setup,
        (limits, clients) -> Collections.nCopies(clients, attempt.apply(limits)),
        false,
        false,
        "");
  }

  /** A row whose clients differ by their number. */
  static Row ofEach(String name, Setup setup, BiFunction<Limits, Integer, Attempt> attempt) {
    return new Row(
        name,
        List.of(),
        setup,
        (limits, clients) ->
            IntStream.range(0, clients).mapToObj(client -> attempt.apply(limits, client)).toList(),
        false,
        false,
        "");
  }

  Row covering(String... covered) {
    return new Row(name, List.of(covered), setup, attempts, mustAnswer, fillsNode, family);
  }

  Row answered() {
    return new Row(name, covers, setup, attempts, true, fillsNode, family);
  }

  Row filling() {
    return new Row(name, covers, setup, attempts, mustAnswer, true, family);
  }

  Row inFamily(String family) {
    return new Row(name, covers, setup, attempts, mustAnswer, fillsNode, family);
  }

  /** A row whose clients take turns with the given rows, which have the same setup. */
  static Row together(List<Row> rows) {
    if (rows.size() == 1) {
      return rows.getFirst();
    }
    Row all =
        ofEach(
            rows.stream().map(Row::name).collect(Collectors.joining(", ")),
            rows.getFirst().setup,
            (limits, client) ->
                rows.get(client % rows.size()).attempts.apply(limits, 1).getFirst());
    return rows.getFirst().fillsNode ? all.filling() : all;
  }
}
