package io.rafttsdb.node.read;

import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.QueryFailure.ReadCanceled;
import io.rafttsdb.storage.api.SampleChanges.Mark;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.MetricMetadata.SelectedMetadata;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Selection;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The shards of one read, which together have every series once. A shard that turns out to have
 * been split is replaced by its children. Used by one thread at a time.
 *
 * <p>A shard that can't be read causes an {@link ApiError.Unchecked}.
 */
public final class ShardSet {

  /** What a read needs of shard 0, whether or not that owns series. */
  interface Home {
    @Nullable Settings settings();

    Optional<Placement> placement();

    /** Makes as many of the local shards fresh as one exchange with each peer can. */
    default void confirmLocal(List<ShardSource> shards) throws InterruptedException {}

    /** Lets calls that go to the same node share a request. Each must then be started. */
    default <T> Set<ShardCall<T>> join(List<ShardCall<T>> calls) {
      return Set.of();
    }

    /** For a stale read of replicas that have no leader, or are catching up. */
    default List<String> ageWarnings() {
      return List.of();
    }

    /** Waits until the local replica is fresh enough for the read. */
    ShardReader await() throws ApiError, InterruptedException;
  }

  record FixedHome(ShardReader await) implements Home {
    @Override
    public @Nullable Settings settings() {
      return await.settings();
    }

    @Override
    public Optional<Placement> placement() {
      return Optional.empty();
    }
  }

  private final Home home;
  private final CommonBeginning beginning = new CommonBeginning();

  /** In the order of their pieces. */
  private final List<ShardSource> sources;

  /** Of each shard's last answer. */
  private final Map<Integer, ShardMoment> moments = new HashMap<>();

  private final Map<Integer, Long> answerNanos = new HashMap<>();
  private Map<Integer, Mark> since = Map.of();

  ShardSet(Home home, List<ShardSource> sources) {
    this.home = home;
    this.sources = new ArrayList<>(sources);
  }

  /** Storages outside any cluster, numbered from 0. */
  public static ShardSet of(List<ShardReader> shards) {
    ShardSet set =
        new ShardSet(
            new FixedHome(shards.getFirst()),
            IntStream.range(0, shards.size())
                .<ShardSource>mapToObj(i -> new ShardSource.Fixed(i, shards.get(i)))
                .toList());
    set.ask(new Probe(), null, RequestBudget.UNLIMITED, ShardAnswer::close);
    return set;
  }

  public @Nullable Settings settings() {
    return home.settings();
  }

  /** The placement table when the read began; empty outside a cluster. */
  public Optional<Placement> placement() {
    return home.placement();
  }

  public SelectedMetadata metadata(BudgetScope budget) {
    return awaitHome().metadata(budget);
  }

  public SelectedMetadata metadataOfTenant(@Nullable String tenant) {
    return awaitHome().metadataOfTenant(tenant);
  }

  /** Waits until shard 0 is fresh enough here. Once it has no series, reading them does not. */
  public ShardReader awaitHome() {
    ShardSource first = sources.getFirst();
    ShardReader fresh = first.shard() == Placement.HOME_SHARD ? first.local() : null;
    try {
      return fresh == null ? home.await() : fresh;
    } catch (ApiError e) {
      throw e.unchecked();
    } catch (InterruptedException e) {
      throw canceled();
    }
  }

  /** All shards, if all are read on this node. Check afterwards that none has been released. */
  public Optional<List<ShardReader>> allLocal() {
    List<ShardReader> local =
        sources.stream().map(ShardSource::local).filter(Objects::nonNull).toList();
    return local.size() == sources.size() ? Optional.of(local) : Optional.empty();
  }

  /** Waits for the local replicas, so that the read does not do that while it holds a permit. */
  void prepare() throws ApiError, InterruptedException {
    prepare(sources, RequestBudget.UNLIMITED);
  }

  /** Waits until the shards on other nodes can be read too. */
  public void awaitRemote() throws ApiError, InterruptedException {
    Predicate<ShardSource> isRemote = source -> !source.isExpectedHere();
    try {
      new Round<>(new Probe(), null, RequestBudget.UNLIMITED, ShardAnswer::close, isRemote)
          .run(sources);
    } catch (MemoryRefused e) {
      // Busy holders are not down.
    }
  }

  private void prepare(List<ShardSource> shards, RequestBudget budget)
      throws ApiError, InterruptedException {
    home.confirmLocal(shards);
    new Round<>(new Probe(), null, budget, ShardAnswer::close, ShardSource::isExpectedHere)
        .run(shards);
  }

  /**
   * Runs an operation on every shard: the local ones in turn on this thread, the others meanwhile.
   *
   * @param label restricts the operation to the series that have it
   * @param receiver gets the answers on this thread in the order of the pieces, and must close them
   */
  public <T> void ask(
      ShardOperation<T> operation,
      @Nullable UserLabel label,
      RequestBudget budget,
      Consumer<ShardAnswer<T>> receiver) {
    for (ShardSource source : sources) {
      ShardReader local = source.local();
      if (local != null) {
        beginning.expect(local.beginning());
      }
    }
    beginning.ask(operation, (asked, to) -> askOnce(asked, label, budget, to), receiver);
  }

