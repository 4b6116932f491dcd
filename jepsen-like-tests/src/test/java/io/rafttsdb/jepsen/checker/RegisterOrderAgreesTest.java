package io.rafttsdb.jepsen.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.Action.ReadRegister;
import io.rafttsdb.jepsen.history.Action.WriteRegister;
import io.rafttsdb.jepsen.history.History.Operation;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import io.rafttsdb.testing.Seeds;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** The quick decision and the exhaustive search say the same of random histories. */
class RegisterOrderAgreesTest {

  private static final long SEED = Seeds.first();
  private static final int HISTORIES = 20_000;

  @Test
  void checkersAgreeOnRandomHistories() {
    SplittableRandom random = new SplittableRandom(SEED);
    int linearizable = 0;
    for (int i = 0; i < HISTORIES; i++) {
      Told told = random(random);
      boolean isKept = new RegisterOrder().check(told.history()).violations().isEmpty();
      OrderSearch.Answer searched =
          OrderSearch.search(0L, told.history().operations(), RegisterOrderAgreesTest::after);
      assertThat(isKept ? OrderSearch.Answer.YES : OrderSearch.Answer.NO)
          .as("seed %d, history %d: %s", SEED, i, told.history())
          .isEqualTo(searched);
      linearizable += isKept ? 1 : 0;
    }
    assertThat(linearizable).isBetween(HISTORIES / 20, HISTORIES * 19 / 20);
  }

  private static Told random(SplittableRandom random) {
    Told told = new Told();
    int writes = random.nextInt(1, 5);
    for (int timeMs = 1; timeMs <= writes; timeMs++) {
      long start = random.nextInt(12);
      Outcome outcome = random.nextInt(4) == 0 ? Outcome.INFO : Outcome.OK;
      told.register(start, start + random.nextInt(1, 6), outcome, timeMs, "");
    }
    for (int i = random.nextInt(5); i > 0; i--) {
      long start = random.nextInt(14);
      told.readRegister(start, start + random.nextInt(1, 6), random.nextInt(writes + 1));
    }
    return told;
  }

  private static Optional<Long> after(long state, Operation operation) {
    Action action = operation.action();
    if (action instanceof WriteRegister write) {
      return write.timeMs() > state ? Optional.of(write.timeMs()) : Optional.empty();
    }
    return action instanceof ReadRegister read && read.timeMs() == state
        ? Optional.of(state)
        : Optional.empty();
  }
}
