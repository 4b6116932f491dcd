package io.rafttsdb.storage.head;

import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Labels.Bytewise;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/** Presents a Head or an immutable head as the source from which a block is built. */
@FunctionalInterface
interface HeadReader extends BlockReader {

  /** A series whose chunks are looked up lazily. */
  record UnreadSeries(Labels labels, Supplier<ChunkSeries> chunks) {}

  List<UnreadSeries> all();

  @Override
  default Iterator<String> symbols() {
    Set<String> symbols = new HashSet<>();
    for (UnreadSeries series : all()) {
      series.labels.forEach((name, value) -> {
        symbols.add(name);
        symbols.add(value);
      });
    }
    return symbols.stream().sorted(Bytewise.ORDER).iterator();
  }

  @Override
  default Iterator<ChunkSeries> series() {
    return all().stream()
        .sorted(Comparator.comparing(UnreadSeries::labels))
        .map(series -> series.chunks.get())
        .iterator();
  }
}
