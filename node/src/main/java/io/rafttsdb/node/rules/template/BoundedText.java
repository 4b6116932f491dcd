package io.rafttsdb.node.rules.template;

/** A string builder that throws when the text would exceed {@link Template#LENGTH_MAX}. */
final class BoundedText {

  private final StringBuilder text = new StringBuilder();

  BoundedText append(CharSequence more) {
    checkRoom(more.length());
    text.append(more);
    return this;
  }

  BoundedText append(char more, int count) {
    checkRoom(count);
    text.repeat(more, count);
    return this;
  }

  void checkRoom(long more) {
    if (more > Template.LENGTH_MAX - text.length()) {
      throw new IllegalArgumentException(
          "expected text of at most " + Template.LENGTH_MAX + " characters, got more");
    }
  }

  @Override
  public String toString() {
    return text.toString();
  }
}
