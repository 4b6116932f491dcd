package io.rafttsdb.promql.function;

/**
 * A sum with Neumaier's compensation (Kahan's algorithm, improved for terms larger than the sum).
 * The compensation is dropped when the sum becomes infinite.
 */
public final class KahanSum {

  private double sum;
  private double compensation;

  public void add(double term) {
    double next = sum + term;
    compensation = compensation(sum, term, next, compensation);
    sum = next;
  }

  /** Takes over the compensation of another sum, whose rounded value is added as a term. */
  void addCompensation(double more) {
    compensation += more;
  }

  /** The sum without its compensation. */
  double rounded() {
    return sum;
  }

  /** What rounding has taken from the sum. */
  double error() {
    return compensation;
  }

  /** The compensation after {@code next = sum + term}. */
  public static double compensation(double sum, double term, double next, double before) {
    return Double.isInfinite(next) ? 0 : before + lost(sum, term, next);
  }

  /** What rounding has taken from {@code next = sum + term}, if that is finite. */
  static double lost(double sum, double term, double next) {
    return Math.abs(sum) >= Math.abs(term) ? (sum - next) + term : (term - next) + sum;
  }

  public double value() {
    return sum + compensation;
  }

  /**
   * A mean from a compensated sum that turns incremental when the sum would overflow. Bit-identical
   * to Prometheus's.
   */
  public static final class Mean {

    /** How many numbers {@link #store} writes. */
    public static final int NUMBERS = 4;

    private double count;
    private double sum;
    private double compensation;
    private boolean incremental;

    /** Continues from a compensated sum of so many values, which has not overflowed. */
    void resume(double values, double rounded, double error) {
      count = values;
      sum = rounded;
      compensation = error;
      incremental = false;
    }

    /** Continues from what {@link #store} wrote, or from zeros. */
    public void load(double[] numbers, int at) {
      resume(numbers[at], numbers[at + 1], numbers[at + 2]);
      incremental = numbers[at + 3] != 0;
    }

    public void store(double[] numbers, int at) {
      numbers[at] = count;
      numbers[at + 1] = sum;
      numbers[at + 2] = compensation;
      numbers[at + 3] = incremental ? 1 : 0;
    }

    public void add(double value) {
      count++;
      if (count == 1) {
        sum = value;
        return;
      }
      if (!incremental) {
        double next = sum + value;
        if (!Double.isInfinite(next)) {
          compensation = KahanSum.compensation(sum, value, next, compensation);
          sum = next;
          return;
        }
        incremental = true;
        sum /= count - 1;
        compensation /= count - 1;
      }
      double weight = (count - 1) / count;
      double weighted = weight * sum;
      double term = value / count;
      double next = weighted + term;
      compensation = KahanSum.compensation(weighted, term, next, weight * compensation);
      sum = next;
    }

    public double value() {
      return incremental ? sum + compensation : sum / count + compensation / count;
    }
  }
}
