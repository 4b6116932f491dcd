package io.rafttsdb.storage.block;

import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Selection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** A block's label names and values as lists. */
final class BlockLookups {

  private BlockLookups() {}

  static List<String> labelNames(Block block, Selection selection) throws IOException {
    List<String> names = new ArrayList<>();
    block.labelNames(selection, Tombstones.NONE, Piece.WHOLE, BudgetScope.unlimited(), names::add);
    return names;
  }

  static List<String> labelValues(Block block, String name, Selection selection)
      throws IOException {
    List<String> values = new ArrayList<>();
    block.labelValues(
        name, selection, Tombstones.NONE, Piece.WHOLE, BudgetScope.unlimited(), values::add);
    return values;
  }
}
