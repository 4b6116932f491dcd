package io.rafttsdb.node.query;

import io.rafttsdb.protocol.prometheus.RemoteRead;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RegexCompiler;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Selection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Message {@code prometheus.ReadRequest}. The function is the only hint used. */
record RemoteReadRequest(List<Query> queries, ResponseType responseType) {

  /** In the order of their numbers in the protocol. */
  enum ResponseType {
    SAMPLES,
    STREAMED_XOR_CHUNKS
  }

  record Query(Selection selection, boolean labelsOnly) {}

  /** Memory of a query and of a matcher, with their slots in lists but without texts. */
  private static final int QUERY_BYTES = 160;

  private static final int MATCHER_BYTES = 72;

  /** The function hint with which Prometheus asks for label sets only. */
  private static final String SERIES = "series";

  /** In the order of their numbers in the protocol. */
  private static final List<Matcher.Type> TYPES =
      List.of(
          Matcher.Type.EQUAL, Matcher.Type.NOT_EQUAL, Matcher.Type.REGEX, Matcher.Type.NOT_REGEX);

  List<Selection> selections() {
    return queries.stream().map(Query::selection).toList();
  }

  /**
   * Throws IllegalArgumentException for an invalid matcher or range, or if no accepted response
   * type is supported.
   */
  static RemoteReadRequest of(byte[] message, RequestBudget request) throws IOException {
    BudgetScope budget = new BudgetScope(request);
    RegexCompiler regexes = new RegexCompiler(request);
    try (BudgetScope parsing = new BudgetScope(request)) {
      RemoteRead.ReadRequest parsed =
          RemoteRead.ReadRequest.parseFrom(
              KnownFields.of(RemoteRead.ReadRequest.getDescriptor(), message, parsing));
      List<Query> queries = new ArrayList<>();
      for (RemoteRead.Query query : parsed.getQueriesList()) {
        queries.add(query(query, regexes, budget));
      }
      Set<Integer> accepted = new LinkedHashSet<>();
      for (int type : parsed.getAcceptedResponseTypesValueList()) {
        if (accepted.add(type)) {
          budget.charge(2 * BudgetScope.ENTRY_BYTES);
        }
      }
      return new RemoteReadRequest(queries, chosen(accepted));
    }
  }

  /** The first supported type. A client that names none predates the choice and gets samples. */
  private static ResponseType chosen(Set<Integer> accepted) {
    ResponseType[] known = ResponseType.values();
    for (int type : accepted) {
      if (type >= 0 && type < known.length) {
        return known[type];
      }
    }
    if (!accepted.isEmpty()) {
      throw new IllegalArgumentException(
          "response types " + accepted + ", expected 0 (SAMPLES) or 1 (STREAMED_XOR_CHUNKS)");
    }
    return ResponseType.SAMPLES;
  }

  private static Query query(RemoteRead.Query query, RegexCompiler regexes, BudgetScope budget) {
    budget.charge(QUERY_BYTES);
    List<Matcher> matchers = new ArrayList<>();
    for (RemoteRead.LabelMatcher matcher : query.getMatchersList()) {
      matchers.add(matcher(matcher, regexes, budget));
    }
    boolean labelsOnly =
        query.getHintsCount() > 0 && query.getHintsList().getLast().getFunc().equals(SERIES);
    return new Query(
        new Selection(matchers, query.getStartTimestampMs(), query.getEndTimestampMs()),
        labelsOnly);
  }

  private static Matcher matcher(
      RemoteRead.LabelMatcher matcher, RegexCompiler regexes, BudgetScope budget) {
    int type = matcher.getTypeValue();
    String name = matcher.getName();
    String value = matcher.getValue();
    if (type < 0 || type >= TYPES.size()) {
      throw new IllegalArgumentException("matcher of type " + type + ", expected 0 to 3");
    }
    budget.charge(MATCHER_BYTES + BudgetScope.bytesOf(name) + BudgetScope.bytesOf(value));
    budget.workOn(value);
    return regexes.matcher(TYPES.get(type), name, value);
  }
}
