package io.rafttsdb.node.rules;

import io.rafttsdb.promql.PromQl.SeriesSource;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Detects whether the inputs of a late slot have arrived: after an outage, senders first deliver
 * their backlog, in order. Not thread-safe.
 */
final class LateInputs {

  private final Set<String> own;
  private final long nowMs;
  private boolean areMissing;

  /** {@code own}: metrics that the group records itself. */
  LateInputs(Set<String> own, long nowMs) {
    this.own = own;
    this.nowMs = nowMs;
  }

  /** Whether a selector matched samples in its range, but none after it. */
  boolean areMissing() {
    return areMissing;
  }

  /** Wraps the storage, so that each selection also looks for later samples. */
  SeriesSource over(SeriesSource storage) {
    return selections -> {
      List<Selection> all = new ArrayList<>(selections);
      for (Selection each : selections) {
        long laterMs = each.maxMs() + 1;
        all.add(new Selection(each.matchers(), laterMs, Math.max(laterMs, nowMs)));
      }
      List<List<SeriesView>> series = storage.select(all);
      int count = selections.size();
      for (int i = 0; i < count; i++) {
        areMissing |=
            !series.get(i).isEmpty()
                && series.get(count + i).isEmpty()
                && selections.get(i).matchers().stream().noneMatch(this::isOwn);
      }
      return series.subList(0, count);
    };
  }

  private boolean isOwn(Matcher matcher) {
    return matcher.name().equals(Labels.METRIC_NAME) && own.stream().anyMatch(matcher::matches);
  }
}
