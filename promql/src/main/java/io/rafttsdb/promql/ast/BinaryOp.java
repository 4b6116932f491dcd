package io.rafttsdb.promql.ast;

import org.jspecify.annotations.Nullable;

/** A binary operator and its precedence: a higher level binds tighter. */
public enum BinaryOp {
  OR("or", 1, Kind.SET),
  AND("and", 2, Kind.SET),
  UNLESS("unless", 2, Kind.SET),
  EQUAL("==", 3, Kind.COMPARISON),
  NOT_EQUAL("!=", 3, Kind.COMPARISON),
  GREATER(">", 3, Kind.COMPARISON),
  LESS("<", 3, Kind.COMPARISON),
  GREATER_OR_EQUAL(">=", 3, Kind.COMPARISON),
  LESS_OR_EQUAL("<=", 3, Kind.COMPARISON),
  /** Keeps a histogram's observations up to a value. */
  TRIM_ABOVE("</", 3, Kind.TRIM),
  /** Keeps a histogram's observations from a value upwards. */
  TRIM_BELOW(">/", 3, Kind.TRIM),
  ADD("+", 4, Kind.ARITHMETIC),
  SUBTRACT("-", 4, Kind.ARITHMETIC),
  MULTIPLY("*", 5, Kind.ARITHMETIC),
  DIVIDE("/", 5, Kind.ARITHMETIC),
  MODULO("%", 5, Kind.ARITHMETIC),
  ATAN2("atan2", 5, Kind.ARITHMETIC),
  POWER("^", 6, Kind.ARITHMETIC);

  public enum Kind {
    ARITHMETIC,
    COMPARISON,
    TRIM,
    SET
  }

  public static final int LOOSEST = 1;

  private final String symbol;
  private final int precedence;
  private final Kind kind;

  BinaryOp(String symbol, int precedence, Kind kind) {
    this.symbol = symbol;
    this.precedence = precedence;
    this.kind = kind;
  }

  public static @Nullable BinaryOp of(String text) {
    for (BinaryOp op : values()) {
      if (op.symbol.equalsIgnoreCase(text)) {
        return op;
      }
    }
    return null;
  }

  public String symbol() {
    return symbol;
  }

  public int precedence() {
    return precedence;
  }

  public boolean isRightAssociative() {
    return this == POWER;
  }

  public boolean isComparison() {
    return kind == Kind.COMPARISON;
  }

  public boolean isSet() {
    return kind == Kind.SET;
  }

  public boolean isTrim() {
    return kind == Kind.TRIM;
  }

  public boolean isArithmetic() {
    return kind == Kind.ARITHMETIC;
  }
}
