package io.rafttsdb.node.relabel;

import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns once of each value of a setting that keeps an earlier release's meaning. Thread-safe. */
public final class EarlierReadingWarning {

  private static final Logger log = LoggerFactory.getLogger(EarlierReadingWarning.class);

  private final String setting;
  private final AtomicReference<String> checked = new AtomicReference<>("");

  public EarlierReadingWarning(String setting) {
    this.setting = setting;
  }

  public void check(RelabelRules rules) {
    String stored = rules.text();
    if (!stored.equals(checked.getAndSet(stored)) && StoredRelabeling.needsEarlierReader(stored)) {
      log.warn(
          "{} was set by an earlier release and is still read as that release read it:"
              + " an unquoted yes or True"
              + " is \"true\" and 1.10 is \"1.1\". The same text set now would be read as written."
              + " Put the values that you mean in quotes, and set it again with `raft-tsdb settings`",
          setting);
    }
  }
}
