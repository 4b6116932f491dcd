package io.rafttsdb.jepsen.checker;

import static io.rafttsdb.jepsen.history.History.Operation.Outcome.INFO;
import static io.rafttsdb.jepsen.history.History.Operation.Outcome.OK;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.checker.Checker.Verdict.Violation;
import io.rafttsdb.jepsen.history.Action.Notified;
import io.rafttsdb.jepsen.history.Action.WriteCondition;
import io.rafttsdb.jepsen.history.AlertRule;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Made-up histories. Times are seconds; a new alert has 38 of them. */
final class AlertChecksTest {

  private static final long VALID = 240;

  private final Told told = new Told();

  private void commits(long from, long to) {
    for (long at = from; at <= to; at++) {
      told.batch(at, at, OK, at);
    }
  }

  private void stored(long at, int key) {
    told.add(at, at, OK, new WriteCondition(key), "");
  }

  private void heard(long at, AlertRule rule, int key, long valid) {
    told.add(at, at, OK, new Notified(rule, key, valid * 1000), "");
  }

  private void heardOfAll(long at, int key) {
    for (AlertRule rule : AlertRule.values()) {
      heard(at, rule, key, VALID);
    }
  }

  private void sent(long... times) {
    for (long at : times) {
      heard(at, AlertRule.PLAIN, 0, VALID);
    }
  }

  private Verdict arrival() {
    return AlertChecks.newAlertsArrive(told.history());
  }

  private Verdict staying() {
    return AlertChecks.firingAlertsStay(told.history());
  }

  private static List<String> texts(Verdict verdict) {
    return verdict.violations().stream().map(Violation::text).toList();
  }

  @Test
  void anAlertMayArriveAtItsDeadlineButNoLater() {
    commits(0, 100);
    stored(10, 0);
    heardOfAll(48, 0);
    assertThat(arrival().isKept()).isTrue();

    stored(20, 1);
    heard(30, AlertRule.PLAIN, 1, VALID);
    heard(59, AlertRule.QUIET, 1, VALID);
    assertThat(texts(arrival()))
        .containsExactly(
            "alert 1 of QUIET had not arrived after 39 s in which the cluster could commit");
  }

  @Test
  void aRuleThatNeverFiresIsSeenBesideOthersThatDo() {
    commits(0, 100);
    stored(10, 0);
    heard(20, AlertRule.PLAIN, 0, VALID);
    heard(20, AlertRule.QUIET, 0, VALID);
    heard(20, AlertRule.SLOW, 0, -1);
    assertThat(texts(arrival())).singleElement().asString().contains("0 of SLOW had not arrived");
  }

  @Test
  void anOutageStopsTheDeadlineAndDoesNotResetIt() {
    commits(0, 30);
    told.batch(31, 50, INFO, 31);
    commits(100, 200);
    stored(10, 0);
    heardOfAll(118, 0);
    assertThat(arrival().isKept()).isTrue();

    stored(10, 2);
    heardOfAll(119, 2);
    assertThat(texts(arrival())).hasSize(3);
  }

  @Test
  void aConditionThatMayNotBeStoredDemandsNoAlert() {
    commits(0, 100);
    told.add(10, 15, INFO, new WriteCondition(0), "");
    assertThat(arrival().violations()).isEmpty();
  }

  @Test
  void aRunWithoutAlertsProvesNothing() {
    commits(0, 30);
    stored(10, 0);
    assertThat(List.of(arrival(), staying()))
        .allMatch(verdict -> verdict.violations().isEmpty() && !verdict.isKept());
  }

  @Test
  void anAlertIsSentAgainWithinTwoMinutes() {
    commits(0, 300);
    sent(10, 70, 190);
    assertThat(staying().isKept()).isTrue();

    commits(301, 311);
    assertThat(texts(staying()))
        .containsExactly(
            "alert 0 of PLAIN was not sent again after 121 s in which the cluster could commit");
  }

  @Test
  void anAlertThatIsResolvedIsSeenThoughItFiresAgainAtOnce() {
    commits(0, 30);
    sent(10, 21);
    heard(20, AlertRule.PLAIN, 0, -3360); // as from a node whose clock is an hour behind
    assertThat(texts(staying())).singleElement().asString().contains("was resolved");
  }

  @Test
  void anAlertThatIsValidTooBrieflyExpires() {
    commits(0, 150);
    heard(100, AlertRule.PLAIN, 0, 5);
    sent(110);
    assertThat(texts(staying())).singleElement().asString().contains("expired");
  }

  @Test
  void anAlertMayExpireInALongOutageIfItComesBackSoon() {
    commits(0, 20);
    commits(300, 400);
    sent(10, 334);
    assertThat(staying().isKept()).isTrue();

    heard(10, AlertRule.QUIET, 0, VALID);
    heard(335, AlertRule.QUIET, 0, VALID);
    assertThat(texts(staying())).singleElement().asString().contains("0 of QUIET expired");
  }
}
