package io.rafttsdb.node.read;

import io.rafttsdb.storage.manifest.Beginning;
import io.rafttsdb.storage.model.Selection;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Makes the shards of one read begin at the same time. While some have taken a step of retention
 * and others have not, all are read from the time of that step on. Used by one thread at a time.
 */
final class CommonBeginning {
  /** Asks every shard once. */
  @FunctionalInterface
  interface Round<T> {
    void run(ShardOperation<T> operation, Consumer<ShardAnswer<T>> receiver);
  }

  /** Of all answers, so that one from before a step is not forgotten. */
  private final Set<Beginning> seen = new HashSet<>();

  /** What is known before the shards are asked saves asking them twice. */
  void expect(Beginning ofShard) {
    seen.add(ofShard);
  }

  /** Asks again if the answers turn out to differ in a time that was selected. */
  <T> void ask(
      ShardOperation<T> operation,
      Round<ReadFrom.Result<T>> round,
      Consumer<ShardAnswer<T>> receiver) {
    Deque<ShardAnswer<ReadFrom.Result<T>>> held = new ArrayDeque<>();
    // Labels are not exact in time anyway, and all shards' lists take many times their union.
    ShardOperation<T> lookup = operation instanceof FindFirst<T> first ? first.lookup() : operation;
    boolean isHeld = !(lookup instanceof FindLabels);
    try {
      long fromMs;
      do {
        held.forEach(ShardAnswer::close);
        held.clear();
        fromMs = fromMs();
        round.run(
            new ReadFrom<>(fromMs, operation),
            answer -> {
              seen.add(answer.result().beginning());
              if (isHeld) {
                held.add(answer);
              } else {
                receiver.accept(answer.map(ReadFrom.Result::value));
              }
            });
      } while (Math.max(fromMs, oldestAskedMs(held)) < fromMs());
      while (!held.isEmpty()) {
        receiver.accept(held.remove().map(ReadFrom.Result::value));
      }
    } finally {
      held.forEach(ShardAnswer::close);
    }
  }

  private static <T> long oldestAskedMs(Collection<ShardAnswer<ReadFrom.Result<T>>> answers) {
    return answers.stream()
        .mapToLong(each -> each.result().oldestAskedMs())
        .min()
        .orElse(Long.MAX_VALUE);
  }

  private long fromMs() {
    List<Beginning.Step> steps = Beginning.stepsOfAny(seen);
    return seen.stream().mapToLong(each -> each.dueUpToMs(steps)).max().orElse(Long.MIN_VALUE);
  }

  /** Empty unless a selection reaches into a time that only some of the shards may still have. */
  Optional<String> warning(Supplier<List<Selection>> selections) {
    long minMs =
        Math.max(
            fromMs(), seen.stream().mapToLong(Beginning::heldFromMs).min().orElse(Long.MAX_VALUE));
    long endMs = seen.stream().mapToLong(Beginning::lostUpToMs).max().orElse(Long.MIN_VALUE);
    if (minMs >= endMs
        || selections.get().stream()
            .noneMatch(each -> each.minMs() < endMs && minMs <= each.maxMs())) {
      return Optional.empty();
    }
    return Optional.of(
        "series may be missing from "
            + Instant.ofEpochMilli(minMs)
            + " to "
            + Instant.ofEpochMilli(endMs)
            + ", since the shards' histories begin at different times; this ends when retention has passed that range");
  }
}
