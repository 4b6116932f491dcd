package io.rafttsdb.promql;

import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import java.util.List;

public interface SeriesSource {

  /**
   * Returns one list per selection, sorted by labels, all from one consistent state. Called once
   * per query, with each distinct selection once.
   */
  List<List<SeriesView>> select(List<Selection> selections);
}
