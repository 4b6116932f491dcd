package io.rafttsdb.node.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.node.simulation.Ledger.Place;
import io.rafttsdb.node.simulation.Ledger.Value;
import io.rafttsdb.raft.duty.UlidSource;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Seal;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Selection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Splits the shards by seal and fork, as the nodes do, or aborts that after the fork. */
final class ScaleOut {

  private static final int SEAL_ATTEMPTS_MAX = 200;

  private final List<TwinShard> shards;
  private final Chance chance;
  private final UlidSource names;
  private final Coverage coverage;
  private final Path directory;
  private final int crashStride;
  private int nextNumber;
  private boolean hasCrashed;

  /**
   * A sealed shard, with the entries that an {@link UnsplitShard} replays, if it can be compared
   * with one.
   */
  record Parent(TwinShard shard, Seal seal, long index, Optional<List<LogCommand>> history) {}

  /** One fork crashes again and again, each time {@code crashStride} file operations later. */
  ScaleOut(
      List<TwinShard> shards,
      Chance chance,
      UlidSource names,
      Coverage coverage,
      Path directory,
      int crashStride) {
    this.crashStride = crashStride;
    this.shards = shards;
    this.chance = chance;
    this.names = names;
    this.coverage = coverage;
    this.directory = directory;
    this.nextNumber = shards.size();
  }

  /** Seals every shard, for so many children each. */
  List<Parent> seal(int children) throws InterruptedException {
    List<Parent> parents = new ArrayList<>();
    for (int i = 0; i < shards.size(); i++) {
      List<Integer> numbers = IntStream.range(nextNumber, nextNumber + children).boxed().toList();
      nextNumber += children;
      parents.add(seal(shards.get(i), new Seal(new Piece(i, shards.size()), numbers)));
    }
    return parents;
  }

  private Parent seal(TwinShard shard, Seal seal) throws InterruptedException {
    for (int attempt = 0; attempt < SEAL_ATTEMPTS_MAX; attempt++) {
      Manifest before = shard.leader().manifest();
      boolean isReady = shard.leader().waiting().isEmpty() && before.inheritedBlocks().isEmpty();
      Optional<List<LogCommand>> history = shard.unsplitHistory();
      assertThat(shard.commit(new LogCommand.SealShard(seal)).command())
          .isInstanceOf(isReady ? CommandResult.Done.class : CommandResult.Refused.class);
      if (isReady) {
        shard.checkAnswers();
        return new Parent(shard, seal, shard.leader().publishedIndex(), history);
      }
      coverage.add(Coverage.Event.SEAL_REFUSED);
      for (TwinShard each : shards) {
        each.steady.buildBlocks();
        each.twin.buildBlocks();
        new BlockDuties(each, shards, chance, names).round();
      }
    }
    throw new AssertionError("the shard never becomes ready for " + seal);
  }

  /**
   * The first replica forks at once, and its twin after further entries, snapshots and restarts.
   */
  Map<Integer, String> forkSteady(Parent parent) throws IOException, InterruptedException {
    return parent.shard.steady.fork(parent.seal, targets(parent.seal.children(), TwinShard.STEADY));
  }

  Map<Integer, String> forkTwin(Parent parent) throws IOException, InterruptedException {
    sendStrayEntries(parent);
    TwinShard shard = parent.shard;
    if (!hasCrashed && (chance.oneIn(shards.size()) || shard.equals(shards.getLast()))) {
      hasCrashed = true;
      crashAtEveryOperation(parent);
    }
    Map<Integer, String> hashes = new HashMap<>();
    for (int child : parent.seal.children()) {
      if (chance.oneIn(2)) {
        shard.twin.takeSnapshot();
      }
      if (chance.oneIn(3)) {
        shard.restartTwin();
      }
      hashes.putAll(shard.twin.fork(parent.seal, targets(List.of(child), TwinShard.TWIN)));
    }
    return hashes;
  }

