package io.rafttsdb.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.cli.demo.DemoScreen.RedrawnLines;
import io.rafttsdb.cli.demo.DemoScreen.RedrawnLines.Line;
import io.rafttsdb.cli.demo.DemoScreen.RedrawnLines.Size;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RedrawnLinesTest {

  private static final Pattern PIECE =
      Pattern.compile("\u001b\\[(\\d*)([AKJ])|([\r\n])|([^\u001b\r\n]+)");

  private final RedrawnLines lines = new RedrawnLines();
  private final List<String> screen = new ArrayList<>(List.of(""));
  private int row;

  /** A terminal without colours that understands what is needed here; nothing scrolls. */
  private void print(String text, int columns) {
    Matcher piece = PIECE.matcher(text);
    int column = 0;
    while (piece.find()) {
      if (piece.group(4) != null) {
        for (char c : piece.group(4).toCharArray()) {
          if (column == columns) {
            down();
            column = 0;
          }
          String old = screen.get(row);
          screen.set(
              row,
              old.substring(0, column) + c + old.substring(Math.min(old.length(), column + 1)));
          column++;
        }
      } else if (piece.group(3) != null) {
        column = 0;
        if (piece.group(3).equals("\n")) {
          down();
        }
      } else if (piece.group(2).equals("A")) {
        row -= Integer.parseInt(piece.group(1));
      } else {
        screen.set(row, screen.get(row).substring(0, column));
        if (piece.group(2).equals("J")) {
          screen.subList(row + 1, screen.size()).clear();
        }
      }
    }
  }

  private void down() {
    row++;
    if (row == screen.size()) {
      screen.add("");
    }
  }

  private void draw(Size size, String... texts) {
    print(lines.draw(Stream.of(texts).map(Line::of).toList(), size), size.columns());
  }

  @Test
  void newLinesReplaceThePreviousOnes() {
    Size size = new Size(24, 80);
    print("above\n", 80);
    draw(size, "a long line", "second", "third");
    draw(size, "short", "2nd");
    assertThat(screen).containsExactly("above", "short", "2nd", "");

    print(lines.clear(size) + "stays\n", 80);
    draw(size, "again");
    assertThat(screen).containsExactly("above", "stays", "again", "");
  }

  @Test
  void aNarrowTerminalCutsLinesAndFoldsThoseToCopy() {
    Size narrow = new Size(24, 10);
    for (int i = 0; i < 3; i++) {
      print(
          lines.draw(List.of(Line.of("0123456789ab"), new Line("kill -9 12345", "", true)), narrow),
          10);
    }
    assertThat(screen).containsExactly("012345678", "kill -9 12", "345", "");
  }

  @Test
  void noMoreLinesThanTheScreenHas() {
    String[] many = IntStream.range(0, 9).mapToObj(i -> "line " + i).toArray(String[]::new);
    draw(new Size(4, 80), many);
    draw(new Size(4, 80), many);
    assertThat(screen).containsExactly("line 0", "line 1", "line 2", "");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "0 0\n", "stty: no terminal", "99999999999 99999999999"})
  void aTerminalWithoutASizeHasTheUsualOne(String answer) {
    assertThat(Size.of(answer)).isEqualTo(new Size(24, 80));
    assertThat(Size.of("50 132\n")).isEqualTo(new Size(50, 132));
  }
}
