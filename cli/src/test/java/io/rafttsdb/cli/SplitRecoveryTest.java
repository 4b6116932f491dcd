package io.rafttsdb.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.cluster.bootstrap.SetAside;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.shard.MovePolicy;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.PlacementFormat;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.node.shard.ShardSplit;
import io.rafttsdb.raft.log.DurableFiles;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Seal;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.testing.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code recover} and {@code repair} at each step of a split. The directories of a step are put
 * together from copies of one node: before the split, sealed, and after writes to the children.
 */
@Slow
final class SplitRecoveryTest {

  private static final int SERIES = 12;
  private static final Seal SEAL = new Seal(Piece.WHOLE, List.of(1, 2));

  @TempDir static Path root;
  @TempDir Path directory;

  private static ImportCluster cluster;
  private static NodesInProcess nodes;
  private static UUID clusterId;

  @BeforeAll
  static void split() throws Exception {
    cluster = new ImportCluster(root, 1, "");
    nodes = cluster.nodes;
    cluster.ran("import", cluster.series("block", SERIES));
    cluster.write("head", SERIES);
    keepCopy("before");
    nodes.holdSplit(SEAL.children());
    ShardMap shards = nodes.shards(0);
    Path forks = Files.createDirectory(root.resolve("forks"));
    await()
        .atMost(NodesInProcess.LIMIT)
        .ignoreExceptions()
        .until(() ->
            shards
                    .home()
                    .fork(
                        SEAL,
                        Map.of(1, forks.resolve("shard-1"), 2, forks.resolve("shard-2")),
                        List.of(shards.self()))
                    .size()
                == 2);
    keepCopy("sealed");
    nodes.scaleOut(2);
    cluster.write("later", SERIES);
    cluster.ran("settings", "balance=off", "replace_after=never", "move_rate=2MB");
    clusterId = shards.clusterId();
    nodes.stop(0);
    ImportCluster.copy(nodes.dataOf(0), root.resolve("after"));
    storeSwitchedTable(shards);
  }

  private static void keepCopy(String name) throws Exception {
    nodes.stop(0);
    ImportCluster.copy(nodes.dataOf(0), root.resolve(name));
    start(nodes.dataOf(0));
  }

  /** As on a node that has not forked: the table gives the children to another. */
  private static void storeSwitchedTable(ShardMap before) throws Exception {
    ImportCluster.copy(root.resolve("sealed"), root.resolve("switched"));
    start(root.resolve("switched"));
    List<String> other = List.of("other");
    List<ShardRow> children =
        SEAL.children().stream()
            .map(child -> new ShardRow(child, SEAL.pieceOf(child), other, other, "hash"))
            .toList();
    ShardSplit split =
        new ShardSplit(new ShardRow(0, Piece.WHOLE, other, other, ""), SEAL.children(), true);
    Placement table = before.placement().withRows(children).withSplit(split);
    assertThat(nodes.shards(0).home().proposals().commit(PlacementFormat.update(table)).get())
        .isInstanceOf(Transaction.Outcome.Taken.class);
    nodes.stop(0);
  }

  private static void start(Path data) throws Exception {
    nodes.start(0, data, NodesInProcess.ALONE);
    await().atMost(NodesInProcess.LIMIT).until(() -> nodes.get(0, "/-/ready").statusCode() == 200);
  }

  @AfterEach
  void stop() {
    nodes.stop(0);
  }

  @AfterAll
  static void close() {
    cluster.close();
  }

  /** A data directory with shard 0, 1 and so on from these copies; "-" leaves one out. */
  private Path assemble(String... copies) throws Exception {
    Path data = Files.createTempDirectory(directory, "old");
    Files.copy(root.resolve("after/identity"), data.resolve("identity"));
    for (int shard = 0; shard < copies.length; shard++) {
      if (!copies[shard].equals("-")) {
        ImportCluster.copy(
            DataDirectory.shard(root.resolve(copies[shard]), shard),
            DataDirectory.shard(data, shard));
      }
    }
    return data;
  }

  private Path copyOfSplitNode() throws Exception {
    ImportCluster.copy(root.resolve("after"), directory.resolve("old"));
    return directory.resolve("old");
  }

  private static String run(int exitCode, String command, Path data, String... more)
      throws Exception {
    String config = "--config=" + nodes.configuration(0, data, NodesInProcess.ALONE);
    Program.Run run =
        Program.run(
            Stream.concat(Stream.of(command, config), Stream.of(more)).toArray(String[]::new));
    assertThat(run.exitCode()).as(run.out() + run.err()).isEqualTo(exitCode);
    return run.out() + run.err();
  }

