package io.rafttsdb.storage.block.merge;

import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.merge.RandomParts.Part;
import io.rafttsdb.storage.model.Labels.Bytewise;
import java.util.Iterator;
import java.util.TreeSet;

/** A part that is in memory. */
public record MemorySource(Part part) implements BlockReader {

  @Override
  public Iterator<String> symbols() {
    TreeSet<String> symbols = new TreeSet<>(Bytewise.ORDER);
    symbols.add("");
    for (var labels : part.series().keySet()) {
      labels.forEach((name, value) -> {
        symbols.add(name);
        symbols.add(value);
      });
    }
    return symbols.iterator();
  }

  @Override
  public Iterator<ChunkSeries> series() {
    return part.series().entrySet().stream()
        .map(entry -> entry.getValue().toChunkSeries(entry.getKey()))
        .iterator();
  }
}
