package io.rafttsdb.raft.duty;

import io.rafttsdb.storage.model.Ulid;
import java.time.InstantSource;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/**
 * Generates block ULIDs from the clock's milliseconds and 80 random bits. Thread-safe.
 *
 * @param isTrusted says whether decisions may currently be based on the clock
 */
public record UlidSource(InstantSource clock, RandomGenerator random, BooleanSupplier isTrusted) {

  private static final int RANDOM_BITS_HIGH = 16;

  /** The clock, in milliseconds since 1970; empty while it can't be trusted. */
  public OptionalLong trustedNowMs() {
    long nowMs = clock.millis();
    return isTrusted.getAsBoolean() ? OptionalLong.of(nowMs) : OptionalLong.empty();
  }

  public synchronized Ulid next() {
    long high = clock.millis() << RANDOM_BITS_HIGH | random.nextInt(1 << RANDOM_BITS_HIGH);
    return new Ulid(high, random.nextLong());
  }
}
