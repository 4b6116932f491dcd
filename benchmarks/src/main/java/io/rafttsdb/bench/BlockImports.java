package io.rafttsdb.bench;

import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Imports blocks in the background, one at a time on each node. */
final class BlockImports implements AutoCloseable {

  private final Map<URI, ExecutorService> queues = new HashMap<>();
  private final List<Future<?>> imports = new ArrayList<>();

  void add(URI node, Path block) {
    ExecutorService queue = queues.computeIfAbsent(node, _ -> Executors.newSingleThreadExecutor());
    imports.add(
        queue.submit(() -> {
          new NodeBlocks(node).importFrom(block);
          return null;
        }));
  }

  void await() throws InterruptedException, ExecutionException {
    for (Future<?> each : imports) {
      each.get();
    }
  }

  @Override
  public void close() {
    queues.values().forEach(ExecutorService::shutdownNow);
  }
}
