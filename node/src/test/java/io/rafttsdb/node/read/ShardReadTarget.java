package io.rafttsdb.node.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.fuzz.FuzzTarget;
import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.admission.PooledBudget;
import io.rafttsdb.node.admission.ScopedBudget;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Selection;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Takes an input as a request of a shard read, as frames, and as the answer within valid frames.
 */
public final class ShardReadTarget implements FuzzTarget {

  private static final List<ShardOperation<?>> OPERATIONS =
      List.of(
          new Probe(),
          ServedShard.SELECT,
          new FindLabels("id", ServedShard.ALL),
          new FindFirst<>(2, ServedShard.SELECT),
          new FindUnchanged(List.of(1L)),
          new FindExemplars(List.of(ServedShard.ALL.getFirst().matchers()), 0, 1));

  private final ServedShard served = new ServedShard(3, 5, (_, _, work) -> runChecked(work));

  /** The server would report a bug to the asker as it does a refusal. */
  private static void runChecked(Runnable work) {
    try {
      work.run();
    } catch (UncheckedIOException e) {
      throw e;
    } catch (RuntimeException e) {
      if (ApiError.of(e).type() == ApiError.Type.INTERNAL) {
        throw new AssertionError(e);
      }
      throw e;
    }
  }

  @Override
  public boolean run(byte[] input) throws Exception {
    ByteArrayOutputStream framed = new ByteArrayOutputStream();
    try (FrameOutput out = new FrameOutput(framed)) {
      out.write(input);
      out.end();
    }
    assertThat(ServedShard.input(framed.toByteArray()).readAllBytes()).isEqualTo(input);
    boolean isAccepted = isRequest(input);
    for (ShardOperation<?> operation : OPERATIONS) {
      isAccepted |= isAnswer(input, operation);
      isAccepted |= isAnswer(framed.toByteArray(), operation);
    }
    return isAccepted;
  }

  private boolean isRequest(byte[] input) throws IOException {
    byte[] frames = served.frames(input);
    assertThat(served.pool.numbers().takenBytes()).isZero();
    try {
      return frames.length > 0 && ServedShard.input(frames).readAllBytes().length > 0;
    } catch (ReplicaMiss | ApiError.Unchecked e) {
      return false;
    }
  }

  private static boolean isAnswer(byte[] frames, ShardOperation<?> operation)
      throws InterruptedException {
    try (PooledBudget budget = ServedShard.budget(4 << 20)) {
      ShardReadClient.read(ServedShard.input(frames), operation, new ScopedBudget(budget), () -> {})
          .close();
      assertThat(budget.memory().usedBytes()).isZero();
      return true;
    } catch (IOException | IllegalArgumentException | MemoryRefused | ApiError.Unchecked e) {
      return false;
    }
  }

  @Override
  public List<byte[]> seeds() throws IOException {
    List<byte[]> seeds = new ArrayList<>();
    for (ShardOperation<?> operation : OPERATIONS) {
      byte[] request = ServedShard.request(operation);
      byte[] frames = served.frames(request);
      seeds.addAll(List.of(request, frames, ServedShard.input(frames).readAllBytes()));
    }
    return seeds;
  }

  /** The request for these selections of shard 0. */
  public static byte[] selecting(List<Selection> selections) {
    Question<?> question =
        new Question<>(
            new SelectSeries(selections, Integer.MAX_VALUE, true),
            null,
            null,
            RequestBudget.UNLIMITED);
    try {
      return ShardReadClient.request(ServedShard.target(0), question, BudgetScope.unlimited());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
