package io.rafttsdb.raft;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.condition.DisabledIf;

/** A plain {@code mvn verify} leaves this class out, to stay within its time. CI runs it. */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@DisabledIf("io.rafttsdb.raft.Slow$Choice#isLeftOut")
@interface Slow {

  /** Maven sets the property. Any other runner runs every test that it is given. */
  final class Choice {
    private Choice() {}

    /** Whether this is a plain {@code mvn verify}, in which simulations run fewer seeds. */
    static boolean isQuick() {
      return "quick".equals(System.getProperty("rafttsdb.test.scope"));
    }

    static boolean isLeftOut() {
      boolean isLeftOut = isQuick();
      if (isLeftOut) {
        System.out.println("skipped: slow; run it with -Dtest.scope=all, or name it with -Dtest");
      }
      return isLeftOut;
    }
  }
}
