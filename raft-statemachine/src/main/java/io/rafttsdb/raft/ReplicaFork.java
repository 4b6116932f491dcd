package io.rafttsdb.raft;

import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.HardState;
import io.rafttsdb.raft.log.RaftPaths;
import io.rafttsdb.storage.ForkedChild;
import io.rafttsdb.storage.LogPosition;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardFork;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.api.Seal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Writes the directories from which a sealed replica's children start. Writes are paused meanwhile,
 * so it uses all processors. The children take as much memory as a second Head.
 */
record ReplicaFork(Shard parent, ReplicaConfig config, Seal seal, List<Member> voters) {

  /** Returns them by shard number. Nothing is written any more once it has thrown. */
  Map<Integer, ForkedChild> write(Map<Integer, Path> directories)
      throws IOException, InterruptedException {
    try (ShardFork fork = begin();
        ExecutorService workers = workers()) {
      try {
        Map<Integer, Future<ForkedChild>> running = new TreeMap<>();
        directories.forEach((child, directory) ->
            running.put(child, workers.submit(() -> writeChild(fork, child, directory))));
        Map<Integer, ForkedChild> children = new TreeMap<>();
        for (Map.Entry<Integer, Future<ForkedChild>> each : running.entrySet()) {
          children.put(each.getKey(), each.getValue().get());
        }
        return children;
      } finally {
        workers.shutdownNow();
      }
    } catch (ExecutionException | CompletionException e) {
      switch (e.getCause()) {
        case IOException failure -> throw failure;
        case Error error -> throw error;
        case null, default ->
            throw new IOException("forking failed: " + FailureText.of(e.getCause()), e);
      }
    }
  }

  /** Runs on a thread that nobody interrupts, as {@link Shard#fork} requires. */
  private ShardFork begin() {
    return CompletableFuture.supplyAsync(
            () -> {
              try {
                return parent.fork(seal);
              } catch (IOException e) {
                throw new CompletionException(e);
              }
            },
            threads()::start)
        .join();
  }

  private ExecutorService workers() {
    int count = Runtime.getRuntime().availableProcessors();
    return new ThreadPoolExecutor(
        count,
        count,
        0,
        TimeUnit.SECONDS,
        new ArrayBlockingQueue<>(seal.children().size()),
        threads().factory());
  }

  private Thread.Builder threads() {
    return Thread.ofPlatform().name(config.threadName() + "-fork").daemon();
  }

  private ForkedChild writeChild(ShardFork fork, int child, Path directory) throws IOException {
    UUID group = ReplicaConfig.groupId(config.clusterId(), child);
    ForkedChild written =
        fork.write(child, group, directory, voters.stream().map(Member::description).toList());
    LogPosition start = fork.position();
    HardState.begin(RaftPaths.logDirectory(directory, group), start.term());
    new CommitMark(start.term(), start.index()).write(directory);
    return written;
  }
}
