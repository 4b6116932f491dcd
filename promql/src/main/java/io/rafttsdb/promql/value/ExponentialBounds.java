package io.rafttsdb.promql.value;

/** The bucket bounds of exponential histograms: powers of 2^(2^-schema). */
final class ExponentialBounds {

  private static final int EXPONENT_BEYOND = 1024;

  /** The finest schema, whose bounds within an octave are those of all others, too. */
  private static final int SCHEMA_MAX = 8;

  /** The bounds of the finest schema in [1, 2), bit-identical to Prometheus's table. */
  private static final double[] FRACTIONS = fractions();

  private ExponentialBounds() {}

  /** Each schema's bounds are those of the coarser one, and each of them times its own factor. */
  private static double[] fractions() {
    double[] fractions = {1};
    for (int schema = 1; schema <= SCHEMA_MAX; schema++) {
      double root = StrictMath.pow(2, StrictMath.pow(2, -schema));
      double factor = schema == 1 ? Math.nextDown(root) : root;
      double[] finer = new double[fractions.length * 2];
      for (int i = 0; i < fractions.length; i++) {
        finer[2 * i] = fractions[i];
        finer[2 * i + 1] = fractions[i] * factor;
      }
      fractions = finer;
    }
    return fractions;
  }

  /** Upper bound of a positive bucket; the last finite one ends at the largest double. */
  static double bound(int schema, int index) {
    if (schema <= 0) {
      long exponent = (long) index << -schema;
      return exponent == EXPONENT_BEYOND ? Double.MAX_VALUE : scaled(1, exponent);
    }
    int perOctave = 1 << schema;
    int part = index & (perOctave - 1);
    long octave = index >> schema;
    if (part == 0 && octave == EXPONENT_BEYOND) {
      return Double.MAX_VALUE;
    }
    return scaled(FRACTIONS[part << (SCHEMA_MAX - schema)], octave);
  }

  private static double scaled(double value, long exponent) {
    return Math.scalb(value, (int) Math.clamp(exponent, -2_000L, 2_000L));
  }
}
