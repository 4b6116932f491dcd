package io.rafttsdb.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** A test that runs once for each of some {@link Seeds}. Its first parameter is the seed. */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@ParameterizedTest(name = Seeds.NAME_PREFIX + "{0}")
@ArgumentsSource(SeedArguments.class)
public @interface SeededTest {

  /** How many seeds it gets in {@link Scope#FULL}. */
  int value();

  /** How many in smaller scopes; by default a quarter. */
  int quick() default 0;

  /** How many in {@link Scope#ALL}, if that is more. */
  int all() default 0;

  /** Seeds that have found a bug, and so are in every run. */
  long[] regressions() default {};
}
