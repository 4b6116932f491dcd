package io.rafttsdb.storage.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** What the index takes from an expression's text never loses a value that the engine matches. */
final class LiteralRegexTest {

  private static final List<String> PIECES =
      List.of("a", "b", "\\.", "*", "?", "{0}", "|", "(", ")", "(?:", "(?i)", "\\Q\\E");

  private static final List<String> VALUES = sequences(List.of("a", "b", "B", "."), 3);

  @Test
  void everyShortExpressionAgreesWithTheEngine() {
    int valid = 0;
    for (String expression : sequences(PIECES, 4)) {
      Pattern pattern;
      try {
        pattern = Pattern.compile(expression);
      } catch (PatternSyntaxException e) {
        continue;
      }
      valid++;
      List<String> matched = VALUES.stream().filter(pattern::matches).toList();
      String prefix = LiteralRegex.prefix(expression);
      assertThat(matched).as(expression).allMatch(value -> value.startsWith(prefix));
      Set<String> literals = LiteralRegex.values(expression);
      if (literals != null) {
        assertThat(VALUES.stream().filter(literals::contains).toList())
            .as(expression)
            .isEqualTo(matched);
      }
    }
    assertThat(valid).isGreaterThan(1000);
  }

  /** All texts of up to so many pieces. */
  private static List<String> sequences(List<String> pieces, int piecesMax) {
    List<String> texts = new ArrayList<>(List.of(""));
    if (piecesMax > 0) {
      for (String rest : sequences(pieces, piecesMax - 1)) {
        pieces.forEach(piece -> texts.add(piece + rest));
      }
    }
    return texts;
  }
}
