package io.rafttsdb.cli.terminal;

import java.io.Console;
import java.io.FilterWriter;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.HexFormat;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Makes untrusted text, such as labels, safe for a terminal. Control characters and bidirectional
 * overrides are printed as PromQL escapes, such as {@code \x1b}.
 */
public final class Terminal extends FilterWriter {

  private Terminal(Writer out) {
    super(out);
  }

  /** Whether the output goes to a terminal rather than to a file or a pipe. */
  @SuppressWarnings("SystemConsoleNull") // whether it is null depends on the JVM's console
  public static boolean isInteractive() {
    Console console = System.console();
    return console != null && console.isTerminal();
  }

  /** Asks the user, and says that nothing was changed unless they agree. */
  public static boolean confirms(String question, Consumer<String> say) {
    if (!isInteractive()) {
      say.accept(
          "not done: nothing was changed, since there is no terminal to ask on. To confirm, add --yes");
      return false;
    }
    String answer = Objects.requireNonNull(System.console()).readLine("%s [y/N] ", question);
    boolean agrees = answer != null && answer.strip().matches("(?i)y|yes");
    if (!agrees) {
      say.accept("not done: nothing was changed");
    }
    return agrees;
  }

  /** The writer for data: escaped on a terminal, exact otherwise. */
  public static PrintWriter data(PrintWriter out) {
    return isInteractive() ? new PrintWriter(new Terminal(out), true) : out;
  }

  public static String escaped(String text) {
    StringBuilder plain = null;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      boolean control = isControl(c);
      if (control && plain == null) {
        plain = new StringBuilder(text.substring(0, i));
      }
      if (plain != null) {
        plain.append(control ? escaped(c) : String.valueOf(c));
      }
    }
    return plain == null ? text : plain.toString();
  }

  private static boolean isControl(char c) {
    return (Character.isISOControl(c) && c != '\n' && c != '\t')
        || (c >= '\u202a' && c <= '\u202e')
        || (c >= '\u2066' && c <= '\u2069');
  }

  private static String escaped(char c) {
    HexFormat hex = HexFormat.of();
    return c < 0x80 ? "\\x" + hex.toHexDigits((byte) c) : "\\u" + hex.toHexDigits(c);
  }

  @Override
  public void write(int c) throws IOException {
    out.write(escaped(String.valueOf((char) c)));
  }

  @Override
  public void write(char[] text, int from, int length) throws IOException {
    out.write(escaped(new String(text, from, length)));
  }

  @Override
  public void write(String text, int from, int length) throws IOException {
    out.write(escaped(text.substring(from, from + length)));
  }

  /** As one argument of a command that the user may paste into a shell. */
  public static String shellWord(String text) {
    return text.matches("[\\w./:-][\\w./:=-]*") ? text : "'" + text.replace("'", "'\\''") + "'";
  }
}
