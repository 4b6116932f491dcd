package io.rafttsdb.node.query;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.rafttsdb.node.query.SearchEndpoints.NameSearch;
import io.rafttsdb.node.query.SearchEndpoints.NameSearch.Algorithm;
import io.rafttsdb.storage.model.BudgetScope;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NameSearchTest {

  private static double score(Algorithm algorithm, double least, String text, String name) {
    return new NameSearch(List.of(text), algorithm, least, true)
        .score(name, BudgetScope.unlimited())
        .orElse(-1);
  }

  @ParameterizedTest
  @CsvSource({
    "SUBSEQUENCE, 0, http, http_requests, 1",
    "SUBSEQUENCE, 0, http, up, -1",
    "SUBSEQUENCE, 0, ab, xab, 0.9157", // a run of 2, a gap of 1 in 3
    "SUBSEQUENCE, 0, ab, axb, 0.4163", // two runs of 1, a gap of 1 in 3
    "SUBSEQUENCE, 0, ab, axxab, 0.8492", // begins where the run is longest
    "SUBSEQUENCE, 0.9, ab, axb, -1",
    "JAROWINKLER, 0, ab, xab, 0.1",
    "JAROWINKLER, 0, ab, xabx, 0.55",
    "JAROWINKLER, 0, marhta, martha, -1",
    "JAROWINKLER, 0.5, marhta, martha, 0.9611",
    "JAROWINKLER, 0.5, abc, xyz, -1",
  })
  void namesAreScoredBySimilarity(
      Algorithm algorithm, double least, String text, String name, double expected) {
    assertThat(score(algorithm, least, text, name)).isCloseTo(expected, within(1e-4));
  }

  @Test
  void oneTextIsEnoughAndCaseMayNotMatter() {
    NameSearch search = new NameSearch(List.of("UP", "x"), Algorithm.SUBSEQUENCE, 0, false);
    assertThat(search.score("up", BudgetScope.unlimited()).orElse(0)).isEqualTo(1);
    assertThat(search.score("down", BudgetScope.unlimited())).isEmpty();
    assertThat(
            new NameSearch(List.of(), Algorithm.SUBSEQUENCE, 0, true)
                .score("down", BudgetScope.unlimited()))
        .isPresent();
  }
}
