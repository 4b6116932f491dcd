package io.rafttsdb.node.yaml;

import java.util.BitSet;
import org.yaml.snakeyaml.DumperOptions.ScalarStyle;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.reader.StreamReader;
import org.yaml.snakeyaml.scanner.Scanner;
import org.yaml.snakeyaml.scanner.ScannerException;
import org.yaml.snakeyaml.scanner.ScannerImpl;
import org.yaml.snakeyaml.tokens.ScalarToken;
import org.yaml.snakeyaml.tokens.Token;

/**
 * SnakeYAML's tokens, with what only Go's reader takes: tabs between tokens, and a backslash before
 * an apostrophe, a slash or a tab in double quotes.
 *
 * <p>SnakeYAML decides by {@code peek} and copies values by {@code prefix}. So these characters are
 * disguised in {@code peek} only, and values and positions stay as they were written.
 */
final class YamlTokens implements Scanner {

  private static final String RARE_ESCAPES = "'/\t";

  private final LoaderOptions options;
  private final int[] text;

  /** Positions in the text: of the backslashes of rare escapes, and of lines indented by a tab. */
  private final BitSet escapes = new BitSet();

  private final BitSet tabIndented = new BitSet();

  private final Scanner scanner;
  private int flowDepth;

  YamlTokens(String yaml, LoaderOptions options) {
    this.options = options;
    this.text = yaml.codePoints().toArray();
    findEscapes();
    findTabIndentedLines();
    this.scanner = new ScannerImpl(new Disguise(yaml), options);
  }

  private void findEscapes() {
    int at = 0;
    while (at + 1 < text.length) {
      escapes.set(at, text[at] == '\\' && RARE_ESCAPES.indexOf(text[at + 1]) >= 0);
      at += text[at] == '\\' ? 2 : 1;
    }
  }

  private void findTabIndentedLines() {
    boolean isIndentation = true;
    boolean hasTab = false;
    for (int at = 0; at < text.length; at++) {
      if (text[at] == '\n' || text[at] == '\r') {
        isIndentation = true;
        hasTab = false;
      } else if (isIndentation && (text[at] == ' ' || text[at] == '\t')) {
        hasTab |= text[at] == '\t';
      } else {
        isIndentation = false;
        tabIndented.set(at, hasTab);
      }
    }
  }

  @Override
  public boolean checkToken(Token.ID... choices) {
    Token.ID next = peekToken().getTokenId();
    for (Token.ID choice : choices) {
      if (choice == next) {
        return true;
      }
    }
    return choices.length == 0;
  }

  @Override
  public Token peekToken() {
    Token token;
    try {
      token = scanner.peekToken();
    } catch (ScannerException e) {
      if (String.valueOf(e.getProblem()).endsWith("not allowed here")) {
        refuseTabIndentation(e.getProblemMark());
      }
      throw e;
    }
    refuseTabIndentation(token.getStartMark());
    return token;
  }

  /** Outside of brackets the indentation has a meaning, and a tab has no width. */
  private void refuseTabIndentation(Mark at) {
    if (flowDepth == 0 && tabIndented.get(at.getIndex())) {
      throw new ScannerException(null, null, "a tab in the indentation; use spaces", at);
    }
  }

  @Override
  public Token getToken() {
    Token token = scanner.getToken();
    switch (token.getTokenId()) {
      case FlowMappingStart, FlowSequenceStart -> flowDepth++;
      case FlowMappingEnd, FlowSequenceEnd -> flowDepth--;
      default -> {}
    }
    return token instanceof ScalarToken scalar && scalar.getStyle() == ScalarStyle.DOUBLE_QUOTED
        ? unescaped(scalar)
        : token;
  }

  /** Scans a value again if it has rare escapes, with these spelled as SnakeYAML knows them. */
  private Token unescaped(ScalarToken scalar) {
    int start = scalar.getStartMark().getIndex();
    int end = scalar.getEndMark().getIndex();
    if (escapes.get(start, end).isEmpty()) {
      return scalar;
    }
    StringBuilder usual = new StringBuilder();
    for (int at = start; at < end; at++) {
      if (text[at] == '\t' && escapes.get(at - 1)) {
        usual.append("\\t");
      } else if (!escapes.get(at)) {
        usual.appendCodePoint(text[at]);
      }
    }
    Scanner again = new ScannerImpl(new StreamReader(usual.toString()), options);
    Token _ = again.peekToken();
    Token _ = again.getToken(); // the start of the stream
    String value = ((ScalarToken) again.peekToken()).getValue();
    return new ScalarToken(
        value, false, scalar.getStartMark(), scalar.getEndMark(), ScalarStyle.DOUBLE_QUOTED);
  }

  @Override
  public void resetDocumentIndex() {
    scanner.resetDocumentIndex();
  }

  private final class Disguise extends StreamReader {

    /** The line of a block scalar's header, until its text begins: that may begin with a tab. */
    private int headerLine = Integer.MAX_VALUE;

    Disguise(String yaml) {
      super(yaml);
    }

    @Override
    public int peek() {
      return peek(0);
    }

    @Override
    public int peek(int ahead) {
      int next = super.peek(ahead);
      if (next == '\t' && getLine() <= headerLine) {
        return ' ';
      }
      return next == '\\' && escapes.get(getIndex() + ahead) ? 'x' : next;
    }

    /** Indicators are skipped by this method, while values are taken by the next. */
    @Override
    public void forward() {
      if (super.peek() == '|' || super.peek() == '>') {
        headerLine = getLine();
      }
      super.forward();
    }

    @Override
    public String prefixForward(int length) {
      if (getLine() > headerLine) {
        headerLine = Integer.MAX_VALUE;
      }
      return super.prefixForward(length);
    }
  }
}
