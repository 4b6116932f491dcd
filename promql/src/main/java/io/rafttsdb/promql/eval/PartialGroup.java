package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.AggregateOp;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.function.KahanSum;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Costs;
import io.rafttsdb.promql.value.HistogramTable;
import io.rafttsdb.promql.value.PushDownDeclined;

/**
 * The aggregate of some of a group's series. Unlike an {@link Accumulator} it can be encoded and
 * merged, and it declines where the order of the series would change more than the rounding.
 */
final class PartialGroup {
  /** Billions of terms up to this size can't overflow, in whatever order they are added. */
  private static final double TERM_MAX = 0x1p990;

  private final AggregateOp op;
  private final double[] values;
  private final double[] compensations; // empty except for sum and avg
  private final double[] counts; // empty except for avg

  /** Charges its memory to {@code costs}. */
  PartialGroup(AggregateOp op, int steps, Costs costs) {
    this.op = op;
    int counted = op == AggregateOp.AVG ? steps : 0;
    int compensated = op == AggregateOp.SUM ? steps : counted;
    costs.add(Kept.ENTRY_BYTES + Double.BYTES * ((long) steps + compensated + counted));
    values = Column.empty(steps);
    compensations = new double[compensated];
    counts = new double[counted];
  }

  static boolean supports(AggregateOp op) {
    return switch (op) {
      case SUM, AVG, MIN, MAX, COUNT, GROUP -> true;
      case STDDEV, STDVAR, QUANTILE, TOPK, BOTTOMK, LIMITK, LIMIT_RATIO, COUNT_VALUES -> false;
    };
  }

  /** Adds a series. For min and max it must have no histograms. */
  void add(double[] column) {
    for (int i = 0; i < column.length; i++) {
      double value = column[i];
      if (Column.isAbsent(value)) {
        continue;
      }
      switch (op) {
        case SUM, AVG -> addSum(i, term(value), 0, 1);
        case MIN, MAX -> addExtreme(i, value);
        default -> addCount(i, 1);
      }
    }
  }

  private static double term(double value) {
    if (HistogramTable.isHistogram(value)) {
      throw new PushDownDeclined("a sum has native histograms");
    }
    if (Math.abs(value) > TERM_MAX && Double.isFinite(value)) {
      throw new PushDownDeclined("a sum may overflow");
    }
    return value;
  }

  void merge(PartialGroup other) {
    for (int i = 0; i < values.length; i++) {
      double value = other.values[i];
      if (Column.isAbsent(value)) {
        continue;
      }
      switch (op) {
        case SUM -> addSum(i, value, other.compensations[i], 0);
        case AVG -> addSum(i, value, other.compensations[i], other.counts[i]);
        case MIN, MAX -> {
          if (value == values[i] && Double.compare(value, values[i]) != 0) {
            throw new PushDownDeclined("the order of the series decides between 0 and -0");
          }
          addExtreme(i, value);
        }
        default -> addCount(i, value);
      }
    }
  }

  private void addSum(int step, double term, double compensation, double count) {
    double sum = Column.isAbsent(values[step]) ? 0 : values[step];
    values[step] = sum + term;
    compensations[step] =
        KahanSum.compensation(sum, term, values[step], compensations[step] + compensation);
    if (op == AggregateOp.AVG) {
      counts[step] += count;
    }
  }

  private void addExtreme(int step, double value) {
    double extreme = values[step]; // an absent one is a NaN, too
    if (Double.isNaN(extreme) || (op == AggregateOp.MAX ? value > extreme : value < extreme)) {
      values[step] = value;
    }
  }

  private void addCount(int step, double count) {
    values[step] =
        op == AggregateOp.GROUP || Column.isAbsent(values[step]) ? count : values[step] + count;
  }

  /** The group's column; nothing may be added after it. */
  double[] result() {
    for (int i = 0; i < compensations.length; i++) {
      if (!Column.isAbsent(values[i])) {
        double count = op == AggregateOp.AVG ? counts[i] : 1;
        values[i] = values[i] / count + compensations[i] / count;
      }
    }
    return values;
  }

  void write(PushCodec.Writer out) {
    out.column(values);
    out.column(compensations);
    out.column(counts);
  }

  /** Replaces all that this group has. */
  void read(PushCodec.Reader in) {
    in.column(values);
    in.column(compensations);
    in.column(counts);
  }
}
