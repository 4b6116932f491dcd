package io.rafttsdb.promql.value;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ExponentialBoundsTest {

  /** Of the bits of the 256 bounds in [1, 2) that Prometheus 3.5.3 shows, read from its answers. */
  private static final long CHECKSUM = -5_983_382_464_228_829_601L;

  @Test
  void boundsOfTheFinestSchemaMatchPrometheus() {
    long checksum = 0;
    for (int index = 0; index < 256; index++) {
      checksum = checksum * 31 + Double.doubleToRawLongBits(ExponentialBounds.bound(8, index));
    }
    assertThat(checksum).isEqualTo(CHECKSUM);
  }

  @Test
  void boundsOfCoarserSchemasAreASubset() {
    for (int schema = 0; schema < 8; schema++) {
      for (int index = -300; index <= 300; index++) {
        assertThat(ExponentialBounds.bound(schema, index))
            .as("%d of %d", index, schema)
            .isEqualTo(ExponentialBounds.bound(8, index << (8 - schema)));
      }
    }
  }

  @Test
  void widerThanPowersOfTwo() {
    assertThat(ExponentialBounds.bound(-1, 3)).isEqualTo(64);
    assertThat(ExponentialBounds.bound(-4, -1)).isEqualTo(0x1p-16);
    assertThat(ExponentialBounds.bound(-4, 64)).isEqualTo(Double.MAX_VALUE);
    assertThat(ExponentialBounds.bound(3, 1024 * 8)).isEqualTo(Double.MAX_VALUE);
    assertThat(ExponentialBounds.bound(0, 5_000)).isEqualTo(Double.POSITIVE_INFINITY);
    assertThat(ExponentialBounds.bound(0, -5_000)).isZero();
  }
}
