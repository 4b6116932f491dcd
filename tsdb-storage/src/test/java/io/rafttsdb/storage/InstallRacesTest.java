package io.rafttsdb.storage;

import static io.rafttsdb.storage.BlockShard.ulid;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.storage.api.RemoteShard;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The pull of a snapshot meets the sweeper and the keeper, which run on other threads. */
final class InstallRacesTest {

  @TempDir Path root;
  private final FaultySource source = new FaultySource();
  private final WatchedDisk disk = new WatchedDisk();
  private BlockShard leader;
  private RemoteShard remote;

  @BeforeEach
  void makeLeader() throws Exception {
    leader = shard("leader", 3);
    leader.snapshot();
    remote = source.of("leader", leader.tsdb().servedFiles());
  }

  @AfterEach
  void close() throws IOException {
    leader.close();
  }

  private BlockShard shard(String name, int blocks) throws Exception {
    BlockShard shard = BlockShard.open(root.resolve(name), disk);
    for (int i = 0; i < blocks; i++) {
      shard.block(i);
    }
    shard.parts.sweeper.replayTo(-1);
    return shard;
  }

  private BlockFacts factsOf(Ulid ulid) {
    return leader.tsdb().manifest().part(ulid).map(ManifestPart::facts).orElseThrow();
  }

  @Test
  void aDivergedNodeGetsBlocksThatItHasMergedAway() throws Exception {
    try (BlockShard diverged = shard("diverged", 3)) {
      diverged.orderCompaction(ulid(50), List.of(ulid(0), ulid(1)));
      diverged.built(ulid(50), diverged.buildCompaction(ulid(50)));
      diverged.parts.sweeper.sweep();
      assertThat(diverged.store.names()).containsExactly(ulid(2), ulid(50));
      source.delayFiles(diverged.parts.sweeper::sweep);

      diverged.tsdb().pull(remote, List.of(remote), 0, diverged::applied).close();

      assertThat(diverged.store.names()).contains(ulid(0), ulid(1));
    }
  }

  @Test
  void aDivergedNodeTakesASnapshotThatItHasReachedDuringTheDownload() throws Exception {
    try (BlockShard diverged = shard("diverged", 1)) {
      AtomicLong reached = new AtomicLong(diverged.applied());
      source.delayFiles(() -> reached.set(leader.applied()));

      try (Shard.Pulled pulled = diverged.tsdb().pull(remote, List.of(remote), 0, reached::get)) {
        assertThat(pulled.position().index()).isEqualTo(leader.applied());
      }
    }
  }

  @Test
  void aDownloadThatAnotherThreadHasAdoptedStaysInTheStore() throws Exception {
    try (BlockShard follower = shard("follower", 1)) {
      BlockFacts facts = factsOf(ulid(1));
      follower.parts.puller.fetch(ulid(1), facts.checksum(), facts.sizeBytes(), List.of(remote));
      follower.parts.puller.pull(ulid(1), facts, List.of(remote));

      follower.parts.puller.adopt(ulid(1), facts.checksum());
      assertThatThrownBy(() -> follower.parts.puller.adopt(ulid(1), factsOf(ulid(2)).checksum()))
          .isInstanceOf(IOException.class);

      assertThat(follower.store.has(ulid(1))).isTrue();
    }
  }

  @Test
  void aBlockThatARepairHasFetchedMeanwhileIsNotDownloadedAgain() throws Exception {
    try (BlockShard follower = shard("follower", 1)) {
      RemoteShard other = new FaultySource().of("other", leader.tsdb().servedFiles());
      FutureTask<Boolean> repair =
          new FutureTask<>(() -> {
            follower.parts.puller.pull(ulid(2), factsOf(ulid(2)), List.of(other));
            return true;
          });
      source.delayFiles(repair::run);

      follower.install(remote, List.of(remote));

      assertThat(repair.get()).isTrue();
      assertThat(follower.parts.puller.pulled.sum()).isEqualTo(2);
      assertThat(follower.samples()).isEqualTo(leader.samples());
    }
  }

  @Test
  void theKeeperLeavesABlockAloneThatIsBeingAdopted() throws Exception {
    try (BlockShard follower = shard("follower", 1)) {
      Path block = follower.store.directory().of(follower.cutOff(1));
      Rival keeper = new Rival(() -> follower.tsdb().blocks().keep());
      disk.beforeForce =
          directory -> {
            if (directory.equals(block.getParent()) && Files.exists(block)) {
              keeper.runAsFarAsItCan();
            }
          };

      follower.install(remote, List.of(remote));

      keeper.result.get();
      assertThat(follower.samples()).isEqualTo(leader.samples());
      assertThat(block.resolveSibling(Disk.QUARANTINE)).doesNotExist();
    }
  }

