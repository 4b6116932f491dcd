package io.rafttsdb.promql.ast;

import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * A node's position in the query text.
 *
 * @param start first character, in UTF-16 units from 0
 * @param end one past the last character
 */
public record Span(int start, int end) {
  public Span {
    if (start < 0 || end < start) {
      throw new IllegalArgumentException("span [" + start + ", " + end + ")");
    }
  }

  public Span to(Span last) {
    return new Span(start, last.end);
  }

  /** The start in Prometheus's format: {@code line:column}, from 1, with columns in UTF-8 bytes. */
  public String place(String query) {
    String before = query.substring(0, Math.min(start, query.length()));
    int lineFrom = before.lastIndexOf('\n') + 1;
    long line = before.chars().filter(c -> c == '\n').count() + 1;
    return line + ":" + (before.substring(lineFrom).getBytes(UTF_8).length + 1);
  }
}
