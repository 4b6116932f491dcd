package io.rafttsdb.cli.command;

import java.security.SecureRandom;
import java.util.random.RandomGenerator;

/** The only source of randomness; all other code takes it as an argument. */
public final class Randomness {

  private Randomness() {}

  public static RandomGenerator secure() {
    return new SecureRandom();
  }
}