  @Test
  void aSweepSparesBlocksThatAPullHasAskedForSinceItBegan() throws Exception {
    try (BlockShard follower = shard("follower", 1)) {
      follower.parts.puller.pull(ulid(1), factsOf(ulid(1)), List.of(remote));
      follower.drop(ulid(0));
      disk.beforeForce = _ -> follower.parts.sweeper.keep(List.of(ulid(1)), Long.MAX_VALUE);

      follower.parts.sweeper.sweep();

      assertThat(follower.store.names()).containsExactly(ulid(1));
    }
  }

  @Test
  void aSlowQuarantineSparesTheNewCopy() throws Exception {
    try (BlockShard follower = shard("follower", 1)) {
      Ulid ulid = follower.cutOff(1);
      follower.built(ulid, follower.build(ulid));
      Rival keeper = new Rival(() -> follower.tsdb().blocks().keep());
      disk.beforeForce = _ -> keeper.runAsFarAsItCan();

      follower.store.quarantine(ulid, "corrupt");

      keeper.result.get();
      assertThat(follower.store.has(ulid)).isTrue();
      assertThat(follower.store.directory().of(ulid)).isDirectory();
    }
  }

  @Test
  void anInstallSucceedsAfterAnAdoptionCouldNotBeForced() throws Exception {
    try (BlockShard follower = shard("follower", 1)) {
      disk.failsOnce = follower.store.directory().path();
      assertThatThrownBy(() -> follower.install(remote, List.of(remote))).hasMessage("failed once");

      follower.install(remote, List.of(remote));

      assertThat(follower.samples()).isEqualTo(leader.samples());
    }
  }

  /** A change of the leader interrupts the pull. */
  @Test
  void anInstallSucceedsAfterAnAdoptionWasInterrupted() throws Exception {
    try (BlockShard follower = shard("follower", 1)) {
      disk.beforeForce =
          directory -> {
            if (directory.equals(follower.store.directory().path())) {
              disk.beforeForce = _ -> {};
              Thread.currentThread().interrupt();
            }
          };
      assertThatThrownBy(() -> follower.install(remote, List.of(remote)))
          .isInstanceOf(IOException.class);
      assertThat(Thread.interrupted()).isTrue();

      follower.install(remote, List.of(remote));

      assertThat(follower.samples()).isEqualTo(leader.samples());
    }
  }

  @Test
  void anInstallReplacesABlockThatCouldNotBeOpened() throws Exception {
    try (BlockShard follower = shard("follower", 1)) {
      Files.createDirectories(follower.store.directory().of(ulid(1)).resolve("meta.json"));

      follower.install(remote, List.of(remote));

      assertThat(follower.samples()).isEqualTo(leader.samples());
    }
  }

  /** Work on another thread, which is started once. */
  private static final class Rival {
    final FutureTask<Boolean> result;
    private final Thread thread;

    Rival(Callable<Boolean> work) {
      result = new FutureTask<>(work);
      thread = new Thread(result);
    }

    void runAsFarAsItCan() {
      if (thread.getState() == Thread.State.NEW) {
        thread.start();
        while (thread.isAlive() && thread.getState() != Thread.State.BLOCKED) {
          LockSupport.parkNanos(1_000_000);
        }
      }
    }
  }

  private static final class WatchedDisk implements Disk {
    private final Disk real = new LocalDisk();
    volatile Consumer<Path> beforeForce = _ -> {};
    volatile @Nullable Path failsOnce;

    @Override
    public DiskFile create(Path file) throws IOException {
      return real.create(file);
    }

    @Override
    public void createDirectory(Path directory) throws IOException {
      real.createDirectory(directory);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
      real.rename(from, to);
    }

    @Override
    public void link(Path existing, Path link) throws IOException {
      real.link(existing, link);
    }

    @Override
    public void delete(Path path) throws IOException {
      real.delete(path);
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
      if (directory.equals(failsOnce)) {
        failsOnce = null;
        throw new IOException("failed once");
      }
      beforeForce.accept(directory);
      real.forceDirectory(directory);
    }
  }
}
