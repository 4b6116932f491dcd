package io.rafttsdb.node.template;

import io.rafttsdb.promql.ast.Span;

/** A template can't be parsed or expanded. The message begins with line and column. */
public final class TemplateError extends IllegalArgumentException {

  private static final long serialVersionUID = 1L;

  private final int offset;

  TemplateError(String template, int offset, String problem) {
    super(new Span(offset, offset).place(template) + ": " + problem);
    this.offset = offset;
  }

  /** The position in the template, in UTF-16 units from 0. */
  public int offset() {
    return offset;
  }
}
