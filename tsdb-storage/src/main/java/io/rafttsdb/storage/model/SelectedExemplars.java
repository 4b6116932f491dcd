package io.rafttsdb.storage.model;

import java.util.List;

/** The result of an exemplar query as of one log entry, grouped by series and sorted by labels. */
public record SelectedExemplars(long index, List<SeriesExemplars> series) {
  public SelectedExemplars {
    series = List.copyOf(series);
  }

  public record SeriesExemplars(Labels labels, List<Exemplar> exemplars) {
    public SeriesExemplars {
      exemplars = List.copyOf(exemplars);
    }
  }
}
