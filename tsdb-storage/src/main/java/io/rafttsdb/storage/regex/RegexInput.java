package io.rafttsdb.storage.regex;

/**
 * A text that checks a deadline while it is read. A match takes time in proportion to the text's
 * length times the expression's size, and RE2/J has no other way to be interrupted.
 */
public final class RegexInput implements CharSequence {

  private static final int READS_BETWEEN_CHECKS = 256;

  private final String text;
  private final Runnable checkDeadline;
  private int reads;

  private RegexInput(String text, Runnable checkDeadline) {
    this.text = text;
    this.checkDeadline = checkDeadline;
  }

  /** The text itself if it is short. */
  public static CharSequence of(String text, Runnable checkDeadline) {
    return isLong(text) ? new RegexInput(text, checkDeadline) : text;
  }

  public static boolean isLong(CharSequence text) {
    return text.length() > READS_BETWEEN_CHECKS;
  }

  @Override
  public char charAt(int index) {
    if (++reads % READS_BETWEEN_CHECKS == 0) {
      checkDeadline.run();
    }
    return text.charAt(index);
  }

  @Override
  public int length() {
    return text.length();
  }

  @Override
  public CharSequence subSequence(int start, int end) {
    return text.substring(start, end);
  }

  @Override
  public String toString() {
    return text;
  }
}
