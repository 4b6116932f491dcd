package io.rafttsdb.node.read;

import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.AdmissionState;
import io.rafttsdb.storage.api.SampleChanges;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.manifest.Beginning;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.LabelTally;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SelectedExemplars;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ObjLongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What a user may read of a local shard. The methods are those of {@link ShardReader}. */
public final class ShardView {

  private final ShardReader shard;
  private final @Nullable Matcher only;
  private final HiddenPast past;

  /** Shows only the series with the label; all series if it is null. */
  public ShardView(ShardReader shard, @Nullable UserLabel label) {
    this.shard = shard;
    this.only = label == null ? null : new Matcher(Matcher.Type.EQUAL, label.name(), label.value());
    this.past = new HiddenPast(Long.MIN_VALUE);
  }

  private ShardView(ShardView whole, HiddenPast past) {
    this.shard = whole.shard;
    this.only = whole.only;
    this.past = past;
  }

  ShardView without(HiddenPast hidden) {
    return new ShardView(this, hidden);
  }

  Beginning beginning() {
    return shard.beginning();
  }

  public SelectedSeries select(List<Selection> selections, int seriesMax, RequestBudget budget) {
    return past.withExactChunks(shard.select(visible(selections), seriesMax, budget));
  }

  List<String> labelNames(List<Selection> selections, BudgetScope budget) {
    return shard.labelNames(visible(selections), budget);
  }

  List<String> labelValues(String name, List<Selection> selections, BudgetScope budget) {
    return shard.labelValues(name, visible(selections), budget);
  }

  public LabelTally countLabels(List<Matcher> matchers, BudgetScope budget) {
    return shard.countLabels(visibleBy(matchers), budget);
  }

  SelectedExemplars exemplars(
      List<List<Matcher>> selectors, long minMs, long maxMs, BudgetScope budget) {
    return shard.exemplars(selectors.stream().map(this::visibleBy).toList(), minMs, maxMs, budget);
  }

  /** The asker must check that the index is of this replica's present engine. */
  SampleChanges.Unchanged unchangedSince(long index) {
    return shard.unchangedSince(new SampleChanges.Mark(shard.mark().engine(), index));
  }

  /** The series that count towards the limits, by tenant. */
  public Map<String, AdmissionState.TenantSeries> tenants() {
    Map<String, AdmissionState.TenantSeries> all = shard.admission().tenants();
    if (only == null) {
      return all;
    }
    AdmissionState.TenantSeries own =
        only.name().equals(TenantSettings.in(shard.settings()).label())
            ? all.get(only.value())
            : null;
    return own == null ? Map.of() : Map.of(only.value(), own);
  }

  /** Visits each metric that has visible series in the Head, with their number. */
  public void forEachMetric(RequestBudget budget, ObjLongConsumer<String> visitor) {
    if (only == null) {
      shard.labelCounts().forEachValue(Labels.METRIC_NAME, visitor);
    } else if (only.name().equals(TenantSettings.in(shard.settings()).label())) {
      tenants().values().forEach(own -> own.byMetric().forEach(visitor::accept));
    } else {
      countSelected(budget, visitor);
    }
  }

  /** The Head keeps no counts for a label other than the tenants'. */
  private void countSelected(RequestBudget budget, ObjLongConsumer<String> visitor) {
    Selection ofHead = new Selection(List.of(), shard.cutUpToMs(), Long.MAX_VALUE);
    try (SelectedSeries selected = select(List.of(ofHead), Integer.MAX_VALUE, budget);
        BudgetScope table = new BudgetScope(budget)) {
      Map<String, Long> counts = new HashMap<>();
      for (SeriesView series : selected.series().getFirst()) {
        table.work(1);
        String name = series.labels().metricName();
        if (counts.merge(name, 1L, Long::sum) == 1) {
          table.charge(BudgetScope.ENTRY_BYTES + BudgetScope.bytesOf(name));
        }
      }
      counts.forEach(visitor::accept);
    }
  }

  /** For statistics over all series; throws on a restricted view. */
  public ShardReader unrestricted() {
    if (only != null) {
      throw new IllegalStateException("expected to read series with " + only + ", not all");
    }
    return shard;
  }

  private List<Selection> visible(List<Selection> asked) {
    List<Selection> selections = past.narrowed(asked);
    return only == null
        ? selections
        : selections.stream().map(each -> each.withMatchers(visibleBy(each.matchers()))).toList();
  }

  private List<Matcher> visibleBy(List<Matcher> matchers) {
    return only == null ? matchers : Stream.concat(matchers.stream(), Stream.of(only)).toList();
  }
}