  /**
   * Earlier commands of any kind must not reach the children, and neither must those of another
   * split.
   */
  private void sendStrayEntries(Parent parent) {
    TwinShard shard = parent.shard;
    Map<Class<?>, LogCommand> lastOfEachKind = new LinkedHashMap<>();
    shard.commands().forEach(command -> lastOfEachKind.put(command.getClass(), command));
    lastOfEachKind.values().forEach(shard::commit);
    Seal other = new Seal(parent.seal.piece(), List.of(Seal.CHILD_MAX));
    shard.commit(new LogCommand.SealShard(other));
    shard.commit(new LogCommand.UnsealShard(other));
    assertThat(shard.leader().seal()).contains(parent.seal);
  }

  /**
   * After each crash the node deletes what it wrote and restarts the parent, which must be
   * unharmed.
   */
  private void crashAtEveryOperation(Parent parent) throws IOException, InterruptedException {
    TwinShard shard = parent.shard;
    Map<Integer, Path> targets = targets(parent.seal.children(), TwinShard.TWIN);
    shard.twin.buildBlocks();
    shard.twin.takeSnapshot();
    boolean hasDied = true;
    // Not drawn, so that a seed has the same history in every scope.
    for (int operations = (int) (parent.index % crashStride); hasDied; operations += crashStride) {
      int _ = shard.twin.storage().flushChunks(); // so that the fork has a chunk file to finish
      DyingDisk disk = shard.twin.disk();
      disk.dieAfter(operations);
      try {
        var _ = shard.twin.fork(parent.seal, targets);
        assertThat(disk.hasDied())
            .as("the fork ignored the failure of operation %d", operations)
            .isFalse();
      } catch (IOException e) {
        if (!disk.hasDied()) {
          throw e;
        }
        coverage.add(Coverage.Event.FORK_CRASHED);
      }
      hasDied = disk.hasDied();
      for (Path target : targets.values()) {
        new LocalDisk().delete(target);
      }
      shard.restartTwin();
    }
    shard.checkAnswers();
  }

  private Map<Integer, Path> targets(List<Integer> children, String replica) throws IOException {
    Map<Integer, Path> targets = new TreeMap<>();
    for (int child : children) {
      targets.put(child, Files.createDirectories(directoryOf(child)).resolve(replica));
    }
    return targets;
  }

  private Path directoryOf(int number) {
    return directory.resolve("shard" + number);
  }

  void abort(Parent parent) throws IOException {
    assertThat(parent.shard.commit(new LogCommand.UnsealShard(parent.seal)).command())
        .isEqualTo(new CommandResult.Done());
    for (int child : parent.seal.children()) {
      new LocalDisk().delete(directoryOf(child));
    }
    parent.shard.checkAnswers();
  }

  /** Starts the children in the parent's place, and deletes the parent. */
  void switchOver(Parent parent, Map<Integer, String> hashes) throws IOException {
    TwinShard shard = parent.shard;
    List<Shard> children = new ArrayList<>();
    for (int number : parent.seal.children()) {
      TwinShard child =
          shard.openChild(directoryOf(number), parent.seal.pieceOf(number), parent.history);
      shards.add(shards.indexOf(shard), child);
      children.add(child.leader());
      assertThat(child.leader().publishedIndex()).isEqualTo(parent.index);
      assertThat(child.leader().settings()).isEqualTo(shard.leader().settings());
      assertThat(child.leader().manifest().marks()).isEqualTo(shard.leader().manifest().marks());
      assertThat(child.leader().keyValues("")).isEmpty();
      assertThat(List.of(child.steady.stateHash(), child.twin.stateHash()))
          .containsOnly(hashes.get(number));
      child.checkAnswers();
    }
    assertSameAnswers(shard.leader(), children);
    if (shard.leader().manifest().piece().isPresent()) {
      coverage.add(Coverage.Event.CHILD_SPLIT_AGAIN);
    } else if (parent.seal.piece().index() == 0) {
      release(shard);
    }
    shards.remove(shard);
    shard.delete();
  }

