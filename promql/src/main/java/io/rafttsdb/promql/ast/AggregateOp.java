package io.rafttsdb.promql.ast;

import io.rafttsdb.promql.ast.Expr.ValueType;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

public enum AggregateOp {
  SUM(null),
  AVG(null),
  MIN(null),
  MAX(null),
  COUNT(null),
  GROUP(null),
  STDDEV(null),
  STDVAR(null),
  TOPK(ValueType.SCALAR),
  BOTTOMK(ValueType.SCALAR),
  LIMITK(ValueType.SCALAR),
  LIMIT_RATIO(ValueType.SCALAR),
  QUANTILE(ValueType.SCALAR),
  COUNT_VALUES(ValueType.STRING);

  private final @Nullable ValueType parameterType;

  AggregateOp(@Nullable ValueType parameterType) {
    this.parameterType = parameterType;
  }

  public static @Nullable AggregateOp of(String word) {
    for (AggregateOp op : values()) {
      if (op.name().equalsIgnoreCase(word)) {
        return op;
      }
    }
    return null;
  }

  public String word() {
    return name().toLowerCase(Locale.ROOT);
  }

  public @Nullable ValueType parameterType() {
    return parameterType;
  }

  /** Whether it selects input series, which keep their labels. */
  public boolean choosesSeries() {
    return switch (this) {
      case TOPK, BOTTOMK, LIMITK, LIMIT_RATIO -> true;
      default -> false;
    };
  }

  public boolean isExperimental() {
    return this == LIMITK || this == LIMIT_RATIO;
  }
}
