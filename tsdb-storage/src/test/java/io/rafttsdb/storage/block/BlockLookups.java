package io.rafttsdb.storage.block;

import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.ChargedStrings;
import io.rafttsdb.storage.model.Selection;
import java.io.IOException;
import java.util.List;

/** A block's label names and values as lists. */
final class BlockLookups {

  private BlockLookups() {}

  static List<String> labelNames(Block block, Selection selection) throws IOException {
    ChargedStrings names = new ChargedStrings(selection.limit(), BudgetScope.unlimited());
    block.labelNames(selection, Tombstones.NONE, Piece.WHOLE, BudgetScope.unlimited(), names);
    return names.toSorted();
  }

  static List<String> labelValues(Block block, String name, Selection selection)
      throws IOException {
    ChargedStrings values = new ChargedStrings(selection.limit(), BudgetScope.unlimited());
    block.labelValues(
        name, selection, Tombstones.NONE, Piece.WHOLE, BudgetScope.unlimited(), values);
    return values.toSorted();
  }
}