  private void assertSameAnswers(Shard parent, List<Shard> children) {
    Map<Place, Value> samples = new HashMap<>();
    children.forEach(child -> samples.putAll(Ledger.samples(child)));
    assertThat(samples).as("samples of the children").isEqualTo(Ledger.samples(parent));
    long fromMs = names.clock().millis() - chance.between(0, 300_000);
    Matcher some =
        new Matcher(Matcher.Type.NOT_EQUAL, "instance", "i" + chance.below(Scrapers.TARGETS));
    Selection during = new Selection(List.of(some), fromMs, fromMs + chance.between(0, 100_000));
    Lookup ofAllTime =
        Lookup.of(List.of(parent), new Selection(List.of(some), Long.MIN_VALUE, Long.MAX_VALUE));
    Selection everything = new Selection(List.of(), Long.MIN_VALUE, Long.MAX_VALUE);
    assertThat(Lookup.of(children, everything)).isEqualTo(Lookup.of(List.of(parent), everything));

    Lookup listed = Lookup.of(children, during);
    Lookup withSamples =
        Lookup.of(
            samples.keySet().stream()
                .filter(place -> place.timestampMs() >= during.minMs())
                .filter(place -> place.timestampMs() <= during.maxMs())
                .map(Place::labels)
                .filter(labels -> some.matches(labels.get(some.name())))
                .toList());
    listed.assertContains(withSamples);
    ofAllTime.assertContains(listed);
    Selection exactly = Selection.exact(List.of(during)).getFirst();
    assertThat(Lookup.of(children, exactly)).isEqualTo(withSamples);
    assertThat(Lookup.of(List.of(parent), exactly)).isEqualTo(withSamples);
    // Otherwise a series is selected if one of its chunks overlaps the time. A chunk in an
    // immutable
    // head may begin with deleted samples, which the children's block no longer has.
    if (!parent.hasImmutableHead()) {
      assertThat(listed).isEqualTo(Lookup.of(List.of(parent), during));
    }
  }

  /** What the lookups of series, of label names and of pods answer, each sorted. */
  private record Lookup(List<Labels> series, List<String> names, List<String> pods) {

    static Lookup of(List<Shard> shards, Selection selection) {
      List<Selection> asked = List.of(selection);
      return new Lookup(
          shards.stream().flatMap(each -> each.series(asked).stream()).sorted().toList(),
          union(shards.stream().flatMap(each -> each.labelNames(asked).stream())),
          union(shards.stream().flatMap(each -> each.labelValues("pod", asked).stream())));
    }

    static Lookup of(List<Labels> series) {
      List<String> names = new ArrayList<>();
      series.forEach(labels -> labels.forEach((name, _) -> names.add(name)));
      return new Lookup(
          series.stream().distinct().sorted().toList(),
          union(names.stream()),
          union(series.stream().filter(each -> each.has("pod")).map(each -> each.get("pod"))));
    }

    private static List<String> union(Stream<String> texts) {
      return texts.distinct().sorted().toList();
    }

    void assertContains(Lookup other) {
      assertThat(other.series).isSubsetOf(series);
      assertThat(other.names).isSubsetOf(names);
      assertThat(other.pods).isSubsetOf(pods);
    }
  }

  /** Shard 0 keeps its key-values and metadata, and takes no samples again. */
  private void release(TwinShard home) throws IOException {
    var keyValues = home.leader().keyValues("");
    var metadata = home.leader().metadata().families();
    assertThat(home.commit(new LogCommand.ReleaseShard()).command())
        .isEqualTo(new CommandResult.Done());
    if (chance.oneIn(2)) {
      home.twin.takeSnapshot();
    }
    SampleBatch late =
        new SampleBatch.Builder()
            .series(Labels.of(Labels.METRIC_NAME, "late"))
            .sample(names.clock().millis(), 0)
            .build();
    assertThat(home.commit(new LogCommand.Append(List.of(late))).appends())
        .containsExactly(new AppendResult.Sealed());
    home.twin.storage().blocks().sweep();
    home.restartTwin();
    for (SimulatedReplica replica : List.of(home.steady, home.twin)) {
      assertThat(Ledger.samples(replica.storage())).isEmpty();
      assertThat(replica.storage().keyValues("")).isEqualTo(keyValues);
      assertThat(replica.storage().metadata().families()).isEqualTo(metadata);
    }
  }
}
