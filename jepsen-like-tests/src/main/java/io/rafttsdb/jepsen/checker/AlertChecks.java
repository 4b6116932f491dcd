package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.checker.Checker.Findings;
import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.history.Action.Notified;
import io.rafttsdb.jepsen.history.Action.WriteCondition;
import io.rafttsdb.jepsen.history.AlertRule;
import io.rafttsdb.jepsen.history.History;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Checks what an Alertmanager heard of conditions that hold for ever. Deadlines count {@link
 * CommitTime}, which adds up across faults: few calm spells are as long as a deadline.
 */
public final class AlertChecks {

  /** How long a cluster that can commit may take to send what is due. */
  private static final Duration REACTION_MAX = AlertRule.INTERVAL.multipliedBy(2).plusSeconds(30);

  private static final Duration NEW_MAX = AlertRule.FOR.plus(REACTION_MAX);

  /** Half of an alert's validity. Few faults last long enough to let one expire. */
  private static final Duration RESEND_MAX = Duration.ofMinutes(2);

  /** An alert is due to be sent again at the latest this long before it expires. */
  private static final Duration DUE_BEFORE_EXPIRY = Duration.ofMinutes(1);

  private record Alert(AlertRule rule, int key) {
    @Override
    public String toString() {
      return "alert " + key + " of " + rule;
    }
  }

  /** A notification; both times are the recorder's. */
  private record Heard(long atNs, long expiresNs) {
    boolean isFiring() {
      return expiresNs > atNs;
    }
  }

  private AlertChecks() {}

  /** Each rule's alert arrives in time once its condition is stored. */
  public static Verdict newAlertsArrive(History history) {
    CommitTime time = new CommitTime(history);
    Map<Alert, List<Heard>> heard = heard(history);
    Map<Integer, Long> storedNs = new TreeMap<>();
    history.eachOk(
        WriteCondition.class,
        (operation, write) -> storedNs.merge(write.key(), operation.endNs(), Math::min));
    Findings findings = new Findings();
    for (AlertRule rule : AlertRule.values()) {
      storedNs.forEach((key, sinceNs) -> {
        if (rule.watches(key)) {
          Alert alert = new Alert(rule, key);
          checkArrival(alert, sinceNs, heard.getOrDefault(alert, List.of()), time, findings);
        }
      });
    }
    return findings.verdict(
        "a new alert arrives within its `for` duration, two intervals and 30 s");
  }

  private static void checkArrival(
      Alert alert, long sinceNs, List<Heard> heard, CommitTime time, Findings findings) {
    List<Heard> firing = heard.stream().filter(Heard::isFiring).toList();
    long untilNs = firing.isEmpty() ? time.endNs() : firing.getFirst().atNs();
    Duration waited = time.between(sinceNs, untilNs);
    boolean isLate = waited.compareTo(NEW_MAX) > 0;
    findings.count(isLate || !firing.isEmpty() ? 1 : 0); // else the run ended too soon to tell
    if (isLate) {
      findings.add(untilNs, alert + " had not arrived" + after(waited));
    }
  }

  /** An alert that has fired is never resolved, is sent again in time, and does not expire. */
  public static Verdict firingAlertsStay(History history) {
    CommitTime time = new CommitTime(history);
    Findings findings = new Findings();
    heard(history)
        .forEach((alert, heard) -> {
          for (int i = 0; i < heard.size(); i++) {
            long nextNs = i + 1 < heard.size() ? heard.get(i + 1).atNs() : time.endNs();
            checkUntilNext(alert, heard.get(i), nextNs, time, findings);
          }
        });
    return findings.verdict(
        "a firing alert is sent again within two minutes, and neither expires nor is resolved");
  }

  private static void checkUntilNext(
      Alert alert, Heard heard, long nextNs, CommitTime time, Findings findings) {
    findings.count(1);
    Duration silent = time.between(heard.atNs(), nextNs);
    Duration overdue = time.between(heard.expiresNs() - DUE_BEFORE_EXPIRY.toNanos(), nextNs);
    if (!heard.isFiring()) {
      long agoS = TimeUnit.NANOSECONDS.toSeconds(heard.atNs() - heard.expiresNs());
      findings.add(heard.atNs(), alert + " was resolved: its end time was " + agoS + " s ago");
    } else if (heard.expiresNs() < nextNs && overdue.compareTo(REACTION_MAX) > 0) {
      findings.add(heard.expiresNs(), alert + " expired, and was not sent again" + after(silent));
    } else if (silent.compareTo(RESEND_MAX) > 0) {
      findings.add(nextNs, alert + " was not sent again" + after(silent));
    }
  }

  private static String after(Duration time) {
    return " after " + time.toSeconds() + " s in which the cluster could commit";
  }

  /** The notifications of each alert, in order of arrival. */
  private static Map<Alert, List<Heard>> heard(History history) {
    Map<Alert, List<Heard>> heard = new LinkedHashMap<>();
    history.each(
        Notified.class,
        (operation, notified) -> {
          long expiresNs = operation.endNs() + TimeUnit.MILLISECONDS.toNanos(notified.validMs());
          heard
              .computeIfAbsent(new Alert(notified.rule(), notified.key()), _ -> new ArrayList<>())
              .add(new Heard(operation.endNs(), expiresNs));
        });
    heard.values().forEach(each -> each.sort(Comparator.comparingLong(Heard::atNs)));
    return heard;
  }
}