  /**
   * After the shards have answered: whether that may be out of date, and whether some may lack a
   * time that was selected.
   */
  public List<String> warnings(Supplier<List<Selection>> selections) {
    List<String> warnings = new ArrayList<>(home.ageWarnings());
    if (sources.size() > 1) {
      beginning.warning(selections).ifPresent(warnings::add);
    }
    return warnings;
  }

  private <T> void askOnce(
      ShardOperation<T> operation,
      @Nullable UserLabel label,
      RequestBudget budget,
      Consumer<ShardAnswer<T>> receiver) {
    try {
      new Round<>(operation, label, budget, receiver, _ -> true).run(sources);
    } catch (ApiError e) {
      throw e.unchecked();
    } catch (InterruptedException e) {
      throw canceled();
    }
  }

  /** How long the read has waited for a shard's last answer. */
  public long answerNanos(int shard) {
    return answerNanos.getOrDefault(shard, 0L);
  }

  private static ReadCanceled canceled() {
    Thread.currentThread().interrupt();
    return new ReadCanceled();
  }

  /** The shards' numbers, in the order of their pieces. */
  public List<Integer> numbers() {
    return sources.stream().map(ShardSource::shard).toList();
  }

  /** The log indexes of the last answers by shard number, with -1 for shards that gave none. */
  public List<Long> indexes() {
    int count = 0;
    for (ShardSource source : sources) {
      count = Math.max(count, source.shard() + 1);
    }
    List<Long> indexes = new ArrayList<>(Collections.nCopies(count, -1L));
    moments.forEach((shard, moment) -> indexes.set(shard, moment.index()));
    return indexes;
  }

  /** The states behind the last answers, for {@link #watchChanges} in a later read. */
  public Map<Integer, Mark> marks() {
    Map<Integer, Mark> marks = new HashMap<>();
    moments.forEach((shard, moment) -> marks.put(shard, moment.mark()));
    return Map.copyOf(marks);
  }

  /** Asks the shards what has changed since the marks. Every later answer tells that again. */
  public void watchChanges(Map<Integer, Mark> marks, RequestBudget budget) {
    since = marks;
    ask(new Probe(), null, budget, ShardAnswer::close);
  }

  /**
   * As of the last answers, samples before this time are the same as at the watched marks. It is
   * {@link Long#MIN_VALUE} if another replica or another shard has answered.
   */
  public long changedFromMs() {
    return moments.values().stream()
        .mapToLong(ShardMoment::changedFromMs)
        .min()
        .orElse(Long.MIN_VALUE);
  }

  private final class Round<T> {
    private final ShardOperation<T> operation;
    private final @Nullable UserLabel label;
    private final RequestBudget budget;
    private final Consumer<ShardAnswer<T>> receiver;
    private final Predicate<ShardSource> isAsked;

    Round(
        ShardOperation<T> operation,
        @Nullable UserLabel label,
        RequestBudget budget,
        Consumer<ShardAnswer<T>> receiver,
        Predicate<ShardSource> isAsked) {
      this.operation = operation;
      this.label = label;
      this.budget = budget;
      this.receiver = receiver;
      this.isAsked = isAsked;
    }

    void run(List<ShardSource> shards) throws ApiError, InterruptedException {
      List<ShardCall<T>> calls = new ArrayList<>(shards.size());
      try {
        for (ShardSource source : shards) {
          if (isAsked.test(source)) {
            calls.add(
                new ShardCall<>(
                    source, new Question<>(operation, label, since.get(source.shard()), budget)));
          }
        }
        Set<ShardCall<T>> joined = home.join(calls);
        for (int i = 0; i < calls.size(); i++) {
          ShardCall<T> call = calls.get(i);
          if ((i > 0 && call.source.local() == null) || joined.contains(call)) {
            call.start();
          }
        }
        for (ShardCall<T> call : calls) {
          receive(call);
        }
      } finally {
        calls.forEach(ShardCall::cancel);
        calls.forEach(ShardCall::discard);
      }
    }

    private void receive(ShardCall<T> call) throws ApiError, InterruptedException {
      try {
        long startNanos = System.nanoTime();
        ShardAnswer<T> answer = call.take();
        answerNanos.put(call.source.shard(), System.nanoTime() - startNanos);
        moments.put(call.source.shard(), answer.moment());
        receiver.accept(answer);
      } catch (ShardSource.Retired e) {
        int position = sources.indexOf(call.source);
        sources.remove(position);
        sources.addAll(position, e.successors);
        moments.remove(call.source.shard());
        int after = sources.size() - position - e.successors.size();
        prepare(e.successors, budget); // so that local work stays on this thread
        run(sources.subList(position, sources.size() - after));
      }
    }
  }
}