  private String recover(String... options) throws Exception {
    String report = run(ExitCode.OK, "recover", directory.resolve("new"), options);
    start(directory.resolve("new"));
    return report;
  }

  private String refusal(String... options) throws Exception {
    return run(ExitCode.START_REFUSED, "recover", directory.resolve("new"), options);
  }

  /** The values of a metric in the pieces of these children. */
  private static List<String> valuesIn(String metric, int... children) {
    return IntStream.range(0, SERIES)
        .filter(i ->
            IntStream.of(children)
                .anyMatch(child ->
                    SEAL.pieceOf(child).contains(Labels.of("__name__", metric, "i", "" + i))))
        .mapToObj(String::valueOf)
        .toList();
  }

  private static void assertHas(String metric, int... children) {
    assertThat(cluster.values(metric))
        .as(metric)
        .containsExactlyInAnyOrderElementsOf(valuesIn(metric, children));
  }

  private static void assertWholeWithLaterWritesOf(int... children) throws Exception {
    assertHas("block", 1, 2);
    assertHas("head", 1, 2);
    assertHas("later", children);
    assertTakesWrites();
  }

  private static void assertTakesWrites() throws Exception {
    cluster.write("fresh", SERIES);
    assertHas("fresh", 1, 2);
    ShardMap shards = nodes.shards(0);
    assertThat(shards.placement().clusterId()).isEqualTo(shards.clusterId());
    assertThat(shards.placement().rows())
        .allMatch(row -> row.holders().equals(List.of(shards.self().id())));
    assertThat(shards.home().storage().isReleased()).isEqualTo(shards.placement().row(0).isEmpty());
  }

  @Test
  void aSplitThatHasNotSwitchedIsUndoneAndCanBeRepeated() throws Exception {
    recover("--from=" + assemble("sealed", "forks", "forks"));

    assertThat(nodes.shards(0).routes().shards()).containsExactly(0);
    nodes.scaleOut(2);
    assertWholeWithLaterWritesOf();
  }

  @Test
  void theParentStandsInForChildrenThatWereNeverForked() throws Exception {
    assertThat(recover("--from=" + assemble("switched"))).contains("since shard 0 was split");

    assertWholeWithLaterWritesOf();
  }

  @Test
  void aSwitchedSplitIsFinished() throws Exception {
    recover("--from=" + assemble("switched", "forks", "after"));

    assertThat(nodes.shards(0).routes().shards()).containsExactly(1, 2);
    assertWholeWithLaterWritesOf(2);
  }

  @Test
  void aChildThatShardZeroDoesNotKnowIsKeptAndItsSiblingIsForked() throws Exception {
    assertThat(recover("--from=" + assemble("before", "after"))).contains("piece 1/2");

    assertWholeWithLaterWritesOf(1);
  }

  @Test
  void eachShardComesFromItsMostAdvancedReplica() throws Exception {
    Path first = assemble("sealed", "after", "forks");
    Path second = assemble("after", "forks", "after");
    Files.delete(first.resolve("identity"));
    Files.delete(second.resolve("identity"));

    assertThat(recover("--from=" + first, "--from=" + second))
        .containsSubsequence(
            "taken from", second + "/shard-0", first + "/shard-1", second + "/shard-2");

    assertWholeWithLaterWritesOf(1, 2);
    assertThat(nodes.shards(0).placement().policy())
        .isEqualTo(new MovePolicy(false, null, 2 << 20));
    assertThat(refusal("--from=" + first, "--from=" + directory.resolve("new")))
        .contains("only directories of one cluster");
  }

  @Test
  void aShardThatWasSetAsideForHealingIsFound() throws Exception {
    Path old = copyOfSplitNode();
    SetAside damaged = new SetAside(old);
    damaged.begin();
    damaged.moveShard(2);

    recover("--from=" + old);

    assertWholeWithLaterWritesOf(1, 2);
  }

  @Test
  void aShardThatAnEarlierHealingHasSetAsideIsFound() throws Exception {
    Path old = copyOfSplitNode();
    SetAside damaged = new SetAside(old);
    damaged.begin();
    damaged.moveShard(2);
    damaged.begin();
    damaged.moveShard(1);

    assertThat(recover("--from=" + old)).contains("also reading " + old.resolve("damaged.1"));

    assertWholeWithLaterWritesOf(1, 2);
  }

