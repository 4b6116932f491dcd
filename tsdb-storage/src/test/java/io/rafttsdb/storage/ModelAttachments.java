package io.rafttsdb.storage;

import io.rafttsdb.storage.api.AppendResult.Attached;
import io.rafttsdb.storage.model.Exemplar;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Labels.Bytewise;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleBatch.RowExemplar;
import io.rafttsdb.storage.model.SelectedExemplars.SeriesExemplars;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** What should become of exemplars and metadata, in the plainest way: two lists, and the rules. */
final class ModelAttachments {

  private record Stored(Labels series, Exemplar exemplar) {}

  private final List<Stored> exemplars = new ArrayList<>();
  private final TreeMap<String, MetricMetadata> metadata = new TreeMap<>(Bytewise.ORDER);

  /**
   * @param series that of a row, or null where it is not there
   */
  Attached append(SampleBatch batch, IntFunction<@Nullable Labels> series) {
    int[] counts = new int[5];
    for (RowExemplar each : batch.exemplars()) {
      counts[verdict(series.apply(each.row()), each.exemplar())]++;
    }
    batch.metadata().forEach(each -> metadata.put(each.family(), each));
    return new Attached(counts[0], counts[1], counts[2], counts[3], counts[4], 0);
  }

  private int verdict(@Nullable Labels series, Exemplar exemplar) {
    if (series == null) {
      return 4;
    }
    int[] characters = new int[1];
    exemplar
        .labels()
        .forEach((name, value) ->
            characters[0] += (int) (name.codePoints().count() + value.codePoints().count()));
    if (characters[0] > 128) {
      return 3;
    }
    for (Stored stored : exemplars.reversed()) {
      if (stored.series.equals(series)) {
        Exemplar newest = stored.exemplar;
        int order = Long.compare(exemplar.timestampMs(), newest.timestampMs());
        order = order != 0 ? order : Double.compare(exemplar.value(), newest.value());
        order = order != 0 ? order : exemplar.labels().compareTo(newest.labels());
        if (order <= 0) {
          return order == 0 ? 1 : 2;
        }
        break;
      }
    }
    exemplars.add(new Stored(series, exemplar));
    return 0;
  }

  List<SeriesExemplars> exemplars(Predicate<Labels> wanted, long minMs, long maxMs) {
    TreeMap<Labels, List<Exemplar>> found = new TreeMap<>();
    for (Stored stored : exemplars) {
      long timestampMs = stored.exemplar.timestampMs();
      if (wanted.test(stored.series) && timestampMs >= minMs && timestampMs <= maxMs) {
        found.computeIfAbsent(stored.series, _ -> new ArrayList<>()).add(stored.exemplar);
      }
    }
    List<SeriesExemplars> all = new ArrayList<>();
    found.forEach((labels, its) -> all.add(new SeriesExemplars(labels, its)));
    return all;
  }

  List<MetricMetadata> metadata() {
    return List.copyOf(metadata.values());
  }

  int count() {
    return exemplars.size();
  }
}
