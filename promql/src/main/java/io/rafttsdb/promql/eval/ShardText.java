package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.DurationText;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.Span;
import io.rafttsdb.promql.ast.Expr.Subquery;
import io.rafttsdb.promql.eval.Budget.Kept;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * A query as the shards get it. They parse it again, so the default step is written into each
 * subquery that takes it. That moves what follows, and the shards speak of positions in this text.
 */
public final class ShardText {

  static final ShardText NONE = new ShardText("", List.of(), "");

  final String text;

  // From each position on, what to add for the position in the other text.
  private final NavigableMap<Integer, Integer> toShard = new TreeMap<>();
  private final NavigableMap<Integer, Integer> toUser = new TreeMap<>();

  private ShardText(String query, List<Span> places, String step) {
    StringBuilder written = new StringBuilder();
    int copied = 0;
    for (Span place : places) {
      written.append(query, copied, place.start()).append(step);
      copied = place.end();
      toShard.put(copied, written.length() - copied);
      toUser.put(written.length(), copied - written.length());
    }
    text = places.isEmpty() ? query : written.append(query, copied, query.length()).toString();
  }

  /** {@code query} is the text that the plan's expression was parsed from. */
  public static ShardText of(String query, Plan plan, Budget budget) {
    List<Span> places = new ArrayList<>();
    findDefaultSteps(plan.expr, places);
    places.sort(Comparator.comparingInt(Span::start));
    String step = DurationText.format(plan.subqueryStepMs);
    if (!places.isEmpty()) { // a growing builder and its string, and the entries of both maps
      long length = query.length() + (long) step.length() * places.size();
      budget.request().charge(3 * Character.BYTES * length + 2L * Kept.ENTRY_BYTES * places.size());
    }
    return new ShardText(query, places, step);
  }

  private static void findDefaultSteps(Expr expr, List<Span> found) {
    if (expr instanceof Subquery subquery && subquery.stepMs() == 0) {
      found.add(subquery.stepSpan());
    }
    for (Expr child : expr.children()) {
      findDefaultSteps(child, found);
    }
  }

  int onShard(int userPosition) {
    return moved(userPosition, toShard);
  }

  Span forUser(Span onShard) {
    return new Span(moved(onShard.start(), toUser), moved(onShard.end(), toUser));
  }

  private static int moved(int position, NavigableMap<Integer, Integer> shifts) {
    Map.Entry<Integer, Integer> shift = shifts.floorEntry(position);
    return shift == null ? position : position + shift.getValue();
  }
}