  @Test
  void theLeftoverOfAFormerHolderNeedsAcceptLoss() throws Exception {
    Path former = assemble("sealed", "forks", "forks");
    Files.delete(former.resolve("identity"));
    try (DataDirectory data = DataDirectory.open(directory.resolve("gone"), "gone")) {
      data.save(new Identity.Removed(clusterId, "gone", "0123456789abcdef"));
      Files.copy(data.path().resolve("identity"), former.resolve("identity"));
    }
    String survivor = "--from=" + assemble("after", "-", "after");

    assertThat(refusal(survivor, "--from=" + former))
        .contains("since shard 1 left gone-", "(n0-")
        .doesNotContain("shard-2 has");
    recover(survivor, "--from=" + former, "--accept-loss");

    assertWholeWithLaterWritesOf(2);
  }

  @Test
  void aMissingPieceNeedsAcceptLoss() throws Exception {
    Path old = assemble("after", "-", "after");
    assertThat(run(ExitCode.START_REFUSED, "repair", old, "--accept-loss"))
        .contains("shard-1 is missing", "raft-tsdb recover");
    assertThat(refusal("--from=" + old)).contains("all of piece 0/2", "had shard 1");

    recover("--from=" + old, "--accept-loss");

    assertHas("block", 2);
    assertHas("later", 2);
    assertTakesWrites();
  }

  @Test
  void theChildrenOutliveTheLossOfThePlacementTable() throws Exception {
    Path old = copyOfSplitNode();
    DurableFiles.delete(old.resolve("shard-0/snapshots"));
    DurableFiles.delete(old.resolve("shard-0/raft"));
    assertThat(run(ExitCode.START_REFUSED, "repair", old, "--accept-loss"))
        .contains("before shard 1 was made");
    assertThat(refusal("--from=" + old)).contains("all rules and metric metadata are lost");

    recover("--from=" + old, "--accept-loss");

    assertWholeWithLaterWritesOf(1, 2);
  }

  @Test
  void aRepairedChildWithoutSnapshotsServesOnlyItsOwnSeries() throws Exception {
    Path old = copyOfSplitNode();
    assertThat(run(ExitCode.OK, "repair", old)).contains("nothing to do");
    DurableFiles.delete(old.resolve("shard-2/snapshots"));
    DurableFiles.delete(old.resolve("shard-2/blocks"));
    ImportCluster.copy(root.resolve("before/shard-0/blocks"), old.resolve("shard-2/blocks"));

    assertThat(run(ExitCode.OK, "repair", old, "--accept-loss"))
        .contains("Shard 1: The log is intact", "Shard 2:", "Repaired");

    start(old);
    assertThat(nodes.shards(0).replica(2).orElseThrow().storage().manifest().piece())
        .contains(SEAL.pieceOf(2));
    assertHas("block", 1, 2);
    assertHas("head", 1);
    assertTakesWrites();
  }

  @Test
  void anEmptiedDirectoryIsNoEmptyShard() throws Exception {
    Path released = assemble("after", "after");
    Files.createDirectory(released.resolve("shard-2"));
    assertThat(refusal("--from=" + released)).contains("shard-2 has missing or damaged data");

    Path withParent = assemble("switched", "after");
    Files.createDirectory(withParent.resolve("shard-2"));
    assertThat(recover("--from=" + withParent, "--accept-loss")).contains("only shard-2 has");
    assertWholeWithLaterWritesOf(1);
  }

  /** Starts children that have lost their inherited block, and returns the parent's copy. */
  private Path loseInheritedBlock() throws Exception {
    Path data = directory.resolve("new");
    run(ExitCode.OK, "recover", data, "--from=" + assemble("switched", "forks", "forks"));
    List<Path> copies;
    try (Stream<Path> all = Files.walk(data)) {
      copies = all.filter(path -> Ulid.isUlid("" + path.getFileName())).toList();
    }
    for (Path copy : copies) {
      Path chunks = copy.resolve("chunks/000001");
      Files.write(chunks, new byte[(int) Files.size(chunks)], StandardOpenOption.WRITE);
    }
    start(data);
    return root.resolve("before/shard-0/blocks").resolve(copies.getFirst().getFileName());
  }

  @Test
  void aLostInheritedBlockIsDroppedFromAllChildren() throws Exception {
    String block = "" + loseInheritedBlock().getFileName();
    assertThat(cluster.failed("drop-block", block)).contains("(shards 1, 2)");
    assertThat(cluster.failed("drop-block")).containsOnlyOnce(block);

    cluster.ran("drop-block", block, "--accept-loss");

    assertHas("block");
    assertHas("head", 1, 2);
  }

  @Test
  void aLostInheritedBlockIsRepairedInAllChildren() throws Exception {
    assertThat(cluster.ran("import", "" + loseInheritedBlock())).contains("repaired");

    assertHas("block", 1, 2);
  }
}
